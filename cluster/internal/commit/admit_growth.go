package commit

import (
	"duva/cache"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
)

// The writes of an entry share one bound, which the proposer writes into the entry. Each replica measures them against
// it while they run, in a cache.Tally.
//
// The proposer only foresees what a command or a transaction will add at least. So it can refuse a transaction before
// any of it runs, and a command below level.Budget, where replicas do not measure it.

// setBound gives the next entry its bound at the first write that needs one.
func (p *Pipeline) setBound(c *cache.Call) {
	f := &p.filling
	if f.bound != 0 || !c.Amplifies() || p.Terms.Level < level.Bounds {
		return
	}
	f.bound, f.spare = p.Env.Bound()
	// If an entry of an earlier level stated that the keys are at their ceiling, its replicas would end or refuse the
	// scripts of workers.
	if p.Terms.Level < level.AdmittedScripts {
		f.bound, f.spare = f.bound.Usable(f.spare)
	}
}

// setTxnBound is setBound for all writes of a transaction, so that foresee counts the deletions among the first ones.
func (p *Pipeline) setTxnBound(b *cache.Batch) {
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Flags&cache.Write != 0 {
			p.setBound(c)
		}
	}
}

// room returns the bytes that the writes of the entry may add.
func (f *filling) room() int64 {
	bound, _ := f.bound.Usable(f.spare)
	return bound.Bytes()
}

// foresee gives a write for the next entry its cache.Call.Bound. It returns the bytes that the write is expected to add
// together with the earlier ones in a Tally.
func (p *Pipeline) foresee(c *cache.Call, earlier *cache.Tally) (adds int64) {
	p.setBound(c)
	f := &p.filling
	if c.Bound, c.Spare, c.Tally = f.bound, f.spare, nil; f.bound == 0 {
		return 0
	}
	own := c.Level
	c.Level = uint8(p.Terms.Level) // the forecast must follow the rules by which the replicas will count
	adds, c.Level = max(earlier.Foresee(p.executor.space, c), 0), own
	if p.Terms.Level < level.Budget && adds < f.bound.Bytes() {
		c.Bound -= cache.Mebibytes(adds >> 20)
	}
	return adds
}

// grows counts the expected bytes of a command or transaction, and reports whether the entry has to end with it. The
// next entry then waits for it, because its bound follows from the memory that this one leaves.
func (f *filling) grows(adds int64) (long bool) {
	f.adds += adds
	return adds > 0 && f.adds > f.room()/16
}

// tallies has the cache.Tally of the open entry, and those of entries whose writes have yet to run: see joinNext.
type tallies struct {
	ring  [decodeCalls + 1]cache.Tally
	open  int
	taken bool // a write has ring[open]
}

// next begins an entry.
func (t *tallies) next() {
	if t.taken {
		t.open = (t.open + 1) % len(t.ring)
		t.ring[t.open], t.taken = cache.Tally{}, false
	}
}

// share gives a write of the open entry its Tally, if it needs one.
func (t *tallies) share(c *cache.Call) {
	if c.Tally = nil; c.Bound != 0 && (c.Level >= level.Budget || entry.IsScript(c)) {
		c.Tally, t.taken = &t.ring[t.open], true
	}
}

// exceeded reports whether further scripts of the open entry need a new bound.
func (t *tallies) exceeded() bool { return t.ring[t.open].Exceeded() }
