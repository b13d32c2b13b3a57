package resp

// Commands in memory, such as those in a log: complete, and written by AppendCommand.

// CommandLen returns the number of bytes that AppendCommand appends.
func CommandLen(args [][]byte) int {
	n := numberLen(len(args))
	for _, a := range args {
		n += numberLen(len(a)) + len(a) + 2
	}
	return n
}

// numberLen returns the length of a line with a type byte and a number that is not negative.
func numberLen(n int) int {
	length := 4
	for ; n >= 10; n /= 10 {
		length++
	}
	return length
}

// CutCommand reads the command at the beginning of b. It appends the arguments, which alias b, to args, and returns the
// bytes after the command. ok is false if b does not begin with a complete command in the form of AppendCommand.
func CutCommand(args [][]byte, b []byte) (_ [][]byte, rest []byte, ok bool) {
	n, rest, ok := cutNumber(b, '*')
	if !ok || n == 0 {
		return args, b, false
	}
	for range n {
		var length int
		var text []byte
		switch { // the first cases are cutNumber without its call and its loop
		case len(rest) < len("$0\r\n\r\n") || rest[0] != '$':
			return args, b, false
		case rest[1]-'0' < 10 && string(rest[2:4]) == lineEnd:
			length, text = int(rest[1]-'0'), rest[4:]
		case rest[1]-'1' < 9 && rest[2]-'0' < 10 && string(rest[3:5]) == lineEnd:
			length, text = 10*int(rest[1]-'0')+int(rest[2]-'0'), rest[5:]
		default:
			length, text, ok = cutNumber(rest, '$')
		}
		if !ok || len(text) < length+2 || text[length] != '\r' || text[length+1] != '\n' {
			return args, b, false
		}
		args = append(args, text[:length:length])
		rest = text[length+2:]
	}
	return args, rest, true
}

// cutNumber reads a line with a type byte and a number. The number is at most len(b), because each element that it
// announces takes bytes.
func cutNumber(b []byte, kind byte) (n int, rest []byte, ok bool) {
	if len(b) < 4 || b[0] != kind {
		return 0, b, false
	}
	i := 1
	for ; i < len(b) && b[i] != '\r'; i++ {
		d := int(b[i]) - '0'
		if d < 0 || d > 9 || i > 1 && n == 0 {
			return 0, b, false
		}
		n = 10*n + d
		if n > len(b) {
			return 0, b, false
		}
	}
	if i == 1 || len(b) < i+2 || string(b[i:i+2]) != lineEnd {
		return 0, b, false
	}
	return n, b[i+2:], true
}

const lineEnd = "\r\n"
