package cache

import (
	"iter"
	"slices"
	"strconv"

	"duva/resp"
)

// Stall is the state of a batch that has stopped at a call to wait for an origin. The keys' owners maintain it.
type Stall struct {
	Call  *Call
	Since Millis // when the batch first stopped at this call; 0 forces a timeout
	Loans []Loan // one for each key that the call or transaction needs; nil if it writes
}

// Loan is the result of an origin load, lent to a single reader. The value was current at some point after the read
// began, so it is a correct answer even if the cache never stored it or has since dropped it. Without loans, a database
// row that changes during every load could never be read.
type Loan struct {
	Key   *Key
	Value [][]byte    // type and value arguments for Load; nil if the origin doesn't have the key
	Valid func() bool // reports whether the reader may still use Value; nil until a load finishes
}

func (l Loan) ready() bool { return l.Valid != nil && l.Valid() }

// Unit yields the first call that has not run yet or, for a transaction, all of its calls.
func (b *Batch) Unit() iter.Seq[*Call] {
	return func(yield func(*Call) bool) {
		for c := b.First; c != nil && yield(c) && b.Whole; {
			c = c.Next
		}
	}
}

// Borrows reports whether the batch has stopped at a read for which a loan is ready.
func (b *Batch) Borrows() bool {
	return b.Waits > 0 && b.Stall != nil && b.Stall.Call == b.First && slices.ContainsFunc(b.Stall.Loans, Loan.ready)
}

// borrow runs the batch's Unit using its loans, unless other keys are still missing. The loaned values are in the cache
// only while the calls run. The Watcher sees this as a change to their keys, which invalidates client-side copies and
// any WATCH.
func (s *Space) borrow(b *Batch) {
	now := b.First.Now
	var used []Loan
	for _, l := range b.Stall.Loans {
		switch {
		case s.Exists(0, l.Key, now):
		case l.ready():
			used = append(used, l)
		default:
			next, _ := s.store(l.Key).origins.Missing(l.Key, now)
			if next != Unknown {
				return
			}
		}
	}
	for _, l := range used {
		defer s.lend(l, now)()
	}
	if next, _ := s.LoadSorted(b, b.First, now); next != Unknown {
		return
	}
	for c := range b.Unit() {
		if c.Reply == nil {
			c.Reply = &b.Reply
		}
		c.stops, c.Divisible = false, false
		s.run(c)
		b.First = c.Next
		b.Ran++
	}
	b.Waits, b.Stall = 0, nil
}

// lend stores a loan's value, and returns a function that undoes this. The undo restores any expired value or stale
// copy, because that must stay until the log deletes it on all replicas.
func (s *Space) lend(l Loan, now Millis) (undo func()) {
	c := &Call{Cmd: &Load, Keys: []Key{*l.Key}, Now: now, Reply: new(resp.Reply), Marks: Loaded | Unheard}
	if l.Value == nil {
		return func() {
			s.changed(c, l.Key)
			s.settle(c.Keys)
		}
	}
	load := func(deadline Millis, value ...[]byte) {
		c.Args = append([][]byte{nil, l.Key.Bytes, strconv.AppendInt(nil, deadline, 10)}, value...)
		Load.Run(s, c)
		s.settle(c.Keys)
	}
	payload, deadline, hidden := s.Hidden(l.Key, now)
	loaded, firm := s.IsLoaded(l.Key), s.IsFirm(l.Key)
	load(0, l.Value...)
	return func() {
		s.remove(c, l.Key)
		s.settle(c.Keys)
		if !hidden {
			return
		}
		load(deadline, []byte("dump"), payload)
		s.retime(l.Key, deadline, firm)
		it := s.locate(0, l.Key)
		if it.ok() && !loaded {
			it.s.meta &^= metaLoaded
		}
	}
}
