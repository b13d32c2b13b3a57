package cache

import (
	"duva/cache/module"
	"duva/resp"
)

// Is reports whether an argument is the given word. Letters of either case are equal. The word consists of letters,
// digits, '-' and '_' only.
func Is(arg []byte, word string) bool { return module.Is(arg, word) }

func lower(b byte) byte { return module.Lower(b) }

// ParseInt reads an integer as Redis does: see resp.ParseInt.
func ParseInt(arg []byte) (n int64, ok bool) { return resp.ParseInt(arg) }

// parseInteger is ParseInt for an argument of a call. If it is invalid, parseInteger appends the error to the reply.
func parseInteger(c *Call, arg []byte) (n int64, ok bool) {
	if n, ok = ParseInt(arg); !ok {
		c.Reply.Error(ErrNotInteger)
	}
	return n, ok
}

// ownNumber reads an argument of a command that only the shard actor issues, where an invalid one is a mistake in the program.
func ownNumber(c *Call, at int) int64 {
	n, ok := ParseInt(c.Args[at])
	if !ok {
		panic("cache: " + c.Cmd.Name + " with the number " + string(c.Args[at]))
	}
	return n
}

// parseAtLeast reads a number that is not below least. If it is invalid, parseAtLeast appends the fault to the reply.
func parseAtLeast(c *Call, arg []byte, least int64, fault string) (n int, ok bool) {
	number, ok := ParseInt(arg)
	if !ok || number < least {
		c.Reply.Error(fault)
		return 0, false
	}
	return int(number), true
}

// parseCount reads the optional number of elements to pop, which is the last argument. If it is invalid, parseCount appends the error to
// the reply.
func parseCount(c *Call) (n int, ok bool) {
	if len(c.Args) == 2 {
		return 1, true
	}
	return parseAtLeast(c, c.Args[2], 0, errNotPositive)
}

// parseRange reads the two indexes behind the key. If one is invalid, parseRange appends the error to the reply.
func parseRange(c *Call) (start, stop int64, ok bool) {
	start, ok1 := ParseInt(c.Args[2])
	stop, ok2 := ParseInt(c.Args[3])
	if !ok1 || !ok2 {
		c.Reply.Error(ErrNotInteger)
		return 0, 0, false
	}
	return start, stop, true
}

func untilZero(arg []byte) []byte { return module.UntilZero(arg) }
