package cache

import (
	"bytes"

	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// Lists.

func listForm(*types.Container) rdb.Type { return rdb.TypeList }

func eachOfList(v *types.Container, rank, n int, visit func(*rdb.Element) bool) {
	var e rdb.Element
	v.AsList().Each(rank, n, false, func(text []byte) bool {
		e.Text = text
		return visit(&e)
	})
}

func addToList(v *types.Container, _ rdb.Type, e *rdb.Element) bool {
	v.AsList().Append(e.Text)
	return true
}

const (
	errIndex            = "ERR index out of range"
	errMaxLen           = "ERR MAXLEN can't be negative"
	errCountNegative    = "ERR COUNT can't be negative"
	errCountNotPositive = "ERR count should be greater than 0"
	errRank             = "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
		"or use negative to start from the end of the list"
)

func runLPush(s *Space, c *Call)  { push(s, c, true, false) }
func runRPush(s *Space, c *Call)  { push(s, c, false, false) }
func runLPushX(s *Space, c *Call) { push(s, c, true, true) }
func runRPushX(s *Space, c *Call) { push(s, c, false, true) }

const appended = 8 // a longer RPUSH collects its elements first

// push inserts elements at an end of a list. With existing set, it creates no list.
func push(s *Space, c *Call, left, existing bool) {
	k := &c.Keys[0]
	it, ok := s.findWrite(c, k, KindList)
	if !ok {
		return
	}
	if existing && !it.ok() {
		c.Reply.Int(0)
		return
	}
	elements := c.Args[2:]
	if it.ok() && len(elements) == 1 {
		if size := s.pushEnd(c, k, it, elements[0], left); size > 0 {
			c.Reply.Int(int64(size))
			return
		}
	}
	var o opened
	s.open(&o, k, it, KindList)
	if s.takesMany(c) {
		return
	}
	if c.Job != nil {
		o.Draft()
	}
	o.event = side("lpush", "rpush", left)
	l := o.AsList()
	for _, e := range elements {
		if !left && len(elements) > appended {
			l.Append(e)
		} else {
			l.Insert(end(l, left), e)
		}
		if c.Job != nil {
			l.Rest(1)
		}
	}
	s.closeMany(c, k, &o, len(c.Args)-2)
	c.Reply.Int(int64(l.Len()))
}

// pushEnd adds an element to the list of an item from findWrite, and returns the new number of elements. It works on most lists
// that are large, and takes half the time of opening the list. If it returns 0, it has changed nothing.
func (s *Space) pushEnd(c *Call, k *Key, it item, e []byte, left bool) (size int) {
	st := it.d.st
	if size = st.containers.PushEnd(st.value(it.s), e, left); size > 0 {
		s.queueChanged(c, k, side("lpush", "rpush", left), 1)
	}
	return size
}

// takeEnd removes an element in the same way, and passes it to f. n is the number of changes to count. If it returns false, it has
// changed nothing.
func (s *Space) takeEnd(c *Call, k *Key, it item, left bool, event string, n int, f func(e []byte)) (ok bool) {
	st := it.d.st
	if ok = st.containers.TakeEnd(st.value(it.s), left, f); ok {
		s.queueChanged(c, k, event, n)
	}
	return ok
}

// queueChanged does for a list that has not been opened the rest of the work of closeWrite.
func (s *Space) queueChanged(c *Call, k *Key, event string, n int) {
	s.changed(c, k)
	s.store(k).changes += uint64(n)
	s.event(c, k, EventList, event)
}

// side returns the first or the second value.
func side[T any](left, right T, isLeft bool) T {
	if isLeft {
		return left
	}
	return right
}

// end returns the rank at which Insert adds an element to an end of a list.
func end(l *types.List, left bool) int {
	if left {
		return 0
	}
	return l.Len()
}

func runLPop(s *Space, c *Call) { pop(s, c, true) }
func runRPop(s *Space, c *Call) { pop(s, c, false) }

func pop(s *Space, c *Call, left bool) {
	if len(c.Args) > 3 {
		AppendWrongArity(c.Reply, c.Cmd)
		return
	}
	n, ok := parseCount(c)
	if !ok {
		return
	}
	k, counted := &c.Keys[0], len(c.Args) > 2
	it, ok := s.findWrite(c, k, KindList)
	switch {
	case !ok:
		return
	case !it.ok() && counted:
		c.Reply.NullArray()
		return
	case !it.ok():
		c.Reply.Null()
		return
	}
	if counted {
		v := it.container()
		n = min(n, v.Len())
		c.Reply.Array(n)
	}
	s.take(c, k, it, n, left)
}

// take removes n elements from an end of the list of an item from findWrite, and appends them to the reply.
func (s *Space) take(c *Call, k *Key, it item, n int, left bool) {
	event := side("lpop", "rpop", left)
	if n == 0 || n == 1 && s.takeEnd(c, k, it, left, event, 1, c.Reply.Bulk) {
		return
	}
	var o opened
	s.open(&o, k, it, KindList)
	o.event = event
	l := o.AsList()
	last := l.Len() - 1
	switch {
	case n == 1:
		l.Take(side(0, last, left), c.Reply.Bulk)
	case left:
		s.replyElements(c, k, l, 0, n, false)
		l.Remove(0, n)
	default:
		s.replyElements(c, k, l, last, n, true)
		l.Remove(last+1-n, n)
	}
	s.closeWrite(c, k, &o, n)
}

// replyElements appends n elements of a list from a rank on, or backwards from it. The rest of a long reply becomes the remainder of the
// call.
func (s *Space) replyElements(c *Call, k *Key, l *types.List, rank, n int, back bool) {
	done := encodeList(c.Reply, l, rank, n, back, c.mostOf(&l.Container))
	if done == n {
		return
	}
	step := side(-1, 1, back)
	s.remain(c, k, &l.Container, rank+done*step, n-done, step, func(r *resp.Reply, v *types.Container, rank, n, most int) int {
		return encodeList(r, v.AsList(), rank, n, back, most)
	})
}

func encodeList(r *resp.Reply, l *types.List, rank, n int, back bool, most int) (done int) {
	l.Each(rank, n, back, func(e []byte) bool {
		r.Bulk(e)
		done++
		return r.Len() < most
	})
	return done
}

// parseSide reads LEFT or RIGHT. If it is neither, parseSide appends the error to the reply.
func parseSide(c *Call, arg []byte) (left, ok bool) {
	left = Is(arg, "left")
	if !left && !Is(arg, "right") {
		c.Reply.Error(ErrSyntax)
		return false, false
	}
	return left, true
}

func runLMPop(s *Space, c *Call) {
	left, n, ok := parsePop(c, "left", "right")
	if !ok {
		return
	}
	if k, it, ok := s.firstOf(c, KindList); ok {
		v := it.container()
		n = min(n, v.Len())
		c.Reply.Array(2)
		c.Reply.Bulk(k.Bytes)
		c.Reply.Array(n)
		s.take(c, k, it, n, left)
	}
}

func runLMove(s *Space, c *Call) {
	from, ok := parseSide(c, c.Args[3])
	if !ok {
		return
	}
	if to, ok := parseSide(c, c.Args[4]); ok && timeout(c) {
		s.moveElement(c, from, to)
	}
}

func runRPopLPush(s *Space, c *Call) {
	if timeout(c) {
		s.moveElement(c, false, true)
	}
}

// moveElement moves an element from an end of the list of the first key to an end of that of the second, which may be the
// same.
func (s *Space) moveElement(c *Call, fromLeft, toLeft bool) {
	from, to := &c.Keys[0], &c.Keys[1]
	source, found := s.find(c, from)
	if !found || c.Yields {
		c.Empty = true
		c.Reply.Null()
		return
	}
	if it, found := s.find(c, to); source.kind() != KindList || found && it.kind() != KindList {
		c.Reply.Error(errWrongType)
		return
	}
	v := source.container()
	l, rank := v.AsList(), side(0, v.Len()-1, fromLeft)
	e := source.d.st.containers.hold(l.Get(rank))
	c.Reply.Bulk(e)
	it, _ := s.findWrite(c, to, KindList)
	pushed, popped := side("lpush", "rpush", toLeft), side("lpop", "rpop", fromLeft)
	if bytes.Equal(from.Bytes, to.Bytes) {
		var o opened
		s.open(&o, to, it, KindList)
		o.event = pushed
		l = o.AsList()
		l.Remove(rank, 1)
		l.Insert(end(l, toLeft), e)
		s.closeWrite(c, to, &o, 1)
		s.event(c, from, EventList, popped)
		return
	}
	if !it.ok() || s.pushEnd(c, to, it, e, toLeft) == 0 {
		var o opened
		s.open(&o, to, it, KindList)
		o.event = pushed
		l = o.AsList()
		l.Insert(end(l, toLeft), e)
		s.closeWrite(c, to, &o, 1)
	}
	it, _ = s.findWrite(c, from, KindList)
	if !s.takeEnd(c, from, it, fromLeft, popped, 0, func([]byte) {}) {
		var o opened
		s.open(&o, from, it, KindList)
		o.event = popped
		o.AsList().Remove(rank, 1)
		s.closeWrite(c, from, &o, 0)
	}
}

func runLRange(s *Space, c *Call) {
	start, stop, ok := parseRange(c)
	if !ok {
		return
	}
	v, ok := s.openRead(c, &c.Keys[0], KindList)
	if !ok {
		return
	}
	from, n := rankRange(start, stop, v.Len())
	c.Reply.Array(n)
	s.replyElements(c, &c.Keys[0], v.AsList(), from, n, false)
}

func runLTrim(s *Space, c *Call) {
	start, stop, ok := parseRange(c)
	if !ok {
		return
	}
	k := &c.Keys[0]
	it, ok := s.findWrite(c, k, KindList)
	if !ok {
		return
	}
	if it.ok() {
		s.trimList(c, k, it, start, stop)
	}
	c.Reply.OK()
}

// trimList removes the elements outside a range from the list of an item from findWrite.
func (s *Space) trimList(c *Call, k *Key, it item, start, stop int64) {
	v := it.container()
	all := v.Len()
	from, n := rankRange(start, stop, all)
	// A capped list is trimmed after every push, so it loses one element at a time.
	if n == all-1 && s.takeEnd(c, k, it, from > 0, eventOf(c), 1, func([]byte) {}) {
		return
	}
	var o opened
	s.open(&o, k, it, KindList)
	l := o.AsList()
	if n < all-from {
		l.Remove(from+n, all-from-n)
	}
	if from > 0 {
		l.Remove(0, from)
	}
	s.closeWrite(c, k, &o, all-n)
}

// rankRange converts two indexes, of which negative ones count from the end, to a rank and a number of elements. size is
// the length of the container.
func rankRange(start, stop int64, size int) (rank, n int) {
	if start < 0 {
		start = max(0, start+int64(size))
	}
	if stop < 0 {
		stop += int64(size)
	}
	stop = min(stop, int64(size)-1)
	if start > stop {
		return 0, 0
	}
	return int(start), int(stop - start + 1)
}

// rankOf converts an index to a rank. A negative index counts from the end. ok is false if there is no such element.
func rankOf(index int64, size int) (rank int, ok bool) {
	if index < 0 {
		index += int64(size)
	}
	return int(index), index >= 0 && index < int64(size)
}

func runLIndex(s *Space, c *Call) {
	v, ok := s.openRead(c, &c.Keys[0], KindList)
	if !ok {
		return
	}
	if v.Len() == 0 { // Redis does not look at the index then
		c.Reply.Null()
		return
	}
	index, ok := parseInteger(c, c.Args[2])
	if !ok {
		return
	}
	if rank, ok := rankOf(index, v.Len()); ok {
		c.Reply.Bulk(v.AsList().Get(rank))
	} else {
		c.Reply.Null()
	}
}

func runLSet(s *Space, c *Call) {
	k := &c.Keys[0]
	var o opened
	if !s.openWrite(c, k, KindList, &o) {
		return
	}
	if !o.exists() {
		c.Reply.Error(errNoKey)
		return
	}
	index, ok := parseInteger(c, c.Args[2])
	if !ok {
		return
	}
	rank, ok := rankOf(index, o.Len())
	if !ok {
		c.Reply.Error(errIndex)
		return
	}
	o.AsList().Set(rank, c.Args[3])
	s.closeWrite(c, k, &o, 1)
	c.Reply.OK()
}
