package origincache

import (
	"errors"
	"time"

	"duva/actor"
	"duva/cluster/origin"
)

// After ORIGIN FILL, a search index on an origin without the ttl option is expected to cover every row of the table. An
// invalidation of all keys does not say which rows are new, so the origin's keys are listed again, and each shard
// actor's maintenance loads the missing ones.

// relisting tracks the passes that list an origin's keys again. It belongs to the originActor.
type relisting struct {
	running bool
	again   bool // another pass must follow the current one
}

const (
	relistPause   = time.Second // delay after a failure, and between passes
	relistBacklog = 1000        // the next page waits while this many keys are queued for loading
)

// relist starts a pass if the origin needs one. If a pass is already running, it schedules another.
func (a *originActor) relist() {
	if a.cfg.TTL != 0 || a.cfg.Table == "" || !a.warmed.Load() || !a.indexed.Load() {
		return
	}
	busy := a.relisting.running
	a.relisting = relisting{running: true, again: busy}
	if !busy {
		a.relistFrom(nil)
	}
}

// relistFrom requests the next page of keys, starting from the given cursor. The pass ends early if the origin is
// removed or memory is full.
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
	if a.relisting.again {
		a.relist()
	}
}

// wantAll hands keys to the maintenance of their shard actors, and then calls done. Any goroutine may call it.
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

// wantPage waits until m.wanted has fewer than relistBacklog keys, and then calls reloadIfIndexed for each key that is
// missing.
func (m *maintenance) wantPage(keys [][]byte, done func()) {
	if m.wanted.Len() >= relistBacklog && !m.origin.removed.Load() {
		m.shard.port.After(fillPause, func() { m.wantPage(keys, done) })
		return
	}
	for _, key := range keys {
		if m.shard.isMissing(key) {
			m.reloadIfIndexed(key)
		}
	}
	done()
}
