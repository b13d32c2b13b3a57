package jsondoc

// Style is the white space that Format inserts.
type Style struct {
	Indent  []byte // once for each level, at the start of a line
	Newline []byte // at the end of a line
	Space   []byte // between a name and its value
}

// IsCompact reports whether the style inserts nothing.
func (s *Style) IsCompact() bool { return len(s.Indent)+len(s.Newline)+len(s.Space) == 0 }

// Format appends v with the white space that style specifies. The only possible error is ErrTooMuchOutput.
func (w *Workspace) Format(dst []byte, v Value, style *Style) ([]byte, error) {
	base := len(dst)
	for at, depth := 0, 0; at < len(v); {
		if int64(len(dst)-base+len(style.Newline)+len(style.Space))+int64(depth+1)*int64(len(style.Indent)) >
			MaxOutputBytes {
			return dst[:base], ErrTooMuchOutput
		}
		end := at + 1
		switch b := v[at]; {
		case isOpening(b) && !isClosing(v[end]):
			depth++
			dst = w.newLine(append(dst, b), style, depth)
		case isClosing(b):
			depth--
			dst = append(w.newLine(dst, style, depth), b)
		case b == ',':
			dst = w.newLine(append(dst, b), style, depth)
		case b == ':':
			dst = w.Append(append(dst, b), style.Space)
		default:
			end = w.skip(v, at)
			dst = w.Append(dst, v[at:end])
		}
		at = end
	}
	return dst, nil
}

func (w *Workspace) newLine(dst []byte, style *Style, depth int) []byte {
	w.Spend(valueEffort + 4*depth)
	dst = w.Append(dst, style.Newline)
	for range depth {
		dst = w.Append(dst, style.Indent)
	}
	return dst
}
