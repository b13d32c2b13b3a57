package origincache

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/cluster/internal/origincache/freshness"
)

// makeStale turns loaded values into stale copies: those of the shards that this node leads. It outdates their loads.
// So the next client that needs such a key waits until it is loaded again. If its origin is down, the client gets the
// stale copy. fits chooses the keys by the id of their origin and their name. ended is called when no client can
// see the old values any more.
func (s *Shard) makeStale(now cache.Millis, fits func(id int, key []byte) bool, ended func()) (n int) {
	release(s.loader.table.NoticedAll(func(name string) bool {
		key := []byte(name)
		id := s.loader.table.Line(key)
		return id >= 0 && fits(id, key)
	}))
	s.invalidateNils(fits)
	s.port.AdoptIndexes() // they say which keys are loaded again, and right after a start no sweep has adopted them
	var job *staleJob
	if s.engine.hasLog() {
		s.loader.staleJobs++
		job = &staleJob{shard: s, ended: func() {
			s.loader.staleJobs--
			ended()
		}}
	}
	choose := func(key []byte, deadline cache.Millis) (cache.Millis, bool) {
		id := s.loader.table.Line(key)
		if id < 0 || !fits(id, key) {
			return 0, false
		}
		if job == nil {
			n++
			s.engine.origins[id].outdated.Add(1)
			s.loader.maintenance[id].unindexed(key)
			return s.endOfStale(id, key, now, deadline), true
		}
		if s.leadsSoon(key) {
			n++
			job.add(key)
		}
		return 0, false
	}
	s.space.MakeStale(now, choose)
	for _, hash := range slices.Sorted(maps.Keys(s.loader.pending.loads)) {
		load := s.loader.pending.loads[hash]
		if k := s.engine.layout.Key(load.key); !s.space.Exists(0, &k, now) {
			choose(load.key, load.deadline)
		}
	}
	if job == nil {
		ended()
	} else {
		job.next(now)
	}
	return n
}

// staleBatchKeys is the number of keys that a staleJob proposes at a time, because each time takes as long as a write.
const staleBatchKeys = 1024

// staleJob makes stale copies by commands in the log, staleBatchKeys at a time.
type staleJob struct {
	shard *Shard
	names []byte // of the keys that are left, each behind its length
	left  int    // commands in flight
	ended func()
}

func (j *staleJob) add(key []byte) {
	j.names = binary.LittleEndian.AppendUint32(j.names, uint32(len(key)))
	j.names = append(j.names, key...)
}

// next proposes the next keys, or ends the job.
func (j *staleJob) next(now cache.Millis) {
	s := j.shard
	var all []*update
	for len(j.names) > 0 && len(all) < staleBatchKeys {
		n := 4 + binary.LittleEndian.Uint32(j.names)
		key := j.names[4:n:n]
		j.names = j.names[n:]
		k := s.engine.layout.Key(key)
		deadline, ok := s.space.Deadline(&k, now)
		if load, inFlight := s.loader.pending.loads[k.Hash]; inFlight {
			deadline = load.deadline
		} else if !ok {
			continue
		}
		id := s.loader.table.Line(key)
		end := s.endOfStale(id, key, now, deadline)
		all = append(all, &update{args: [][]byte{outdate, key, strconv.AppendInt(nil, end, 10)}, ended: func() {
			s.engine.origins[id].outdated.Add(1)
			if j.left--; j.left == 0 {
				j.next(s.engine.now())
			}
		}})
	}
	j.left = len(all)
	for _, u := range all {
		s.propose(u, now)
	}
	if len(all) == 0 {
		j.ended()
	}
}

var outdate = []byte(cache.Outdate.Name)

// endOfStale returns when the stale copy of a value is deleted. deadline is that of the value; 0: it has none.
func (s *Shard) endOfStale(id int, key []byte, now, deadline cache.Millis) cache.Millis {
	cfg := s.engine.origins[id].cfg
	end := now + cfg.Stale.Milliseconds()
	k := s.engine.layout.Key(key)
	if deadline > 0 && (cfg.KeepsLifetimes() || s.loader.isFirm(id, &k, deadline)) {
		end = min(end, deadline)
	}
	return end
}

