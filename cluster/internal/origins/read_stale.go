package origins

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/cluster/internal/origins/freshness"
)

// makeStale turns loaded values into stale copies: those of the shards that this node leads. It outdates their loads.
// So the next client that needs such a key waits until it is loaded again. If its origin is down, the client gets the
// stale copy. fits chooses the keys by their line in the settings and their name. ended is called when no client can
// see the old values any more.
func (a *Shard) makeStale(now cache.Millis, fits func(line int, key []byte) bool, ended func()) (n int) {
	release(a.loader.table.NoticedAll(func(name string) bool {
		key := []byte(name)
		line := a.loader.table.Line(key)
		return line >= 0 && fits(line, key)
	}))
	a.invalidateNils(fits)
	a.port.AdoptIndexes() // they say which keys are loaded again, and right after a start no sweep has adopted them
	var o *staleJob
	if a.engine.hasLog() {
		a.loader.staleJobs++
		o = &staleJob{shard: a, ended: func() {
			a.loader.staleJobs--
			ended()
		}}
	}
	choose := func(key []byte, deadline cache.Millis) (cache.Millis, bool) {
		line := a.loader.table.Line(key)
		if line < 0 || !fits(line, key) {
			return 0, false
		}
		if o == nil {
			n++
			a.engine.origins[line].outdated.Add(1)
			a.loader.maintenance[line].unindexed(key)
			return a.endOfStale(line, key, now, deadline), true
		}
		if a.leadsSoon(key) {
			n++
			o.add(key)
		}
		return 0, false
	}
	a.space.MakeStale(now, choose)
	for _, hash := range slices.Sorted(maps.Keys(a.loader.pending.loads)) {
		load := a.loader.pending.loads[hash]
		if k := a.engine.layout.Key(load.key); !a.space.Exists(0, &k, now) {
			choose(load.key, load.deadline)
		}
	}
	if o == nil {
		ended()
	} else {
		o.next(now)
	}
	return n
}

// staleJob makes stale copies by commands in the log, staleBatchKeys at a time.
type staleJob struct {
	shard *Shard
	names []byte // of the keys that are left, each behind its length
	left  int    // commands under way
	ended func()
}

func (o *staleJob) add(key []byte) {
	o.names = binary.LittleEndian.AppendUint32(o.names, uint32(len(key)))
	o.names = append(o.names, key...)
}

func (o *staleJob) next(now cache.Millis) {
	a := o.shard
	var all []*update
	for len(o.names) > 0 && len(all) < staleBatchKeys {
		n := 4 + binary.LittleEndian.Uint32(o.names)
		key := o.names[4:n:n]
		o.names = o.names[n:]
		k := a.engine.layout.Key(key)
		deadline, ok := a.space.Deadline(&k, now)
		if load, inFlight := a.loader.pending.loads[k.Hash]; inFlight {
			deadline = load.deadline
		} else if !ok {
			continue
		}
		line := a.loader.table.Line(key)
		end := a.endOfStale(line, key, now, deadline)
		all = append(all, &update{args: [][]byte{outdate, key, strconv.AppendInt(nil, end, 10)}, ended: func() {
			a.engine.origins[line].outdated.Add(1)
			if o.left--; o.left == 0 {
				o.next(a.engine.now())
			}
		}})
	}
	o.left = len(all)
	for _, e := range all {
		a.propose(e, now)
	}
	if len(all) == 0 {
		o.ended()
	}
}

var outdate = []byte(cache.Outdate.Name)

// endOfStale returns when the stale copy of a value is deleted. deadline is that of the value; 0: it has none.
func (a *Shard) endOfStale(line int, key []byte, now, deadline cache.Millis) cache.Millis {
	o := a.engine.origins[line].cfg
	end := now + o.Stale.Milliseconds()
	k := a.engine.layout.Key(key)
	if deadline > 0 && (o.KeepsLifetimes() || a.loader.isFirm(line, &k, deadline)) {
		end = min(end, deadline)
	}
	return end
}

