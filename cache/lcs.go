package cache

import (
	"slices"

	"duva/cache/module"
	"duva/resp"
)

const (
	errStrings   = "ERR The specified keys must contain string values"
	errLCSMemory = "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"

	lcsCells = 64 // cells of the table that take as long as reading an element of a container
)

// lcsOptions are the arguments of LCS behind the keys.
type lcsOptions struct {
	length, ranges, lengths bool // LEN, IDX, WITHMATCHLEN
	least                   int64
}

func (o *lcsOptions) parse(c *Call) (ok bool) {
	for args := c.Args[3:]; len(args) > 0; args = args[1:] {
		switch {
		case Is(args[0], "len"):
			o.length = true
		case Is(args[0], "idx"):
			o.ranges = true
		case Is(args[0], "withmatchlen"):
			o.lengths = true
		case Is(args[0], "minmatchlen") && len(args) > 1:
			if o.least, ok = parseInteger(c, args[1]); !ok {
				return false
			}
			args = args[1:]
		default:
			c.Reply.Error(ErrSyntax)
			return false
		}
	}
	if o.length && o.ranges {
		c.Reply.Error("ERR If you want both the length and indexes, please just use IDX.")
		return false
	}
	return true
}

// runLCS finds the longest common subsequence of two strings.
func runLCS(s *Space, c *Call) {
	var items [2]item
	for i := range items {
		it, found := s.lookupRead(c, &c.Keys[i])
		if found && it.kind() != KindString {
			c.Reply.Error(errStrings)
			return
		}
		if found {
			items[i] = it
		}
	}
	c.Slow = true
	var o lcsOptions
	if !o.parse(c) {
		return
	}
	var texts [2][]byte
	var tmp [2][32]byte
	for i, it := range items {
		if it.ok() {
			texts[i] = it.bytes(&tmp[i])
		}
	}
	cells := len(texts[0]) * len(texts[1])
	if cells > maxStringBytes/4 { // Redis has 4 bytes for each
		c.Reply.Error(errLCSMemory)
		return
	}
	if s.takesLong(c, cells/lcsCells) || cells > 0 && !c.needs(cells/8+4*len(texts[1]), 0) {
		return
	}
	if c.Job != nil { // other calls may move the strings
		for i := range texts {
			texts[i] = append([]byte(nil), texts[i]...)
		}
	}
	t := lcsTable{a: texts[0], b: texts[1]}
	t.fill(!o.length, func(cells int) { s.pause(c, cells/lcsCells) })
	switch {
	case o.length:
		c.Reply.Int(int64(t.length))
	case o.ranges:
		t.replyRanges(c.Reply, &o)
	default:
		text := make([]byte, t.length)
		at := t.length
		t.each(func(i, _ int) {
			at--
			text[at] = t.a[i]
		})
		c.Reply.Bulk(text)
	}
}

// lcsTable compares the beginnings of two strings with each other. For each pair, Redis keeps the length of the longest common
// subsequence. One bit suffices to find the subsequence afterwards.
type lcsTable struct {
	a, b   []byte
	length int      // of the longest common subsequence
	up     []uint64 // a bit for i*len(b)+j: if a[i] differs from b[j], the subsequence continues in front of a[i], otherwise in front of b[j]
}

// fill computes the table. It calls rest from time to time, with the number of cells since the last call.
func (t *lcsTable) fill(bits bool, rest func(cells int)) {
	if len(t.a) == 0 || len(t.b) == 0 {
		return
	}
	if bits {
		t.up = make([]uint64, (len(t.a)*len(t.b)+63)/64)
	}
	row, cells := make([]int32, len(t.b)), 0
	for i, x := range t.a {
		var left, diagonal int32
		for j, y := range t.b {
			above := row[j]
			switch {
			case x == y:
				left = diagonal + 1
			case above > left:
				left = above
				if bits {
					at := i*len(t.b) + j
					t.up[at/64] |= 1 << (at % 64)
				}
			}
			row[j], diagonal = left, above
		}
		if cells += len(t.b); cells >= jobWork*lcsCells {
			rest(cells)
			cells = 0
		}
	}
	t.length = int(row[len(row)-1])
}

// each calls f with the positions of all bytes of the subsequence in both strings, the last ones first.
func (t *lcsTable) each(f func(i, j int)) {
	for i, j := len(t.a)-1, len(t.b)-1; i >= 0 && j >= 0; {
		at := i*len(t.b) + j
		switch {
		case t.a[i] == t.b[j]:
			f(i, j)
			i, j = i-1, j-1
		case t.up[at/64]>>(at%64)&1 != 0:
			i--
		default:
			j--
		}
	}
}

// replyRanges replies with the ranges of both strings that are equal.
func (t *lcsTable) replyRanges(r *resp.Reply, o *lcsOptions) {
	type match struct{ i, j, n int }
	var all []match
	t.each(func(i, j int) {
		if last := len(all) - 1; last >= 0 && all[last].i == i+1 && all[last].j == j+1 {
			all[last] = match{i, j, all[last].n + 1}
			return
		}
		all = append(all, match{i, j, 1})
	})
	all = slices.DeleteFunc(all, func(m match) bool { return int64(m.n) < o.least })
	r.Map(2)
	r.BulkString("matches")
	r.Array(len(all))
	for _, m := range all {
		if o.lengths {
			r.Array(3)
		} else {
			r.Array(2)
		}
		for _, from := range []int{m.i, m.j} {
			r.Array(2)
			r.Int(int64(from))
			r.Int(int64(from + m.n - 1))
		}
		if o.lengths {
			r.Int(int64(m.n))
		}
	}
	module.AppendIntField(r, "len", t.length)
}