// OutdateItems makes stale copies of the items of a dump whose values may be outdated: with `write through`, all of
// them have to be those of the origin, and with follow, the server has missed the notices since the dump was saved. The
// other loaded values stay in use, and so do those that clients have written. The actor calls it when it has created
// the items, after NoteItems.
func (s *Shard) OutdateItems(items *cache.Items) {
	if s.loader == nil {
		return
	}
	now := s.engine.now()
	for i := items.Cursor(); i.Next(); {
		id := s.loader.table.Line(i.Key)
		if i.DB != 0 || id < 0 {
			continue
		}
		k := s.engine.layout.Key(i.Key)
		switch cfg := s.engine.origins[id].cfg; {
		case cfg.Through || cfg.Follow && i.Loaded:
			s.space.Outdate(&k, now, s.endOfStale(id, i.Key, now, i.Deadline))
			s.loader.maintenance[id].restore(i.Key)
			s.engine.origins[id].outdated.Add(1)
		case i.Loaded:
			s.space.Loaded(&k, now)
		}
	}
}

// MarksFirm reports whether firm deadlines are marked in the cache, so that replicas, snapshots and dumps have them.
// Any goroutine may call it.
func (e *Engine) MarksFirm() bool { return e.server.Level() >= level.OriginDeadlines }

// markFirm changes the type before a value for cache.Load if its deadline is firm. Such a deadline, the hard TTL of the
// manual, applies even while the origin is down.
func markFirm(value [][]byte, firm bool) {
	if firm {
		value[0] = append([]byte(cache.FirmPrefix), value[0]...)
	}
}

// isFirm reports whether the value of a key must not be used after its deadline.
func (ld *loader) isFirm(id int, k *cache.Key, deadline cache.Millis) bool {
	return ld.shard.space.IsFirm(k) || ld.firm[id].Has(k.Hash, deadline)
}

// noteCached notes that the cache has a value from an origin. firm means that it must not be used after its deadline,
// although the cache has no such mark for it.
func (ld *loader) noteCached(id int, k *cache.Key, deadline cache.Millis, firm bool) {
	o := ld.engine.origins[id]
	o.noteCached(k.Bytes, deadline)
	ld.maintenance[id].edited.Remove(string(k.Bytes))
	if firm && deadline != 0 && !o.cfg.KeepsLifetimes() {
		ld.firm[id].Add(k.Hash, deadline, ld.engine.now())
	} else {
		ld.firm[id].Remove(k.Hash)
	}
}

// KeepsExpired reports whether a value whose deadline has passed stays as a stale copy, because its origin is down, and
// returns until when. The sweep of the actor calls it before it deletes the value.
func (s *Shard) KeepsExpired(db int, key []byte, deadline cache.Millis) (end cache.Millis, ok bool) {
	if s.loader == nil || db != 0 {
		return 0, false
	}
	return s.keptUntil(key, deadline, s.engine.now())
}

// keptUntil returns until when an expired value stays as a stale copy, because its origin is down. ok is false if it
// does not.
func (s *Shard) keptUntil(key []byte, deadline, now cache.Millis) (end cache.Millis, ok bool) {
	id := s.loader.table.Line(key)
	if id < 0 || deadline <= 0 {
		return 0, false
	}
	if end = s.engine.origins[id].staleUntil(); end <= now || s.engine.server.Level() < level.Terms {
		return 0, false
	}
	k := s.engine.layout.Key(key)
	return end, s.space.IsLoaded(&k) && !s.loader.isFirm(id, &k, deadline)
}

// serveStale puts the stale copy of a key into use again, because its origin is down.
func (s *Shard) serveStale(u *update, now cache.Millis) {
	o, k := s.engine.origins[u.load.Line], s.space.Layout().Key(u.load.Key.Name)
	payload, end, ok := s.space.StaleCopy(&k, now)
	if !ok { // the value may have expired since the last sweep
		var deadline cache.Millis
		if payload, deadline, ok = s.space.Hidden(&k, now); ok {
			end, ok = s.keptUntil(k.Bytes, deadline, now)
		}
	}
	slow := errors.Is(u.err, freshness.ErrTimeout) || s.engine.sys.Elapsed()-u.asked >= o.cfg.Timeout
	if !ok || !o.mayServeStale(end, slow) {
		return
	}
	if deadline, ok := s.loader.table.Extend(&u.load, now, time.Duration(end-now)*time.Millisecond); ok {
		u.deadline = deadline
		u.args = LoadCommand(k.Bytes, u.deadline, payload, s.space.IsFirm(&k))
		o.stale.Add(1)
	}
}

// mayServeStale reports whether a stale copy with an end may answer a load that has failed.
//
// While the notices arrive, ORIGIN SYNC succeeds, so only a value that has merely expired in this outage may. Otherwise
// any copy may, but a slow load alone, as on a locked table, shows no outage.
func (a *originActor) mayServeStale(end cache.Millis, slow bool) bool {
	since := a.failingSince.Load()
	if a.notifies() {
		return end == a.staleUntil() && a.fresh.invalidatedAt.Load() < since
	}
	return since != 0 || !slow
}
