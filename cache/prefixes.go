package cache

import (
	"sync"
	"sync/atomic"

	"duva/cache/internal/prefix"
)

// This file samples keys, reads and removals by prefix, under any policy. MEMORY PREFIXES shows the result, and LHD
// spares the small prefixes. A read outside the sample costs one decrement.

const (
	// The owners of a keyspace together look at the sizes of about scannedKeys, and copy about sampledNames of them.
	scannedKeys  = 16384
	sampledNames = 2048

	// An owner passes on its events when it has countedEvents. If the census stays locked, it drops those beyond
	// mostEvents.
	countedEvents = 128
	mostEvents    = 4 * countedEvents
	// pacedEvents is the argument of prefix.Pace.Take, for all owners together.
	pacedEvents = 4096

	// A sample of the keys is renewed in each samplePeriod if a 64th of them has changed, and else after sampleAge.
	samplePeriod Millis = 1000
	sampleAge    Millis = 10_000
	// Within a period, an eighth must have changed, and at least a number that doubles each time between these two.
	leastChanges, mostChanges = 64, 1 << 20
)

// sharedCensus is the one prefix.Census of a keyspace. No command on keys waits for its lock.
type sharedCensus struct {
	small  atomic.Pointer[prefix.Smallness]
	wanted atomic.Uint32 // counts the calls of WantPrefixes

	mu     sync.Mutex
	census *prefix.Census
	keys   int // of all owners, at their last samples
}

// prefixSampler supplies the samples of one store.
type prefixSampler struct {
	st     *store
	shared *sharedCensus
	owner  int
	events prefix.Sample[prefix.Counts] // that the census does not have yet
	pace   int                          // its part of pacedEvents

	// As of the last sample of the keys.
	keys      int
	bytes     int
	changes   uint64 // see prefixSampler.changed
	sampledAt Millis

	patience uint64 // the changes before the next sample within this period
	period   int64
	wanted   uint32 // the last request that it has served
}

// startCensus begins to sample, unless that has happened. The Space must have all owners.
func (s *Space) startCensus() {
	if s.stores[0].prefixes != nil {
		return
	}
	shared := &sharedCensus{census: prefix.NewCensus(len(s.stores))}
	shared.small.Store(shared.census.Smallness(0))
	for owner, st := range s.stores {
		st.prefixes = &prefixSampler{st: st, shared: shared, owner: owner, patience: leastChanges,
			pace: max(pacedEvents/max(2, len(s.stores)), countedEvents)}
	}
}

// countRead counts a read for the prefix of its key.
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
	case k.awaited: // the read has counted as a miss before it waited for the origin
	case hit:
		p.note(k, prefix.Counts{Hits: n})
	default:
		p.note(k, prefix.Counts{Misses: n})
	}
}

// countRemoval counts an item for its prefix, before it is evicted or expires.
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

// unusedFor estimates the time since the last use of an item, under any policy.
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
	if p.events.Len() < mostEvents {
		p.events.Add(k.Bytes, counts)
	}
	if p.events.Len() < countedEvents || !p.shared.mu.TryLock() {
		return
	}
	defer p.shared.mu.Unlock()
	if p.changed() > max(uint64(p.keys/8), p.patience) || p.outgrown() && p.changed() > p.patience {
		p.patience = min(2*p.patience, mostChanges)
		p.renew()
	}
	p.passEvents()
}

// changed returns the writes and misses since the last sample of the keys. Both may bring new names.
func (p *prefixSampler) changed() uint64 { return p.st.changes + p.st.misses - p.changes }

// outgrown reports whether the memory has grown much since that sample, for which a few large keys suffice.
func (p *prefixSampler) outgrown() bool { return p.st.itemBytes() > p.bytes+p.bytes/4 }

// passEvents adds the events to the census. The caller holds the lock.
func (p *prefixSampler) passEvents() {
	p.shared.census.Count(&p.events)
	p.events.Reset()
}

// renew gives the census a new sample of the keys. The caller holds the lock.
func (p *prefixSampler) renew() {
	st, shared, keys := p.st, p.shared, 0
	for _, d := range st.dicts {
		if d.shard != nil {
			keys += d.keys
		}
	}
	shared.keys += keys - p.keys
	p.bytes = st.itemBytes()
	p.keys, p.changes, p.sampledAt = keys, p.changes+p.changed(), st.sweepNow
	shared.census.Renew(p.owner, p.sampleKeys, &p.events, max(1, sampledNames/4/st.layout.Owners))
	shared.small.Store(shared.census.Smallness(st.eviction.Limit))
}

// sampleKeys adds the store's share of the sampled names. It draws half of them by size, because a few large keys may
// take most of the memory.
func (p *prefixSampler) sampleKeys(sample *prefix.Sample[prefix.Size]) {
	st := p.st
	// Until the other owners have reported, this one may seem to have all keys.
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

// eachPage visits a random one of each so many pages, if it has keys. They stay the same until the next renew.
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

// sizeTimes returns the size of so many items like this one.
func (it item) sizeTimes(keys float64) prefix.Size {
	size := prefix.Size{Keys: keys, Bytes: keys * float64(it.roughMemory())}
	size.SavedBytes = keys * float64(it.savedBytes())
	if !it.d.st.eviction.Volatile || it.s.meta&metaDeadline != 0 {
		size.EvictableBytes = size.Bytes
	}
	return size
}

// SamplePrefixes renews the part of one owner in the result of Prefixes, if that is due. The owner calls it about once
// a second. This method and the following ones need an earlier call of SetEviction.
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
	if n := p.changed(); n > uint64(p.keys/64) || n > 0 && (asked || p.outgrown()) || now-p.sampledAt >= sampleAge {
		p.renew()
	}
	p.passEvents()
	p.wanted, p.period, p.patience = wanted, now/samplePeriod, max(p.patience/2, leastChanges)
	st.readPace.Relax()
	st.removalPace.Relax()
}

// WantPrefixes makes the next SamplePrefixes of each owner due. Any goroutine may call it.
func (s *Space) WantPrefixes() { s.stores[0].prefixes.shared.wanted.Add(1) }

// PrefixRow has the estimated figures of the keys with one prefix. The empty prefix stands for all other keys.
type PrefixRow = prefix.Row

// Prefixes returns the prefixes that many keys share, with the most bytes first. Any goroutine may call it.
func (s *Space) Prefixes() []PrefixRow {
	shared := s.stores[0].prefixes.shared
	shared.mu.Lock()
	defer shared.mu.Unlock()
	return shared.census.Rows()
}

// PrefixesFor is Prefixes for a reader who may see only some prefixes. The others count for the empty prefix.
func (s *Space) PrefixesFor(visible func(prefix string) bool) []PrefixRow {
	shared := s.stores[0].prefixes.shared
	shared.mu.Lock()
	defer shared.mu.Unlock()
	return shared.census.RowsFor(visible)
}

// ResetPrefixCounts sets the counts of Prefixes to zero. The caller must hold the tokens of all shard actors.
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
