package cache

import (
	"bytes"
	"math"
)

// Commands for keys of any type, and for whole databases.

func runDel(s *Space, c *Call) {
	n := int64(0)
	for i := range c.Keys {
		s.reach(c, i)
		if s.remove(c, &c.Keys[i]) {
			s.event(c, &c.Keys[i], EventGeneric, "del")
			n++
		}
	}
	c.Reply.Int(n)
}

// runExists counts a repeated key each time.
func runExists(s *Space, c *Call) { countKeys(s, c, (*Space).peek) }

func runTouch(s *Space, c *Call) {
	c.Marks &^= NoTouch // TOUCH records the access even after CLIENT NO-TOUCH ON
	countKeys(s, c, (*Space).lookupRead)
}

// countKeys replies with the number of keys that exist.
func countKeys(s *Space, c *Call, find func(*Space, *Call, *Key) (item, bool)) {
	n := int64(0)
	for i := range c.Keys {
		s.reach(c, i)
		if _, found := find(s, c, &c.Keys[i]); found {
			n++
		}
	}
	c.Reply.Int(n)
}

func runType(s *Space, c *Call) {
	if it, found := s.peek(c, &c.Keys[0]); found {
		c.Reply.Simple(it.typeNumber().name())
	} else {
		c.Reply.Simple("none")
	}
}

func runRename(s *Space, c *Call)   { renameKey(s, c, false) }
func runRenameNX(s *Space, c *Call) { renameKey(s, c, true) }

// renameKey gives the first key the name of the second. With nx, that name must be free.
func renameKey(s *Space, c *Call, nx bool) {
	from, to := &c.Keys[0], &c.Keys[1]
	if _, found := s.find(c, from); !found {
		c.Reply.Error(errNoKey)
		return
	}
	if nx && s.Exists(c.DB, to, c.Now) { // also if both names are the same
		c.Reply.Int(0)
		return
	}
	old := s.occupant(c, c.DB, to)
	if !s.move(c, from, to, c.DB) {
		c.Reply.Error(errCrowded)
		return
	}
	if !bytes.Equal(from.Bytes, to.Bytes) {
		s.event(c, from, EventGeneric, "rename_from")
		s.event(c, to, EventGeneric, "rename_to")
		s.overwrote(c, c.DB, to, old)
		s.renameLinks(c, from, to)
	}
	if nx {
		c.Reply.Int(1)
	} else {
		c.Reply.OK()
	}
}

func runCopy(s *Space, c *Call) {
	from, to := &c.Keys[0], &c.Keys[1]
	db, replace := c.DB, false
	for args := c.Args[3:]; len(args) > 0; args = args[1:] {
		switch {
		case Is(args[0], "replace"):
			replace = true
		case Is(args[0], "db") && len(args) > 1:
			args = args[1:]
			var ok bool
			if db, ok = parseDatabase(s, c, args[0]); !ok {
				return
			}
		default:
			c.Reply.Error(ErrSyntax)
			return
		}
	}
	if db == c.DB && bytes.Equal(from.Bytes, to.Bytes) {
		c.Reply.Error(errSameObject)
		return
	}
	if _, found := s.lookupRead(c, from); !found {
		c.Reply.Int(0)
		return
	}
	target, taken := s.findAt(db, to, c.Now)
	c.reliesOn(target)
	if taken && !replace {
		c.Reply.Int(0)
		return
	}
	if !s.needsValue(c, from, true) {
		return
	}
	old := s.occupant(c, db, to)
	if s.copyItem(c, from, to, db) {
		s.eventIn(c, db, to, EventGeneric, "copy_to")
		s.overwrote(c, db, to, old)
		c.Reply.Int(1)
	} else {
		c.Reply.Error(errCrowded)
	}
}

func runMove(s *Space, c *Call) {
	k := &c.Keys[0]
	db, ok := parseDatabase(s, c, c.Args[2])
	if !ok {
		return
	}
	if db == c.DB {
		c.Reply.Error(errSameObject)
		return
	}
	_, found := s.find(c, k)
	if _, taken := s.findAt(db, k, c.Now); !found || taken {
		c.Reply.Int(0)
		return
	}
	if !s.move(c, k, k, db) {
		c.Reply.Error(errCrowded)
		return
	}
	s.event(c, k, EventGeneric, "move_from")
	s.eventIn(c, db, k, EventGeneric, "move_to")
	c.Reply.Int(1)
}

// parseDatabase reads the number of a database. If it is invalid, parseDatabase appends the error to the reply.
func parseDatabase(s *Space, c *Call, arg []byte) (db int, ok bool) {
	n, ok := parseInteger(c, arg)
	switch {
	case !ok:
	case n < math.MinInt32 || n > math.MaxInt32:
		c.Reply.Error(errNotInt32)
	case n < 0 || n >= int64(s.layout.Databases):
		c.Reply.Error(errDatabase)
	default:
		return int(n), true
	}
	return 0, false
}

func runRandomKey(s *Space, c *Call) {
	if c.scansAlike() {
		s.runLoggedRandomKey(c)
		return
	}
	if key, ok := s.random(c); ok {
		c.Reply.Bulk(key)
	} else {
		c.Reply.Null()
	}
}

func runDBSize(s *Space, c *Call) { c.Reply.Int(int64(s.count(c.DB))) }

func runFlushDB(s *Space, c *Call)  { flushWith(s, c, func() { s.flush(c.DB) }) }
func runFlushAll(s *Space, c *Call) { flushWith(s, c, s.Clear) }

func flushWith(s *Space, c *Call, wipe func()) {
	if !AllowsFlush(c.Args) {
		c.Reply.Error(ErrSyntax)
		return
	}
	wipe()
	s.noteWiped()
	s.noteFlush(c)
	c.Reply.OK()
}

// AllowsFlush reports whether the arguments of FLUSHALL or FLUSHDB are valid. SYNC and ASYNC do the same, because
// dropping the tables of a database is fast whatever its size.
func AllowsFlush(args [][]byte) bool {
	return len(args) == 1 || len(args) == 2 && (Is(args[1], "sync") || Is(args[1], "async"))
}

func runSwapDB(s *Space, c *Call) {
	one, ok1 := ParseInt(c.Args[1])
	two, ok2 := ParseInt(c.Args[2])
	valid := func(n int64) bool { return 0 <= n && n < int64(s.layout.Databases) }
	switch {
	case !ok1 || int64(int32(one)) != one:
		c.Reply.Error(errFirstDatabase)
	case !ok2 || int64(int32(two)) != two:
		c.Reply.Error(errOtherDatabase)
	case !valid(one) || !valid(two):
		c.Reply.Error(errDatabase)
	default:
		s.swap(int(one), int(two))
		c.Reply.OK()
	}
}
