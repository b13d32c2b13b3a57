package cache

import (
	"sync"
	"sync/atomic"

	"duva/cache/prefix"
)

// This file samples keys, reads and removals by key prefix, under any eviction policy. MEMORY PREFIXES shows the
// result, and LHD uses it to protect small prefixes. A read that is not sampled costs one decrement.

const (
	// Together, a keyspace's owners (shard actors) look at the sizes of about scannedKeys keys, and copy the names of
	// about sampledNames.
	scannedKeys  = 16384
	sampledNames = 2048

	// An owner flushes its events to the census once it has countedEvents. If the census stays locked, events beyond
	// maxEvents are dropped.
	countedEvents = 128
	maxEvents     = 4 * countedEvents
	// pacedEvents sets how quickly sampling thins out under load. The gap between sampled events grows by one after
	// about this many samples, counting all owners. See prefix.Pace.Take.
	pacedEvents = 4096

	// The keys are resampled every samplePeriod if 1/64 of them have changed, and every sampleAge in any case.
	// A single change is enough after WantPrefixes, or if their memory has grown by a quarter.
	samplePeriod Millis = 1000
	sampleAge    Millis = 10_000
	// A burst of changes can trigger extra samples within a period. Each one doubles the number of changes that the
	// next requires, from minChanges up to maxChanges. In addition, 1/8 of the keys must have changed, or their memory
	// must have grown by a quarter.
	minChanges, maxChanges = 64, 1 << 20
)

// sharedCensus is the single prefix.Census for a keyspace. Commands on keys never wait for its lock.
type sharedCensus struct {
	small  atomic.Pointer[prefix.Smallness]
	wanted atomic.Uint32 // number of calls to WantPrefixes

	mu     sync.Mutex
	census *prefix.Census
	keys   int // total over all owners, as of their last samples
}

// prefixSampler supplies one store's samples to the census.
type prefixSampler struct {
	st     *store
	shared *sharedCensus
	owner  int
	events prefix.Sample[prefix.Counts] // not yet flushed to the census
	pace   int                          // this store's share of pacedEvents

	// As of the last sample of the keys.
	keys      int
	bytes     int
	indexed   int    // memory of the search indexes
	changes   uint64 // see prefixSampler.changed
	sampledAt Millis

	changesNeeded uint64 // changes required before resampling again within this period
	period        int64
	wanted        uint32 // the last value of shared.wanted that was served
}

// startCensus starts sampling if it has not started yet. s must be the view of the whole keyspace, not that of one
// shard actor.
func (s *Space) startCensus() {
	if s.stores[0].prefixes != nil {
		return
	}
	shared := &sharedCensus{census: prefix.NewCensus(len(s.stores))}
	shared.small.Store(shared.census.Smallness(0))
	for owner, st := range s.stores {
		st.prefixes = &prefixSampler{st: st, shared: shared, owner: owner, changesNeeded: minChanges,
			pace: max(pacedEvents/max(2, len(s.stores)), countedEvents)}
	}
}

// countRead counts a read against its key's prefix.
func (st *store) countRead(k *Key, hit bool) {
	if st.readPace.Due() {
		st.sampleRead(k, hit)
	}
}

func (st *store) sampleRead(k *Key, hit bool) {
	p := st.prefixes
	if p == nil {
		st.readPace.Take(1)
		return
	}
	switch n := st.readPace.Take(p.pace); {
	case k.awaited: // the read was counted as a miss before it waited for the origin
	case hit:
		p.note(k, prefix.Counts{Hits: n})
	default:
		p.note(k, prefix.Counts{Misses: n})
	}
}

// countMissUnder counts a miss for an unknown key that would start with the given prefix.
func (p *prefixSampler) countMissUnder(start string) {
	if p.st.readPace.Due() {
		p.shared.mu.Lock()
		name := p.shared.census.Largest(start)
		p.shared.mu.Unlock()
		p.st.sampleRead(&Key{Bytes: []byte(name)}, false)
	}
}