// outdate makes stale copies of the items of a dump whose values may be outdated: with `write through`, all of them have to be
// those of the origin, and with follow, the server has missed the notices since the dump was saved. The other loaded values stay
// in use, and so do those that clients have written.
func (a *Shard) outdate(items *cache.Items) {
	if a.loader == nil {
		return
	}
	now := a.engine.now()
	for i := items.Cursor(); i.Next(); {
		line := a.loader.table.Line(i.Key)
		if i.DB != 0 || line < 0 {
			continue
		}
		k := a.engine.layout.Key(i.Key)
		switch l := a.engine.origins[line].cfg; {
		case l.Through || l.Follow && i.Loaded:
			a.space.Outdate(&k, now, a.endOfStale(line, i.Key, now, i.Deadline))
			a.loader.maintenance[line].restore(i.Key)
			a.engine.origins[line].outdated.Add(1)
		case i.Loaded:
			a.space.Loaded(&k, now)
		}
	}
}

// marksFirm reports whether firm deadlines are marked in the cache, so that replicas, snapshots and dumps have them.
func (n *Engine) marksFirm() bool { return n.level() >= level.OriginDeadlines }

// markFirm changes the type before a value for cache.Load if its deadline is firm.
func markFirm(value [][]byte, firm bool) {
	if firm {
		value[0] = append([]byte(cache.FirmPrefix), value[0]...)
	}
}

// isFirm reports whether the value of a key must not be used after its deadline.
func (l *loader) isFirm(line int, k *cache.Key, deadline cache.Millis) bool {
	return l.shard.space.IsFirm(k) || l.firm[line].Has(k.Hash, deadline)
}

// noteCached notes that the cache has a value from the origin of a line. firm means that it must not be used after its deadline,
// although the cache has no such mark for it.
func (l *loader) noteCached(line int, k *cache.Key, deadline cache.Millis, firm bool) {
	o := l.shard.engine.origins[line]
	o.noteCached(k.Bytes, deadline)
	l.maintenance[line].edited.Remove(string(k.Bytes))
	if firm && deadline != 0 && !o.cfg.KeepsLifetimes() {
		l.firm[line].Add(k.Hash, deadline, l.shard.engine.now())
	} else {
		l.firm[line].Remove(k.Hash)
	}
}

// keptUntil returns until when an expired value stays as a stale copy, because its origin is down. ok is false if it does not.
func (a *Shard) keptUntil(key []byte, deadline, now cache.Millis) (end cache.Millis, ok bool) {
	line := a.loader.table.Line(key)
	if line < 0 || deadline <= 0 {
		return 0, false
	}
	if end = a.engine.origins[line].staleUntil(); end <= now || a.engine.level() < markedLevel {
		return 0, false
	}
	k := a.engine.layout.Key(key)
	return end, a.space.IsLoaded(&k) && !a.loader.isFirm(line, &k, deadline)
}

// serveStale puts the stale copy of a key into use again, because its origin is down.
func (a *Shard) serveStale(e *update, now cache.Millis) {
	line, k := a.engine.origins[e.load.Line], a.space.Layout().Key(e.load.Key.Name)
	payload, end, ok := a.space.StaleCopy(&k, now)
	if !ok { // the value may have expired since the last sweep
		var deadline cache.Millis
		if payload, deadline, ok = a.space.Hidden(&k, now); ok {
			end, ok = a.keptUntil(k.Bytes, deadline, now)
		}
	}
	slow := errors.Is(e.err, freshness.ErrTimeout) || a.Elapsed()-e.asked >= line.cfg.Timeout
	if !ok || !line.mayServeStale(end, slow) {
		return
	}
	if deadline, ok := a.loader.table.Extend(&e.load, now, time.Duration(end-now)*time.Millisecond); ok {
		e.deadline = deadline
		e.args = loadCommand(k.Bytes, e.deadline, []byte("dump"), payload)
		markFirm(e.args[3:], a.space.IsFirm(&k))
		line.stale.Add(1)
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
