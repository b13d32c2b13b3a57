package commit

import (
	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/internal/level"
)

// The calls of an entry share one bound. The proposer subtracts what it expects commands to add, and writes the rest
// into the entry. Each replica then subtracts what scripts do add, in a cache.Tally.

// outgrows gives a write for the next entry its cache.Call.Bound, and reports whether it is known to exceed that.
func (p *Pipeline) outgrows(c *cache.Call) bool {
	c.Bound, c.Tally = 0, nil
	if !c.Amplifies() || p.Terms.Level < level.Bounds {
		return false
	}
	f := &p.filling
	if f.bound == 0 {
		if f.bound = p.Env.Bound(); f.bound == 0 {
			return false
		}
	}
	c.Bound = max(f.bound-cache.Mebibytes(f.additions.sum()>>20), 1)
	if entry.IsScript(c) {
		s, _ := script.Of(c.Cmd)
		return s != nil && s.RunsAway(f.bound)
	}
	if c.Cmd.Reach != 0 && c.Reach() < f.bound.Bytes()/mostAdditions {
		return false // admit would leave it out, whatever the value is
	}
	bytes, to := p.executor.space.Adds(c)
	return bytes > 0 && !f.additions.admit(addition{db: c.Target(), key: to.Hash, bytes: bytes}, f.bound.Bytes())
}

// addition is what a command of the next entry is expected to add to a key.
type addition struct {
	db    int
	key   uint64 // its hash
	bytes int64
	sum   int64 // of bytes, up to this addition
}

type additions []addition

// mostAdditions limits the additions of an entry: one that is a smaller part of the bound is left out.
const mostAdditions = 1024

func (all additions) sum() int64 {
	if len(all) == 0 {
		return 0
	}
	return all[len(all)-1].sum
}

// admit appends an addition, unless the sum would exceed a bound. All estimates start from the present value of their
// key, so only the largest one for each key counts.
func (all *additions) admit(a addition, bound int64) bool {
	for _, earlier := range *all {
		if earlier.db == a.db && earlier.key == a.key {
			a.bytes -= earlier.bytes
		}
	}
	if a.bytes < bound/mostAdditions {
		return true
	}
	if a.sum = all.sum() + a.bytes; a.sum > bound {
		return false
	}
	*all = append(*all, a)
	return true
}

// tallies has the cache.Tally of the open entry, and those of entries whose scripts have yet to run: see joinNext.
type tallies struct {
	ring  [decodeCalls + 1]cache.Tally
	open  int
	taken bool // a script has ring[open]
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
	if c.Bound != 0 && entry.IsScript(c) {
		c.Tally, t.taken = &t.ring[t.open], true
	}
}

// exceeded reports whether the bound has ended a script of the open entry.
func (t *tallies) exceeded() bool { return t.ring[t.open].Exceeded() }
