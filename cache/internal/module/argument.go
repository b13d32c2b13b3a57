package module

import "duva/resp"

// Errors that commands of all types have.
const (
	ErrSyntax     = "ERR syntax error"
	ErrNotInteger = "ERR value is not an integer or out of range"
	ErrWrongType  = "WRONGTYPE Operation against a key holding the wrong kind of value"
)

// Is reports whether an argument is the given word. Letters of either case are equal.
func Is(arg []byte, word string) bool {
	if len(arg) != len(word) {
		return false
	}
	for i, b := range arg {
		if Lower(b) != Lower(word[i]) {
			return false
		}
	}
	return true
}

// Lower converts an ASCII capital to lower case.
func Lower(b byte) byte {
	if 'A' <= b && b <= 'Z' {
		b += 'a' - 'A'
	}
	return b
}

// Integer reads an argument as Redis reads an integer. If it is invalid, Integer appends the error to the reply.
func (c *Call) Integer(arg []byte) (n int64, ok bool) {
	if n, ok = resp.ParseInt(arg); !ok {
		c.Reply.Error(ErrNotInteger)
	}
	return n, ok
}

// WrongArity appends the error for a number of arguments that the row allows, but the command does not. The name is in lower case.
func (c *Call) WrongArity(name string) {
	c.Reply.Error("ERR wrong number of arguments for '" + name + "' command")
}
