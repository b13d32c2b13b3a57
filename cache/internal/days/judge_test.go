package days

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// census has the state of the servers while no habit runs. Figures of nodes are those of the highest.
type census struct {
	written, present int // sessions
	used             int // bytes, without logs and clients
	evicted          int // keys
	peak             int // see site.peak
}

// overhead is the factor by which a server may exceed the bytes of a habit, because allocators and buffers round up.
const overhead = 2

// reserved returns the part of maxmemory that the manual gives to other uses than keys and clients.
func (p *plan) reserved() int {
	bytes := p.maxMemory / 32 // buffers for reuse
	if p.mode == inMemory {
		bytes += p.maxMemory / 8 // the log
	}
	return bytes
}

// roomForHabits returns the memory that all habits together may take.
func (p *plan) roomForHabits(before census) int {
	if p.kind == roomy {
		return p.maxMemory - p.reserved() - before.used
	}
	return p.maxMemory / 8
}

// judge applies the three rules. The clients themselves notice errors and closed connections.
func (d *day) judge(before, after census, room int) {
	switch d.kind {
	case roomy:
		if lost := after.written - after.present; lost > 0 || after.evicted > 0 {
			d.harmf("a cache with room has evicted %d keys, and lost %d of %d sessions", after.evicted, lost, after.written)
		}
	case full:
		written := (after.written - before.written) * d.session
		evicted := written + (before.present-after.present)*d.session
		slack := d.reserved() + d.maxMemory/32
		if evicted > written+room+slack || evicted < written-slack {
			d.harmf("a full cache has evicted %d bytes for %d of sessions and at most %d of habits", evicted, written, room)
		}
	}
	if after.peak > d.ram() {
		d.harmf("a server has used %d of %d MiB of RAM", after.peak>>20, d.ram()>>20)
	}
}

func TestTheJudgeRejectsEachBrokenRule(t *testing.T) {
	before := census{written: 1000, present: 1000}
	for name, tt := range map[string]struct {
		kind  kind
		after census
		harms int
	}{
		"nothing is lost":          {roomy, before, 0},
		"a session is lost":        {roomy, census{written: 1000, present: 999}, 1},
		"another key is evicted":   {roomy, census{written: 1000, present: 1000, evicted: 1}, 1},
		"evictions match writes":   {full, census{written: 1200, present: 990}, 0},
		"too much is evicted":      {full, census{written: 1200, present: 750}, 1},
		"too little is evicted":    {full, census{written: 1200, present: 1100}, 1},
		"pressure evicts all keys": {pressed, census{written: 1000, peak: 50 << 20}, 0},
		"the RAM is exceeded":      {pressed, census{written: 1000, peak: 60 << 20}, 1},
	} {
		d := day{plan: plan{kind: tt.kind, mode: standalone, maxMemory: 4 << 20, session: 4000}}
		d.judge(before, tt.after, d.roomForHabits(before))
		assert.Len(t, d.harms, tt.harms, name)
	}
}
