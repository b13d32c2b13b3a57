package cache

import (
	"iter"
	"slices"
	"strconv"

	"duva/resp"
)

// Stall is the state of a batch that has stopped at a call because of an origin. The owners of the keys keep it.
type Stall struct {
	Call  *Call
	Since Millis // when the batch first stopped there
	Loans []Loan // one for each key that the call needs; nil: the call writes
}

// Loan is the result of a load for one reader. It was current at some moment after the read had begun, so it is a right
// answer even if the cache has not stored it, or has dropped it since. Without loans nobody could read a row that
// changes during each load.
type Loan struct {
	Key   *Key
	Value [][]byte    // the type and the value for Load; nil: the origin does not have the key
	Valid func() bool // reports whether the reader may still use the value; nil: no load has ended yet
}

func (l Loan) ready() bool { return l.Valid != nil && l.Valid() }

// Unit yields the first call that has not run, or all calls of a transaction.
func (b *Batch) Unit() iter.Seq[*Call] {
	return func(yield func(*Call) bool) {
		for c := b.First; c != nil && yield(c) && b.Whole; {
			c = c.Next
		}
	}
}

// Borrows reports whether the batch has stopped at a read that has a loan.
func (b *Batch) Borrows() bool {
	return b.Waits > 0 && b.Stall != nil && b.Stall.Call == b.First && slices.ContainsFunc(b.Stall.Loans, Loan.ready)
}

// borrow runs the unit of a batch with its loans, unless it lacks further keys. Their values are in the cache only
// meanwhile. The Watcher sees them come and go, so a client does not keep a copy or rely on a WATCH.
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

// lend stores the value of a loan, and returns the function that undoes this. An expired value or a stale copy comes
// back then, because it stays until the log deletes it on all replicas.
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
