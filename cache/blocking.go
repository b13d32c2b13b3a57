package cache

import (
	"math/big"
	"slices"
	"strconv"

	"duva/cache/internal/longdouble"
	"duva/cache/module"
	"duva/cache/stream/streamcmd"
)

// Blocking commands, such as BLPOP, wait until one of their keys has a value. The cache only runs them once: if there is no
// value, it sets Call.Empty, and the reply is the one for a client that must not wait. Package node makes clients wait.
//
// XREAD and XREADGROUP wait only if they have the option BLOCK. Any number of clients can read the same new entry, so they do not pop a
// value: Space.Ready says when they can be served.

const (
	errTimeout         = "ERR timeout is not a float or out of range"
	errTimeoutNegative = module.ErrTimeoutNegative
	errTimeoutHuge     = "ERR timeout is out of range"
)

// Blocks reports whether a command with these arguments may wait for a value.
func (c *Command) Blocks(args [][]byte) bool {
	return c.Flags&Blocking != 0 && (c.StreamsFrom == 0 || c.timeoutAt(args) > 0)
}

// timeoutAt returns the position of a blocking command's timeout.
func (c *Command) timeoutAt(args [][]byte) int {
	switch {
	case c.CountAt != 0:
		return 1
	case c.StreamsFrom != 0: // 0 without BLOCK; the last of several counts
		if c.streamsAt(args) == 0 {
			return 0
		}
		return streamcmd.OptionAt(args, "block")
	}
	return len(args) - 1
}

// Awaits returns the type of the values that a blocking command can pop.
func (c *Command) Awaits() Kind {
	switch c.Group {
	case "list":
		return KindList
	case "stream":
		return KindStream
	}
	return KindSortedSet
}

// Awaited returns the keys from which a blocking call may pop.
func (c *Call) Awaited() []Key {
	if c.moves() {
		return c.Keys[:1]
	}
	return c.Keys
}

// moves reports whether the call is BLMOVE or BRPOPLPUSH, whose second key is the destination.
func (c *Call) moves() bool { return c.Cmd.CountAt == 0 && c.Cmd.LastKey > 0 }

// Reads reports whether the call reads a stream, so that Space.Ready decides when it is served.
func (c *Call) Reads() bool { return c.Cmd.StreamsFrom != 0 }

// ConsumerGroup returns the group of a blocked XREADGROUP, and nil for other blocking calls.
func (c *Call) ConsumerGroup() []byte {
	if !c.Reads() || c.Cmd.Flags&Write == 0 {
		return nil
	}
	return streamcmd.Group(c.Args)
}

// Pops returns the most elements that a blocking call takes from a list or sorted set.
func (c *Call) Pops() int {
	if c.Cmd.CountAt == 0 {
		return 1
	}
	count, _ := ParseInt(c.Args[len(c.Args)-1]) // without COUNT, the last argument is a word
	return int(max(1, count))
}

// Narrow makes a blocking call look only at one of its keys. A client may wait for several keys, and is served by the one that
// has received a value, whatever the others have.
func (c *Call) Narrow(key int) {
	args, name := c.Args, c.Args[c.Cmd.KeyAt(c.Args, key)]
	switch {
	case c.moves():
		return
	case c.Reads():
		first := c.Cmd.KeyAt(args, 0)
		c.Args = append(slices.Clone(args[:first]), name, args[first+len(c.Keys)+key])
	case c.Cmd.CountAt != 0:
		c.Args = append([][]byte{args[0], args[1], []byte("1"), name}, args[c.Cmd.KeyAt(c.Args, len(c.Keys)):]...)
	default:
		c.Args = [][]byte{args[0], name, args[len(args)-1]}
	}
	c.Keys = c.Keys[key : key+1]
}

// Timeout returns the time in milliseconds that the client of a blocking call is ready to wait. 0: for ever. The call has
// been run, so its timeout is valid.
func (c *Call) Timeout() int64 {
	if c.Reads() {
		at := c.Cmd.timeoutAt(c.Args)
		if at == 0 {
			return 0
		}
		millis, _ := ParseInt(c.Args[at])
		return millis
	}
	millis, _ := parseTimeout(c.Args[c.Cmd.timeoutAt(c.Args)])
	return millis
}

// SetTimeout changes the timeout of a blocking call, which must own the slice Args.
func (c *Call) SetTimeout(millis int64) {
	if c.Reads() {
		if at := c.Cmd.timeoutAt(c.Args); at > 0 {
			c.Args[at] = strconv.AppendInt(nil, millis, 10)
		}
		return
	}
	c.Args[c.Cmd.timeoutAt(c.Args)] = strconv.AppendFloat(nil, float64(millis)/1000, 'f', -1, 64)
}

