package cache

import (
	"strconv"
	"strings"
)

// Load stores the value that a key has in its origin: load key deadline type value... The deadline is 0 if there is none. The
// types are string, dump (a payload of the command DUMP) and hash (fields and values). The shard actor issues this command;
// clients cannot. If the cache cannot have the value, the key does not exist afterwards. See also FirmPrefix.
var Load = Command{
	Name: "load", Arity: -5, Flags: Write | DenyOOM, FirstKey: 1, LastKey: 1, KeyStep: 1, KeyAccess: "OW update",
	private: upkeep | unrecorded,
	Run: func(s *Space, c *Call) {
		k, from, inner := &c.Keys[0], c.Reply.Mark(), *c
		deadline := ownNumber(c, 2)
		inner.Marks |= Loaded
		kind, firm := strings.CutPrefix(string(c.Args[3]), FirmPrefix)
		switch kind {
		case "string":
			s.set(&inner, k, c.Args[4], 0)
			c.Reply.OK()
		case "dump":
			inner.Args = [][]byte{c.Args[0], c.Args[1], zero, c.Args[4], replace}
			runRestore(s, &inner)
		case "hash":
			s.remove(&inner, k)
			inner.Args = c.Args[2:]
			runHMSet(s, &inner)
		default:
			panic("cache: load with the type " + strconv.Quote(kind))
		}
		if c.Reply.Failed(from, c.Reply.Mark()) {
			s.remove(c, k)
			return
		}
		if it, ok := s.find(c, k); ok {
			it.setDeadline(deadline)
			it.d.st.setFirm(it.pn, it.i, firm)
			it.s.meta |= metaLoaded
		}
	},
}

// Unload deletes the copy of a key whose origin has another value now, or none: unload key. The shard actor issues this command;
// clients cannot.
var Unload = Command{
	Name: "unload", Arity: 2, Flags: Write, FirstKey: 1, LastKey: 1, KeyStep: 1, KeyAccess: "RM delete", Run: runDel,
	private: unrecorded,
}

var zero, replace = []byte("0"), []byte("replace")

// Fate says whether a key exists after a call.
type Fate uint8

const (
	Unclear Fate = iota // perhaps
	Kept                // if it existed before, and had not expired
	Created             // yes
)

// Fate returns the fate of a call's i-th key, which the call writes.
func (c *Call) Fate(i int) Fate {
	switch cmd := c.Cmd; {
	case cmd.Has(TakesLifetime) && len(c.Args) > 3:
		return Unclear // an option may be wrong
	case cmd.hasPrivate(retimesKey) && cmd.Has(TakesSeconds|TakesMillis) && !cmd.Has(TakesUnixTime):
		if n, ok := ParseInt(c.Args[2]); ok && n > 0 {
			return Kept
		}
	}
	return c.Cmd.fate
}
