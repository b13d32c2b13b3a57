package cache

import (
	"cmp"
	"math"
	"sync"
	"sync/atomic"

	"duva/cache/internal/lhd"
)

// sharedModel is the one lhd.Model of a keyspace. With a model for each owner, a node with many cores would learn
// slowly, and could not compare the keys of different owners.
//
// No command ever waits for another owner here. Each collects its counts, and adds them when it finds the lock free.
// They read the results from atomic fields.
type sharedModel struct {
	now        atomic.Uint32 // an lhd.Tick
	tickMillis atomicFloat   // the recent duration of a tick; at least 1
	keys       atomic.Int64  // of all owners
	bytes      atomic.Int64  // of these keys
	waits      [lhd.Cells]atomicFloat
	protection [lhd.Grades]atomic.Uint32 // see lhd.Turnover.Protection
	stores     []*lhdStore               // complete before any of them searches

	mu       sync.Mutex
	model    lhd.Model
	turnover lhd.Turnover
	computed lhd.Waits

	began   [lhd.TurnTicks]Millis // the last ticks, in a ring
	known   lhd.Tick              // the entries of began that are set
	timed   lhd.Tick              // the last of these ticks
	timedAt Millis                // the last call of measureTicks; 0: there was none

	times tickTimes // for the idle times in dumps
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

// add adds the counts of one owner. It returns false if another one is doing so.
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
	if stepped || m.model.Now() != m.tick() { // a needless store would take the cache line from all other cores
		m.publishTime()
	}
	return true
}

// forgetTurnover is for ages that come from a file. Keys now leave by their age, until a quarter of the memory has been
// written.
func (m *sharedModel) forgetTurnover() { m.adoptTurnover(nil) }

// adoptTurnover is for ages that come from another replica. The replay of a log has no hits, so the own turnover has
// counted fewer ticks, and young keys would seem to have outlived their protection.
func (m *sharedModel) adoptTurnover(stepAges []uint16) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.turnover.Adopt(stepAges, m.bytes.Load(), m.model.Now())
	m.publishTime()
}

// stepAges returns the argument for adoptTurnover at another replica.
func (m *sharedModel) stepAges() []uint16 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.turnover.StepAges(m.model.Now())
}

// publishLoaded shows loaded keys to the model, which must not take them for writes.
func (s *Space) publishLoaded() {
	for _, st := range s.stores {
		if st.lhd != nil {
			st.lhd.publishSize()
			st.lhd.shared.forgetTurnover()
		}
	}
}

// publishTime stores the tick last, so that no key seems to have outlived its protection in between.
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

// measureTicks renews tickMillis as the mean of the last turn, which is about the life of a key. So a pause adds to the
// idle times of the keys as it does under LRU, and is forgotten when they have left.
func (m *sharedModel) measureTicks(now Millis) {
	if !m.mu.TryLock() {
		return
	}
	defer m.mu.Unlock()
	tick := m.model.Now()
	m.times.endBefore(tick, now)
	if m.timedAt == 0 {
		m.timed, m.timedAt = tick-1, now
	}
	ticks, elapsed := int64(tick-m.timed), max(0, now-m.timedAt)
	for back := range min(ticks, lhd.TurnTicks) {
		m.began[(tick-lhd.Tick(back))%lhd.TurnTicks] = now - elapsed*back/ticks
	}
	m.timed, m.timedAt, m.known = tick, now, lhd.Tick(min(int64(m.known)+ticks, lhd.TurnTicks))
	m.tickMillis.store(max(1, float32(now-m.began[(tick+1-m.known)%lhd.TurnTicks])/float32(m.known)))
}
