package cache

import (
	"bytes"
	"iter"
	"slices"
	"strconv"

	"duva/resp"
)

// Stall is the state of a batch that has stopped at a call to wait for an origin. The keys' owners maintain it.
type Stall struct {
	Call   *Call
	Since  Millis // when the batch first stopped at this call; 0 forces a timeout
	Loans  []Loan // one for each key that the call or transaction needs
	Writes bool   // the call or transaction writes
}

// Loan is the result of an origin load, lent to a single reader. The value was current at some point after the read
// began, so it is a correct answer even if the cache never stored it or has since dropped it. Without loans, a database
// row that changes during every load could never be read, nor could a value that must not be cached.
//
// A write gets a loan only for the latter, and only if it goes to the origin first: see Sent.
type Loan struct {
	Key    *Key
	Value  [][]byte    // type and value arguments for Load; nil if the origin doesn't have the key
	Valid  func() bool // reports whether the reader may still use Value; nil until a load finishes
	Client int64       // whom the Watcher sees storing and removing Value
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

// hasLoans reports whether a loan is ready for the call or transaction at which the batch has stopped.
func (b *Batch) hasLoans() bool {
	return b.Waits > 0 && b.Stall != nil && b.Stall.Call == b.First && slices.ContainsFunc(b.Stall.Loans, Loan.ready)
}

// Borrows reports whether the batch has stopped at a read for which a loan is ready.
func (b *Batch) Borrows() bool { return b.hasLoans() && !b.Stall.Writes }

// Lent reports whether a loan of k is ready for call c of the batch.
func (b *Batch) Lent(c *Call, k *Key) bool {
	return (b.Whole || c == b.First) && b.hasLoans() &&
		slices.ContainsFunc(b.Stall.Loans, func(l Loan) bool { return bytes.Equal(l.Key.Bytes, k.Bytes) && l.ready() })
}

// WithLoans calls use while the cache holds the values that are lent to the batch's Unit. The Watcher sees this as a
// change to their keys, which invalidates client-side copies.
func (s *Space) WithLoans(b *Batch, now Millis, use func()) {
	if b.hasLoans() {
		for _, l := range b.Stall.Loans {
			if l.ready() && !s.Exists(0, l.Key, now) {
				defer s.lend(l, now)()
			}
		}
	}
	use()
}

// borrow runs the batch's Unit using its loans. It returns false if the batch has to wait for an origin.
func (s *Space) borrow(b *Batch) (continues bool) {
	if b.First.Answered() || b.First.Verdict > Accepted {
		return true
	}
	if !b.Stall.Writes {
		switch next, fault := s.loadUnlent(b); {
		case next == Awaited && b.waits(b.First):
			return false
		case next != Unknown:
			for c := range b.Unit() {
				if c.Verdict = Unloaded; fault != "" {
					c.Sent = &Sent{Fault: fault}
				}
			}
			return true
		}
	}
	s.WithLoans(b, b.First.Now, func() { continues = s.runUnit(b) })
	return continues
}

// loadUnlent asks the origins for the keys that a read needs, and that are neither cached nor lent.
func (s *Space) loadUnlent(b *Batch) (next Absence, fault string) {
	for _, l := range b.Stall.Loans {
		if l.ready() || s.Exists(0, l.Key, b.First.Now) {
			continue
		}
		if n, f := s.store(l.Key).origins.Missing(l.Key, b.First.Now); n == Awaited || next == Unknown {
			next, fault = n, f
		}
	}
	return next, fault
}

// runUnit is the part of borrow during which the cache holds the lent values.
func (s *Space) runUnit(b *Batch) (continues bool) {
	writes := b.Stall.Writes
	if writes && b.Whole && !s.loadWhole(b) {
		return false
	}
	if !writes {
		if next, _ := s.LoadSorted(b, b.First, b.First.Now); next != Unknown {
			return true
		}
	}
	for c := range b.Unit() {
		if c.Reply == nil {
			c.Reply = &b.Reply
		}
		c.stops, c.Divisible, c.InTxn = false, false, b.Whole
		if !writes {
			s.run(c)
		} else if !s.runLoaded(b, c) {
			return false
		}
		b.First = c.Next
		b.Ran++
	}
	b.Waits, b.Stall = 0, nil
	return true
}

// lend stores a loan's value, and returns a function that undoes this. The undo restores any expired value or stale
// copy, because that must stay until the log deletes it on all replicas.
func (s *Space) lend(l Loan, now Millis) (undo func()) {
	c := &Call{Cmd: &Load, Keys: []Key{*l.Key}, Now: now, Reply: new(resp.Reply), Marks: Loaded | Unheard}
	c.Client = l.Client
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