// countRemoval counts an item against its prefix, just before it is evicted or expires.
func (st *store) countRemoval(k *Key, it item, now Millis, evicted bool) {
	p := st.prefixes
	if p == nil || !st.removalPace.Due() {
		return
	}
	n := st.removalPace.Take(p.pace)
	if evicted {
		p.note(k, prefix.Counts{Evictions: n, IdleSeconds: float64(n*st.unusedFor(it.s, now)) / 1000})
	} else {
		p.note(k, prefix.Counts{Expiries: n})
	}
}

// unusedFor estimates an item's idle time, under any eviction policy.
func (st *store) unusedFor(s *place, now Millis) Millis {
	switch l := st.lhd; {
	case st.lfu:
		return Millis(s.unusedMinutes(now)) * 60_000
	case l != nil:
		if state, tagged := l.state(s); tagged {
			return Millis(float32(state.Age(l.shared.tick())) * l.shared.tickMillis.load())
		}
		return l.untaggedIdle(s, now)
	}
	return max(0, now-st.lastUse(s, now))
}

func (p *prefixSampler) note(k *Key, counts prefix.Counts) {
	if p.events.Len() < maxEvents {
		p.events.Add(k.Bytes, counts)
	}
	if p.events.Len() < countedEvents || !p.shared.mu.TryLock() {
		return
	}
	defer p.shared.mu.Unlock()
	if p.changed() > max(uint64(p.keys/8), p.changesNeeded) || p.outgrown() && p.changed() > p.changesNeeded {
		p.changesNeeded = min(2*p.changesNeeded, maxChanges)
		p.renew()
	}
	p.passEvents()
}

// changed returns the number of writes and misses since the keys were last sampled. Either can introduce new key names.
func (p *prefixSampler) changed() uint64 { return p.st.changes + p.st.misses - p.changes }

// outgrown reports whether memory has grown by over 25% since the last sample, which a few large keys can cause.
func (p *prefixSampler) outgrown() bool { return p.st.itemBytes() > p.bytes+p.bytes/4 }

// passEvents flushes the events to the census. The caller must hold the lock.
func (p *prefixSampler) passEvents() {
	p.shared.census.Count(&p.events)
	p.events.Reset()
}

// renew gives the census a new sample of the keys. The caller must hold the lock.
func (p *prefixSampler) renew() {
	st, shared, keys := p.st, p.shared, 0
	for _, d := range st.dicts {
		if d.shard != nil {
			keys += d.keys
		}
	}
	shared.keys += keys - p.keys
	p.bytes, p.indexed = st.itemBytes(), st.indexBytes()
	p.keys, p.changes, p.sampledAt = keys, p.changes+p.changed(), st.sweepNow
	shared.census.Renew(p.owner, p.sampleKeys, &p.events, max(1, sampledNames/4/st.layout.Owners))
	shared.small.Store(shared.census.Smallness(st.eviction.Limit))
}

// sampleKeys adds the store's share of the sampled names. Half of them are weighted by size, because a few large keys
// may use most of the memory.
func (p *prefixSampler) sampleKeys(sample *prefix.Sample[prefix.Size]) {
	st := p.st
	// shared.keys is too low until the other owners have reported, so also estimate the total from this owner's keys.
	all := max(p.shared.keys, p.keys*st.layout.Owners/4)
	stride, scanned := uint32(1+all/scannedKeys), 0
	p.eachPage(stride, func(pn uint32) { scanned += int(st.head(pn).count) })
	if scanned == 0 {
		return
	}
	scale, meanBytes := float64(p.keys)/float64(scanned), float64(st.itemBytes()/p.keys+placeBytes)
	usual, due := scale*sampledNames/2/float64(all), 0.5
	p.eachPage(stride, func(pn uint32) {
		for i, s := range st.pages.at(pn).each {
			chance := min(1, usual*(1+float64(st.roughSize(pn, i, s))/meanBytes))
			due += chance
			if due >= 1 {
				due--
				it := st.owner(pn).item(pn, i)
				sample.Add(it.key(), it.sizeTimes(scale/chance))
			}
		}
	})
}