// parseTimeout reads a number of seconds, and returns milliseconds. It rounds up, as Redis does.
func parseTimeout(arg []byte) (millis int64, fault string) {
	if n, ok := ParseInt(arg); ok && n >= 0 && n < 1<<50 {
		return n * 1000, ""
	}
	seconds, ok := longdouble.Parse(arg)
	if !ok {
		return 0, errTimeout
	}
	exact := longdouble.New().Mul(seconds, big.NewFloat(1000))
	switch {
	case exact.Cmp(big.NewFloat(-1)) <= 0:
		return 0, errTimeoutNegative
	case exact.Cmp(big.NewFloat(1<<63)) >= 0:
		return 0, errTimeoutHuge
	}
	millis, rounded := exact.Int64()
	if rounded == big.Below {
		millis++
	}
	return millis, ""
}

// timeout checks the timeout of a blocking call. If it is invalid, timeout appends the error to the reply. All other calls have none.
func timeout(c *Call) (ok bool) {
	if c.Cmd.Flags&Blocking == 0 {
		return true
	}
	_, fault := parseTimeout(c.Args[c.Cmd.timeoutAt(c.Args)])
	if fault == errTimeoutHuge && c.Below(4) {
		fault = errTimeoutNegative
	}
	if fault != "" {
		c.Reply.Error(fault)
	}
	return fault == ""
}

// empty replies that no key has a value.
func (c *Call) empty() {
	c.Empty = true
	c.Reply.NullArray()
}

func runBLPop(s *Space, c *Call) { popFirst(s, c, true) }
func runBRPop(s *Space, c *Call) { popFirst(s, c, false) }

// popFirst pops an element from the first list that exists.
func popFirst(s *Space, c *Call, left bool) {
	if !timeout(c) {
		return
	}
	if k, it, ok := s.firstOf(c, KindList); ok {
		c.Reply.Array(2)
		c.Reply.Bulk(k.Bytes)
		s.take(c, k, it, 1, left)
	}
}

// firstOf returns the first key of a call that exists, and its item from findWrite. If there is none, or if the key holds another type,
// firstOf appends the whole reply.
func (s *Space) firstOf(c *Call, kind Kind) (k *Key, it item, ok bool) {
	for i := 0; i < len(c.Keys) && !c.Yields; i++ {
		k = &c.Keys[i]
		if it, ok = s.findWrite(c, k, kind); !ok || it.ok() {
			return k, it, ok
		}
	}
	c.empty()
	return nil, it, false
}

// parsePop reads the number of keys, the keys, one of two words, and COUNT, as LMPOP and its relatives have them. first reports whether it
// is the first word. If an argument is invalid, parsePop appends the error to the reply.
func parsePop(c *Call, one, other string) (first bool, n int, ok bool) {
	args := c.Args[c.Cmd.CountAt:]
	keys, ok := parseAtLeast(c, args[0], 1, errNumKeys)
	if !ok {
		return false, 0, false
	}
	var options [][]byte
	if keys < len(args)-1 {
		options = args[1+keys:]
		first = Is(options[0], one)
	}
	if len(options) == 0 || len(options) == 2 || !first && !Is(options[0], other) || len(options) > 2 && !Is(options[1], "count") {
		c.Reply.Error(ErrSyntax)
		return false, 0, false
	}
	n = 1
	if len(options) > 2 {
		if n, ok = parseAtLeast(c, options[2], 1, errCountNotPositive); !ok {
			return false, 0, false
		}
	}
	if len(options) > 3 {
		c.Reply.Error(ErrSyntax)
		return false, 0, false
	}
	return first, n, timeout(c)
}

func runBZPopMin(s *Space, c *Call) { popFirstScore(s, c, false) }
func runBZPopMax(s *Space, c *Call) { popFirstScore(s, c, true) }

// popFirstScore pops a member from the first sorted set that exists.
func popFirstScore(s *Space, c *Call, highest bool) {
	if !timeout(c) {
		return
	}
	if k, it, ok := s.firstOf(c, KindSortedSet); ok {
		var o opened
		s.open(&o, k, it, KindSortedSet)
		c.Reply.Array(3)
		c.Reply.Bulk(k.Bytes)
		s.popMembers(c, k, &o, 1, highest, barePair, false)
	}
}

// Elements returns the number of elements of a list or another container. It changes no counters.
func (s *Space) Elements(db int, k *Key) int {
	it := s.locate(db, k)
	if !it.ok() || !it.hasElements() {
		return 0
	}
	v := it.container()
	return v.Len()
}

// KindOf returns the type of a key's value, and reports whether the key exists. It changes no counters.
func (s *Space) KindOf(db int, k *Key, now Millis) (kind Kind, ok bool) {
	it, ok := s.findAt(db, k, now)
	if !ok {
		return 0, false
	}
	return it.kind().named(), true
}
