package origincache

import (
	"errors"
	"time"

	"duva/actor"
	"duva/cluster/origin"
)

// After ORIGIN FILL, a search index on an origin without the option ttl expects all rows of its table. An invalidation
// of all keys does not name the new ones, so the origin lists its keys again, and the maintenance of each shard actor
// loads those that are missing.

// relisting is the state of that work. It belongs to the originActor.
type relisting struct {
	running bool
	owed    bool // another pass has to begin
}

const (
	relistPause   = time.Second // after a failure, and between two passes
	relistBacklog = 1000        // wanted keys of a shard actor at which the next page waits
)

// relist begins a pass if the origin needs one, or plans it after the present one.
func (a *originActor) relist() {
	if a.cfg.TTL != 0 || a.cfg.Table == "" || !a.warmed.Load() || !a.indexed.Load() {
		return
	}
	busy := a.relisting.running
	a.relisting = relisting{running: true, owed: busy}
	if !busy {
		a.relistFrom(nil)
	}
}

// relistFrom asks for the page after a position. The pass ends early if the origin is removed or the memory is full.
func (a *originActor) relistFrom(after []byte) {
	if a.removed.Load() || a.engine.server.MemoryFull() {
		a.relisting = relisting{}
		return
	}
	a.port.List(globOf(a.cfg.Pattern), after, func(keys [][]byte, next []byte, err error) {
		if origin.IsOutage(err) && !errors.Is(err, origin.ErrNoList) && !errors.As(err, &origin.Unnamed{}) {
			a.after(relistPause, func() { a.relistFrom(after) })
			return
		}
		a.wantAll(keys, func() {
			if next == nil {
				a.after(relistPause, a.relisted)
			} else {
				a.after(0, func() { a.relistFrom(next) })
			}
		})
	})
}

func (a *originActor) relisted() {
	a.relisting.running = false
	if a.relisting.owed {
		a.relist()
	}
}

// wantAll passes keys to their maintenance, and then calls done. Any goroutine may call it.
func (a *originActor) wantAll(keys [][]byte, done func()) {
	e, taken := a.engine, new(actor.Join)
	parts := make([][][]byte, len(e.shards))
	for _, key := range keys {
		owner := e.ownerOf(key).owner
		parts[owner] = append(parts[owner], key)
	}
	taken.Add(len(parts))
	for owner, s := range e.shards {
		s.port.After(0, func() { s.loader.maintenance[a.id].wantPage(parts[owner], taken.Done) })
	}
	taken.OnZero(done)
}

// wantPage calls unindexed for the missing ones of some keys, as soon as few others wait.
func (m *maintenance) wantPage(keys [][]byte, done func()) {
	if m.wanted.Len() >= relistBacklog && !m.origin.removed.Load() {
		m.shard.port.After(fillPause, func() { m.wantPage(keys, done) })
		return
	}
	for _, key := range keys {
		if m.shard.lacks(key) {
			m.unindexed(key)
		}
	}
	done()
}