// eachPage picks a random starting point in every run of stride pages, and visits the first page that is in use from
// there to the end of the run. It uses the same starting points until the next renew.
func (p *prefixSampler) eachPage(stride uint32, visit func(pn uint32)) {
	st, r := p.st, draws(p.changes)
	for first := uint32(0); first < st.pageEnd; first += stride {
		for pn := first + uint32(r.below(uint64(stride))); pn < min(first+stride, st.pageEnd); pn++ {
			if st.pages.inUse(pn) && st.owner(pn).shard != nil {
				visit(pn)
				break
			}
		}
	}
}

// sizeTimes returns the total size of the given number of keys like this one, including their share of the search
// indexes.
func (it item) sizeTimes(keys float64) prefix.Size {
	size := prefix.Size{Keys: keys, Bytes: keys * float64(it.roughMemory()+it.indexShare())}
	size.SavedBytes = keys * float64(it.savedBytes())
	if !it.d.st.eviction.Volatile || it.s.meta&metaDeadline != 0 {
		size.EvictableBytes = size.Bytes
	}
	return size
}

// SamplePrefixes refreshes one owner's contribution to Prefixes, if a refresh is due. The owner calls it about once a
// second. SetEviction must have been called before this method or any of the following ones.
func (s *Space) SamplePrefixes() {
	st := s.stores[0]
	p, now := st.prefixes, st.sweepNow
	wanted := p.shared.wanted.Load()
	asked := wanted != p.wanted
	if !asked && now/samplePeriod == p.period {
		return
	}
	p.shared.mu.Lock()
	defer p.shared.mu.Unlock()
	n := p.changed()
	differs := n > 0 || st.indexBytes() != p.indexed
	if n > uint64(p.keys/64) || differs && (asked || p.outgrown()) || now-p.sampledAt >= sampleAge {
		p.renew()
	}
	p.passEvents()
	p.wanted, p.period, p.changesNeeded = wanted, now/samplePeriod, max(p.changesNeeded/2, minChanges)
	st.readPace.Relax()
	st.removalPace.Relax()
}

// WantPrefixes makes a refresh due on each owner's next call to SamplePrefixes. Any goroutine may call it.
func (s *Space) WantPrefixes() { s.stores[0].prefixes.shared.wanted.Add(1) }

// PrefixRow holds estimated statistics for the keys with one prefix. The empty prefix represents all remaining keys.
type PrefixRow = prefix.Row

// Prefixes returns the prefixes that many keys share, largest first by bytes. Any goroutine may call it.
func (s *Space) Prefixes() []PrefixRow {
	shared := s.stores[0].prefixes.shared
	shared.mu.Lock()
	defer shared.mu.Unlock()
	return shared.census.Rows()
}

// PrefixesFor is like Prefixes, for a user who may see only some prefixes. The rest are counted under the empty prefix.
func (s *Space) PrefixesFor(visible func(prefix string) bool) []PrefixRow {
	shared := s.stores[0].prefixes.shared
	shared.mu.Lock()
	defer shared.mu.Unlock()
	return shared.census.RowsFor(visible)
}

// ResetPrefixCounts zeroes the counters that Prefixes reports. The caller must hold all shard actors.
func (s *Space) ResetPrefixCounts() {
	for _, st := range s.stores {
		st.prefixes.events.Reset()
		st.readPace, st.removalPace = prefix.Pace{}, prefix.Pace{}
	}
	shared := s.stores[0].prefixes.shared
	shared.mu.Lock()
	defer shared.mu.Unlock()
	shared.census.ResetCounts()
}
