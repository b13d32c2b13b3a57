package origincache

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/origin"
)

// makeStale turns loaded values into stale copies in the shards that this node leads, and marks their loads in flight
// as outdated. The next client that needs such a key waits for it to be reloaded, and gets the stale copy only if the
// origin is down. The fits function selects the keys by origin ID and name. The ended callback runs once no client can
// see the old values. makeStale returns the number of keys.
func (s *Shard) makeStale(now cache.Millis, fits func(id int, key []byte) bool, ended func()) (n int) {
	release(s.loader.table.NoticedAll(func(name string) bool {
		key := []byte(name)
		id := s.loader.table.Line(key)
		return id >= 0 && fits(id, key)
	}))
	s.invalidateNils(fits)
	// Keys that a search index covers are reloaded in the background. Right after startup, the actor may not have
	// applied the index definitions yet, so do that first.
	s.port.AdoptIndexes()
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
			s.loader.maintenance[id].reloadIfIndexed(key)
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

// staleBatchKeys is the number of keys that a staleJob proposes at once. Each batch takes one round trip through the
// log.
const staleBatchKeys = 1024

// staleJob creates stale copies through the log, staleBatchKeys at a time.
type staleJob struct {
	shard *Shard
	names []byte // the remaining keys, each prefixed with its length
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

// endOfStale returns when a value's stale copy is to be deleted. deadline is the value's own deadline, or 0 if it has
// none.
func (s *Shard) endOfStale(id int, key []byte, now, deadline cache.Millis) cache.Millis {
	cfg := s.engine.origins[id].cfg
	end := now + cfg.Stale.Milliseconds()
	k := s.engine.layout.Key(key)
	if deadline > 0 && (cfg.KeepsLifetimes() || s.loader.isFirm(id, &k, deadline)) {
		end = min(end, deadline)
	}
	return end
}

// OutdateItems turns the items of an RDB file that may be outdated into stale copies. With `write through`, that is all
// of them, because they must match the origin. With follow, it is the loaded ones, because the server has missed the
// notices since the file was saved. All other values stay in use. The actor calls it after creating the items and
// calling NoteItems.
func (s *Shard) OutdateItems(items *cache.Items) {
	if s.loader == nil {
		return
	}
	now := s.engine.now()
	for i := items.Keys(); i.Next(); {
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

// markFirm adds cache.FirmPrefix to the type in the arguments for cache.Load, if firm is true. A firm deadline, which
// the manual calls a hard TTL, applies even while the origin is down.
func markFirm(value [][]byte, firm bool) {
	if firm {
		value[0] = append([]byte(cache.FirmPrefix), value[0]...)
	}
}

// isFirm reports whether the value of a key must not be used after its deadline.
func (ld *loader) isFirm(id int, k *cache.Key, deadline cache.Millis) bool {
	return ld.shard.space.IsFirm(k) || ld.firm[id].Has(k.Hash, deadline)
}

// noteCached records that the cache holds a value from an origin. firm means that the value must not be used after its
// deadline, although it is not marked as firm in the cache.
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

// KeepsExpired reports whether an expired value is kept as a stale copy because its origin is down, and until when. The
// actor's sweep calls it before deleting the value.
func (s *Shard) KeepsExpired(db int, key []byte, deadline cache.Millis) (end cache.Millis, ok bool) {
	if s.loader == nil || db != 0 {
		return 0, false
	}
	return s.keptUntil(key, deadline, s.engine.now())
}

// keptUntil returns the time until which an expired value is kept as a stale copy because its origin is down. ok is
// false if the value is not kept.
func (s *Shard) keptUntil(key []byte, deadline, now cache.Millis) (end cache.Millis, ok bool) {
	id := s.loader.table.Line(key)
	if id < 0 || deadline <= 0 {
		return 0, false
	}
	if end = s.engine.origins[id].staleUntil(); end <= now {
		return 0, false
	}
	k := s.engine.layout.Key(key)
	return end, s.space.IsLoaded(&k) && !s.loader.isFirm(id, &k, deadline)
}

// serveStale fills in u to put a key's stale copy back into use, because its origin is down.
func (s *Shard) serveStale(u *update, now cache.Millis) {
	o, k := s.engine.origins[u.load.Line], s.space.Layout().Key(u.load.Key.Name)
	payload, end, ok := s.space.StaleCopy(&k, now)
	if !ok { // the value may have expired since the last sweep
		var deadline cache.Millis
		if payload, deadline, ok = s.space.Hidden(&k, now); ok {
			end, ok = s.keptUntil(k.Bytes, deadline, now)
		}
	}
	slow := errors.Is(u.err, origin.ErrTimeout) || s.engine.sys.Elapsed()-u.asked >= o.cfg.Timeout
	if !ok || !o.mayServeStale(end, slow) {
		return
	}
	if deadline, ok := s.loader.table.Extend(&u.load, now, time.Duration(end-now)*time.Millisecond); ok {
		u.deadline = deadline
		u.args = LoadCommand(k.Bytes, u.deadline, payload, s.space.IsFirm(&k))
		o.stale.Add(1)
	}
}

// mayServeStale reports whether a stale copy may be served after a failed load. The argument end is the time at which
// the copy will be deleted, and slow is true if the load timed out.
//
// While an SQL database reports its changes in time, ORIGIN SYNC succeeds, which promises that clients no longer see
// invalidated values. A copy may then be served only if it merely expired during this outage.
//
// Without such reports, any copy may be served, unless the load timed out and nothing else points to an outage, as
// happens with a locked table.
func (a *originActor) mayServeStale(end cache.Millis, slow bool) bool {
	if a.cfg.Stale == 0 { // the copy may date from another configuration
		return false
	}
	since := a.failingSince.Load()
	if a.notifies() {
		return end == a.staleUntil() && a.fresh.invalidatedAt.Load() < since
	}
	return since != 0 || !slow
}
