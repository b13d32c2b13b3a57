package resp

import (
	"bytes"
	"strconv"
)

// slowParse is a simple parser for input that is complete. The tests compare Parser with it. It returns the
// complete commands, the error that ends them, and the number of unused bytes.
func slowParse(in []byte, l Limits) (cmds [][]string, err error, left int) {
	l = l.withDefaults()
	for len(in) > 0 {
		var args []string
		var rest []byte
		var e *ProtocolError
		if in[0] == '*' {
			args, rest, e = slowMultibulk(in, l)
		} else {
			args, rest, e = slowInline(in, l)
		}
		if e != nil {
			return cmds, e, 0
		}
		if rest == nil {
			break
		}
		if len(args) > 0 {
			cmds = append(cmds, args)
		}
		in = rest
	}
	return cmds, nil, len(in)
}

// slowMultibulk returns a nil rest if in is incomplete.
func slowMultibulk(in []byte, l Limits) (args []string, rest []byte, err *ProtocolError) {
	line, rest, err := slowNumberLine(in, l, &ProtocolError{"too big mbulk count string"})
	if err != nil || rest == nil {
		return nil, nil, err
	}
	n, ok := slowLength(line[1:])
	switch {
	case !ok || n > maxArgs:
		return nil, nil, &ProtocolError{"invalid multibulk length"}
	case l.Unauthenticated && n > 10:
		return nil, nil, &ProtocolError{"unauthenticated multibulk length"}
	}
	for ; n > 0; n-- {
		before := len(in) - len(rest)
		line, rest, err = slowNumberLine(rest, l, &ProtocolError{"too big bulk count string"})
		if err != nil || rest == nil {
			return nil, nil, err
		}
		if line == "" {
			line = "\r"
		}
		if line[0] != '$' {
			return nil, nil, &ProtocolError{"expected '$', got '" + line[:1] + "'"}
		}
		k, ok := slowLength(line[1:])
		switch {
		case !ok || k < 0 || k > int64(l.MaxBulk):
			return nil, nil, &ProtocolError{"invalid bulk length"}
		case l.Unauthenticated && before+int(k) > 1024:
			return nil, nil, &ProtocolError{"unauthenticated bulk length"}
		case int64(len(rest)) < k+2:
			return nil, nil, nil
		}
		args = append(args, string(rest[:k]))
		rest = rest[k+2:]
	}
	return args, rest, nil
}

func slowNumberLine(in []byte, l Limits, tooBig *ProtocolError) (line string, rest []byte, err *ProtocolError) {
	i, most := bytes.IndexByte(in, '\r'), 65536
	if l.Unauthenticated {
		most = 64
	}
	if i > most || i < 0 && len(in) > most {
		return "", nil, tooBig
	}
	if i < 0 || i+2 > len(in) {
		return "", nil, nil
	}
	return string(in[:i]), in[i+2:], nil
}

// slowLength accepts only the text that strconv would print for the number.
func slowLength(s string) (int64, bool) {
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil && strconv.FormatInt(n, 10) == s
}

func slowInline(in []byte, l Limits) (args []string, rest []byte, err *ProtocolError) {
	i := bytes.IndexByte(in, '\n')
	most := 64 << 10
	if l.Unauthenticated {
		most = 1024
	}
	if i > most || i < 0 && len(in) > most {
		return nil, nil, &ProtocolError{"too big inline request"}
	}
	if i < 0 {
		return nil, nil, nil
	}
	args, ok := slowSplit(string(bytes.TrimSuffix(in[:i], []byte("\r"))))
	if !ok {
		return nil, nil, &ProtocolError{"unbalanced quotes in request"}
	}
	return args, in[i+1:], nil
}

// slowSplit follows sdssplitargs of src/sds.c byte by byte, except that zero bytes are allowed.
func slowSplit(s string) (words []string, ok bool) {
	at := func(i int) int {
		if i < len(s) {
			return int(s[i])
		}
		return -1
	}
	space := func(c int) bool { return c == ' ' || c >= '\t' && c <= '\r' }
	for i := 0; ; {
		for space(at(i)) {
			i++
		}
		if i >= len(s) {
			return words, true
		}
		word := []byte{}
		quote := 0
	word:
		for ; ; i++ {
			c := at(i)
			switch {
			case quote == 0 && (c == ' ' || c == '\n' || c == '\r' || c == '\t' || c < 0):
				break word
			case quote == 0 && (c == '"' || c == '\''):
				quote = c
			case quote == 0:
				word = append(word, byte(c))
			case c < 0:
				return nil, false
			case c == quote:
				if i+1 < len(s) && !space(at(i+1)) {
					return nil, false
				}
				i++
				break word
			case quote == '\'' && c == '\\' && at(i+1) == '\'':
				i++
				word = append(word, '\'')
			case quote == '\'' || c != '\\' || i+1 >= len(s):
				word = append(word, byte(c))
			default:
				if at(i+1) == 'x' && i+3 < len(s) {
					if n, err := strconv.ParseUint(s[i+2:i+4], 16, 8); err == nil {
						word = append(word, byte(n))
						i += 3
						continue
					}
				}
				i++
				esc := byte(at(i))
				if k := bytes.IndexByte([]byte("nrtba"), esc); k >= 0 {
					esc = "\n\r\t\b\a"[k]
				}
				word = append(word, esc)
			}
		}
		words = append(words, string(word))
	}
}
