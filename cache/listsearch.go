package cache

import (
	"math"

	"duva/cache/types"
)

// Commands that search a list for equal elements.

func runLInsert(s *Space, c *Call) {
	after := Is(c.Args[2], "after")
	if !after && !Is(c.Args[2], "before") {
		c.Reply.Error(ErrSyntax)
		return
	}
	k := &c.Keys[0]
	var o opened
	if !s.openWrite(c, k, KindList, &o) {
		return
	}
	if !o.exists() {
		c.Reply.Int(0)
		return
	}
	l, at := o.AsList(), -1
	s.search(c, l, c.Args[3], l.Len(), false, func(rank int) bool {
		at = rank
		return false
	})
	if at < 0 {
		c.Reply.Int(-1)
		return
	}
	s.ready(c)
	s.openWrite(c, k, KindList, &o) // other calls may have run during the search
	l = o.AsList()
	if after {
		at++
	}
	l.Insert(at, c.Args[4])
	s.closeWrite(c, k, &o, 1)
	c.Reply.Int(int64(l.Len()))
}

func runLRem(s *Space, c *Call) {
	count, ok := parseInteger(c, c.Args[2])
	if !ok {
		return
	}
	k := &c.Keys[0]
	var o opened
	if !s.openWrite(c, k, KindList, &o) {
		return
	}
	l, back, most := o.AsList(), count < 0, uint64(count)
	if back {
		most = -most
	}
	m := s.store(k).containers
	found := m.ranks[:0]
	if c.Job != nil {
		found = nil
	}
	s.search(c, l, c.Args[3], l.Len(), back, func(rank int) bool {
		found = append(found, uint32(rank))
		return uint64(len(found)) != most
	})
	if len(found) == 0 {
		c.Reply.Int(0)
		return
	}
	s.ready(c)
	s.openWrite(c, k, KindList, &o) // other calls may have run during the search
	l = o.AsList()
	for i := range found { // from the end of the list, so that the other ranks stay valid
		rank := found[i]
		if !back {
			rank = found[len(found)-1-i]
		}
		l.Remove(int(rank), 1)
	}
	if m.ranks = found; cap(found) > keptRanks {
		m.ranks = nil
	}
	s.closeWrite(c, k, &o, len(found))
	c.Reply.Int(int64(len(found)))
}

// search calls f with the rank of each element that equals e, from the first or the last one on, until f returns false. It
// compares n elements at most, and pauses if the call is a job.
func (s *Space) search(c *Call, l *types.List, e []byte, n int, back bool, f func(rank int) bool) {
	const part = 4 << 10 // elements
	more, compared := true, n
	for done := 0; more && done < n; done += part {
		l.Search(e, side(l.Len()-1-done, done, back), min(part, n-done), back, func(rank int) bool {
			if more = f(rank); !more {
				compared = side(l.Len()-rank, rank+1, back)
			}
			return more
		})
		s.pause(c, part/4)
	}
	textWork := s.comparedBytes(c, e, compared) / (8 * bytesPerWork) // most elements differ in their first bytes
	s.examined(c, compared*(side(3*compareWork, compareWork, back)+textWork))
}

// positions has the options of LPOS.
type positions struct {
	back    bool
	skip    uint64 // matches before the first one that is returned
	counted bool   // the reply is an array
	most    int64  // matches to return; 0: all
	compare int64  // elements to compare; 0: all
}

func parsePositions(c *Call) (p positions, ok bool) {
	for args := c.Args[3:]; len(args) > 0; args = args[2:] {
		if len(args) == 1 {
			c.Reply.Error(ErrSyntax)
			return p, false
		}
		n, ok := ParseInt(args[1])
		fault := ""
		switch {
		case Is(args[0], "rank"):
			switch {
			case !ok:
				fault = ErrNotInteger
			case n == math.MinInt64:
				fault = errCount
			case n == 0:
				fault = errRank
			}
			p.back, p.skip = n < 0, uint64(max(n, -n))-1
		case Is(args[0], "count"):
			if !ok || n < 0 {
				fault = errCountNegative
			}
			p.counted, p.most = true, n
		case Is(args[0], "maxlen"):
			if !ok || n < 0 {
				fault = errMaxLen
			}
			p.compare = n
		default:
			fault = ErrSyntax
		}
		if fault != "" {
			c.Reply.Error(fault)
			return p, false
		}
	}
	if !p.counted {
		p.most = 1
	}
	return p, true
}

func runLPos(s *Space, c *Call) {
	p, ok := parsePositions(c)
	if !ok {
		return
	}
	v, ok := s.openRead(c, &c.Keys[0], KindList)
	if !ok {
		return
	}
	l, n := v.AsList(), v.Len()
	if p.compare != 0 {
		n = int(min(int64(n), p.compare))
	}
	if s.takesLong(c, n/4) { // comparing takes less time than other work
		return
	}
	begin, found := c.Reply.Mark(), int64(0)
	s.search(c, l, c.Args[2], n, p.back, func(rank int) bool {
		if p.skip > 0 {
			p.skip--
			return true
		}
		c.Reply.Int(int64(rank))
		found++
		return found != p.most
	})
	switch {
	case p.counted:
		c.Reply.InsertArray(begin, int(found))
	case found == 0:
		c.Reply.Null()
	}
}
