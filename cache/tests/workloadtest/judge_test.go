package workloadtest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// census has the state of the servers while no habit runs. Figures of nodes are those of the highest.
type census struct {
	written, present int // sessions
	used             int // bytes, without logs and clients
	evicted          int // keys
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

// judge applies the first two rules. The clients themselves notice errors and closed connections.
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
		if evicted > written+room+slack+d.changeOf(lowersLimit) || evicted < written-slack-d.changeOf(raisesLimit) {
			d.harmf("a full cache has evicted %d bytes for %d of sessions and at most %d of habits", evicted, written, room)
		}
	}
}

// write has the bytes of the keys before and after one write.
type write struct {
	before, bytes, after int
	tries                int // an event may take the reply of a write that has run, and room is made for each try
	capacity             int // that the full cache has held
	largeVictims         int // each may have freed far more than its shard needed
}

// judgeWrite applies the second rule to a single write: keys leave only for the part of it that does not fit.
func (d *day) judgeWrite(w write) {
	capacity, slack := w.capacity-d.changeOf(lowersLimit), d.reserved()+d.maxMemory/32
	least := min(w.before+w.bytes, capacity-(w.tries-1)*w.bytes) - w.largeVictims - slack
	if (d.mode == sharded || d.event.has(splits)) && w.before+w.bytes > capacity-slack {
		least -= w.bytes // the leaders of several shards may make room at the same time
	}
	if d.mode == sharded && d.event.killsAll() && w.tries > 1 {
		least -= w.bytes // one shard may serve it before the others have replayed their deletions
	}
	if d.mode.nodes() == 1 && w.bytes >= 1<<20 {
		least -= w.bytes // as in Redis, the buffer of a long request counts while it arrives
	}
	if w.after < least {
		d.harmf("keys have left twice for one write: %+v", w)
	}
}

// judgePeak applies the third rule.
func (d *day) judgePeak() {
	if d.peak > d.ram() {
		d.harmf("a server has used %d of %d MiB of RAM", d.peak>>20, d.ram()>>20)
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
		"pressure evicts all keys": {pressed, census{written: 1000}, 0},
	} {
		d := day{kind: tt.kind, mode: standalone, maxMemory: 4 << 20, session: 4000}
		d.judge(before, tt.after, d.roomForHabits(before))
		assert.Len(t, d.harms, tt.harms, name)
	}
}

func TestTheJudgeRejectsAPeakBeyondTheRAM(t *testing.T) {
	for peak, harms := range map[int]int{50 << 20: 0, 60 << 20: 1} {
		d := day{mode: standalone, maxMemory: 4 << 20, peak: peak}
		d.judgePeak()
		assert.Len(t, d.harms, harms, peak)
	}
}
