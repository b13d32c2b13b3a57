package cache

import (
	"cmp"
	"math"
	"sync"
	"sync/atomic"

	"duva/cache/evict/lhd"
)

// sharedModel is the single lhd.Model for a keyspace. With one model per owner (shard actor), a node with many cores
// would learn slowly, and could not compare keys across owners.
//
// Commands never wait for another owner here. Each owner buffers its counts, adds them when it finds the lock free, and
// reads the results from atomic fields.
type sharedModel struct {
	now        atomic.Uint32 // an lhd.Tick
	tickMillis atomicFloat   // recent duration of a tick; at least 1
	keys       atomic.Int64  // total over all owners
	bytes      atomic.Int64  // memory used by those keys
	waits      [lhd.Cells]atomicFloat
	protection [lhd.Grades]atomic.Uint32 // see lhd.Turnover.Protection
	stores     []*lhdStore               // fully populated before any store searches

	mu       sync.Mutex
	model    lhd.Model
	turnover lhd.Turnover
	computed lhd.Waits

	tickStarts [lhd.TurnTicks]Millis // ring buffer of the start times of recent ticks
	knownTicks lhd.Tick              // number of valid entries in tickStarts
	latestTick lhd.Tick              // the latest tick in tickStarts
	timedAt    Millis                // time of the last measureTicks call, or 0

	times tickTimes // converts ages to idle times for RDB files
}

type atomicFloat struct{ bits atomic.Uint32 }

func (f *atomicFloat) load() float32   { return math.Float32frombits(f.bits.Load()) }
func (f *atomicFloat) store(v float32) { f.bits.Store(math.Float32bits(v)) }

func newSharedModel() *sharedModel {
	m := new(sharedModel)
	m.tickMillis.store(1)
	m.update()
	m.publishTime()
	return m
}

func (m *sharedModel) tick() lhd.Tick { return lhd.Tick(m.now.Load()) }

// meanBytes returns the mean size of a key.
func (m *sharedModel) meanBytes() float32 {
	return float32(max(1, m.bytes.Load())) / float32(max(1, m.keys.Load()))
}

// add adds one owner's counts to the model. It returns false if another owner holds the lock.
func (m *sharedModel) add(progress int, hits, seen []lhd.Cell, evictedBytes, limit int64) (added bool) {
	if !m.mu.TryLock() {
		return false
	}
	defer m.mu.Unlock()
	m.model.Hit(hits)
	m.model.Saw(seen)
	used := m.bytes.Load()
	stepped := m.turnover.Count(evictedBytes, used, cmp.Or(limit, used), m.model.Now())
	progress += m.turnover.HitProgress(len(hits), m.model.Now()) - len(hits)*lhd.HitProgress
	if m.model.Advance(progress, int(m.keys.Load())) {
		m.update()
	}
	if stepped || m.model.Now() != m.tick() { // a needless store would invalidate the cache line on all other cores
		m.publishTime()
	}
	return true
}

// forgetTurnover resets the lhd.Turnover, which tracks how quickly the memory is being rewritten. It is called when the
// keys' ages come from a file or from log replay. Keys are then evicted by age until a quarter of the memory has been
// written.
func (m *sharedModel) forgetTurnover() { m.adoptTurnover(nil) }

// adoptTurnover takes over another replica's turnover, for keys whose ages came from that replica. Replaying a log
// produces no hits, so this node's own turnover has counted fewer ticks, and young keys would appear to have outlived
// their protection.
func (m *sharedModel) adoptTurnover(stepAges []uint16) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.turnover.Adopt(stepAges, m.bytes.Load(), m.model.Now())
	m.publishTime()
}

// stepAges returns the turnover's state, for another replica to pass to adoptTurnover.
func (m *sharedModel) stepAges() []uint16 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.turnover.StepAges(m.model.Now())
}

// publishLoaded tells the model about loaded keys, so that it doesn't mistake them for writes.
func (s *Space) publishLoaded() {
	for _, st := range s.stores {
		if st.lhd != nil {
			st.lhd.publishSize()
			st.lhd.shared.forgetTurnover()
		}
	}
}

// publishTime publishes the protection ages and the current tick. It stores the tick last, so that no key briefly
// appears to have outlived its protection.
func (m *sharedModel) publishTime() {
	for grade := range m.protection {
		m.protection[grade].Store(m.turnover.Protection(grade, m.model.Now()))
	}
	m.now.Store(uint32(m.model.Now()))
}

func (m *sharedModel) update() {
	m.model.Update(&m.computed)
	m.model.PreferRegular(&m.computed, m.turnover.Protection(lhd.RegularGrade, m.model.Now()))
	for c, wait := range m.computed {
		m.waits[c].store(wait)
	}
}

// measureTicks updates tickMillis to the mean over the last lhd.TurnTicks ticks, which is roughly a key's lifetime. A
// pause in traffic therefore adds to the keys' idle times, as it does under LRU, and is forgotten once those keys are
// gone.
func (m *sharedModel) measureTicks(now Millis) {
	if !m.mu.TryLock() {
		return
	}
	defer m.mu.Unlock()
	tick := m.model.Now()
	m.times.endBefore(tick, now)
	if m.timedAt == 0 {
		m.latestTick, m.timedAt = tick-1, now
	}
	ticks, elapsed := int64(tick-m.latestTick), max(0, now-m.timedAt)
	for back := range min(ticks, lhd.TurnTicks) {
		m.tickStarts[(tick-lhd.Tick(back))%lhd.TurnTicks] = now - elapsed*back/ticks
	}
	m.latestTick, m.timedAt, m.knownTicks = tick, now, lhd.Tick(min(int64(m.knownTicks)+ticks, lhd.TurnTicks))
	m.tickMillis.store(max(1, float32(now-m.tickStarts[(tick+1-m.knownTicks)%lhd.TurnTicks])/float32(m.knownTicks)))
}
