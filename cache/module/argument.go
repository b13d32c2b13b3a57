package module

import (
	"bytes"

	"duva/resp"
)

// Error replies that are common to all types' commands.
const (
	ErrSyntax          = "ERR syntax error"
	ErrNotInteger      = "ERR value is not an integer or out of range"
	ErrNoKey           = "ERR no such key"
	ErrTimeoutNegative = "ERR timeout is negative"
	ErrWrongType       = "WRONGTYPE Operation against a key holding the wrong kind of value"
)

// Is reports whether arg equals word, ignoring ASCII case.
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

// Lower converts an ASCII letter to lowercase.
func Lower(b byte) byte {
	if 'A' <= b && b <= 'Z' {
		b += 'a' - 'A'
	}
	return b
}

// UntilZero returns the part of arg that Redis sees when it treats the argument as a C string.
func UntilZero(arg []byte) []byte {
	if before, _, ok := bytes.Cut(arg, []byte{0}); ok {
		return before
	}
	return arg
}

// Integer parses an integer argument as Redis does. If it is invalid, Integer appends an error to the reply.
func (c *Request) Integer(arg []byte) (n int64, ok bool) {
	if n, ok = resp.ParseInt(arg); !ok {
		c.Reply.Error(ErrNotInteger)
	}
	return n, ok
}

// WrongArity appends the error for an argument count that passes the command table's arity check but is still invalid.
// name must be lowercase.
func (c *Request) WrongArity(name string) {
	c.Reply.Error("ERR wrong number of arguments for '" + name + "' command")
}

// AppendHelp appends the reply for the HELP subcommand of a container command, such as XINFO.
func AppendHelp(r *resp.Reply, container string, lines ...string) {
	r.Array(len(lines) + 3)
	r.Simple(container + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")
	for _, line := range lines {
		r.Simple(line)
	}
	r.Simple("HELP")
	r.Simple("    Print this help.")
}

// AppendIntField appends a name and a number to a map reply.
func AppendIntField[N int | int64 | uint32](r *resp.Reply, name string, n N) {
	r.BulkString(name)
	r.Int(int64(n))
}
