package commit

import (
	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/level"
)

// The writes in an entry share one bound on how much memory they may add. The proposer records the bound in the entry,
// and each replica enforces it with a cache.Tally while the writes run.
//
// The proposer only forecasts the minimum that a command or transaction will add. That lets it reject a transaction
// before any part of it runs.

// setBound sets the next entry's bound if c is the entry's first write that needs one.
func (p *Pipeline) setBound(c *cache.Call) {
	f := &p.filling
	if f.bound != 0 || !c.NeedsBound() {
		return
	}
	f.bound, f.spare = p.Env.Bound()
}

// setTxnBound calls setBound for every write in a transaction up front. Until the entry has a bound, forecast ignores
// all writes, so it would miss the deletions at the start of the transaction.
func (p *Pipeline) setTxnBound(b *cache.Batch) {
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Flags&cache.Write != 0 {
			p.setBound(c)
		}
	}
}

// room returns how many bytes the entry's writes may add.
func (f *filling) room() int64 {
	bound, _ := f.bound.Usable(f.spare)
	return bound.Bytes()
}

// forecast sets cache.Call.Bound on a write for the next entry. It adds the write's expected growth to the given Tally,
// and returns the running total in bytes.
func (p *Pipeline) forecast(c *cache.Call, earlier *cache.Tally) (adds int64) {
	p.setBound(c)
	f := &p.filling
	if c.Bound, c.Spare, c.Tally = f.bound, f.spare, nil; f.bound == 0 {
		return 0
	}
	own := c.Level
	c.Level = uint8(p.Terms.Level) // the forecast must follow the rules by which the replicas will count
	adds, c.Level = max(earlier.Foresee(p.executor.space, c), 0), own
	return adds
}

// grows adds the expected growth of a command or transaction to the entry's total, and reports whether the entry must
// end after it. If so, the next entry waits for this one, because its bound depends on how much memory is left
// afterwards.
func (f *filling) grows(adds int64) (long bool) {
	f.adds += adds
	return adds > 0 && f.adds > f.room()/16
}

// tallies holds the cache.Tally of the open entry (the one being applied), and those of earlier entries whose writes
// have not run yet; see joinNext.
type tallies struct {
	ring  [decodeCalls + 1]cache.Tally
	open  int
	taken bool // whether a write is using ring[open]
}

// next switches to an empty Tally for a new entry.
func (t *tallies) next() {
	if t.taken {
		t.open = (t.open + 1) % len(t.ring)
		t.ring[t.open], t.taken = cache.Tally{}, false
	}
}

// share gives a write in the open entry the entry's Tally, if the write needs one.
func (t *tallies) share(c *cache.Call) {
	if c.Tally = nil; c.Bound != 0 && (c.Level >= level.Budget || entry.IsScript(c)) {
		c.Tally, t.taken = &t.ring[t.open], true
	}
}

// exceeded reports whether the open entry's remaining scripts need a new bound.
func (t *tallies) exceeded() bool { return t.ring[t.open].Exceeded() }
