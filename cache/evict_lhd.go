package cache

import (
	"math"
	"math/bits"
	"sync/atomic"
	"unsafe"

	"duva/cache/internal/lhd"
	"duva/cache/internal/prefix"
)

// lhdStore connects the items of one store with the policy LeastHitDensity, which package lhd explains.
//
// The clock bits of an item have a tag and its lhd.State:
//
//	| tag 2 | state 22 |
//
// The tag differs from the upper bits that the policy before has written lately. So a change of the policy need not
// visit any item: those without the tag are still rated by their last use, until they are used again.
type lhdStore struct {
	st      *store
	shared  *sharedModel
	history lhd.History
	evicted bool // the store has evicted a key so a history is worth its memory

	// historyUncharged is the part of the history's memory that doesn't count toward maxmemory yet. The history grows
	// in one step, by more than writes may exceed the limit, so charging for it at once would stall them all. Instead,
	// each new key pays off half of its own size.
	historyUncharged int

	tag      uint32 // in its place among the clock bits; see chooseTag
	afterLFU bool   // items without the tag have a counter, and no time

	// Counts that the shared model does not have yet. If it stays locked, further cells are dropped.
	progress     int
	evictedBytes int64
	hits, seen   []lhd.Cell
	reportAt     int // the progress at which the store adds them
	reportUsesAt int // replaces reportAt for keys that exist

	keys, bytes             int // its part of these sums in the shared model
	meanBytes, tickProgress int // by these sums, as of the last tick

	// A sweep visits all items and the history once in lhd.SweepTicks. The debts count in 1/lhd.SweepTicks of a group
	// or of a slot.
	swept                  lhd.Tick // up to which the debts are known
	groupDebt, historyDebt int
	nextGroup              uint32 // over all pages

	recentCost float32 // see expectsBetter

	careful, resting int         // the searches that are left of carefulSearches and of restedSearches
	proposed         []candidate // see propose

	oldest candidates    // of the present search, with their ages as scores: see replaceCollections
	oldAge atomic.Uint32 // the lowest of these ages in the last search
}

const (
	tagMask = 3 << lhd.StateBits

	// reportedCells limits the hits, and the cells of a sweep, that a store collects for one turn at the lock.
	reportedCells = 512
	// sweptReports limits the work of one periodic sweep. It only has any if other stores have all the traffic.
	sweptReports = 32

	// A cache is far from full while its keys take less than this part of the memory.
	emptyPart = 16

	// untaggedGap is the idle time, in ticks, that is assumed when an item without the tag is hit.
	untaggedGap = 32
)

// setLHD begins or ends the policy. shared is the model of all stores, or nil.
func (st *store) setLHD(shared *sharedModel) {
	switch l := st.lhd; {
	case l == nil && shared != nil:
		st.lhd = &lhdStore{st: st, shared: shared, tag: st.chooseTag(), afterLFU: st.lfu, reportAt: 1,
			hits: make([]lhd.Cell, 0, reportedCells), seen: make([]lhd.Cell, 0, reportedCells)}
		st.formerLHD = formerLHD{}
		st.lhd.publishSize()
		shared.stores = append(shared.stores, st.lhd)
	case l != nil && shared == nil:
		st.lhd, st.unaged = nil, st.pageEnd
		st.formerLHD = formerLHD{l.tag, l.shared.tick(), st.sweepNow, l.shared.tickMillis.load()}
	}
}

// chooseTag returns the next quarter of all clock bits after the one that the present policy uses. That policy has not
// used it for at least 22 days. It skips the first quarter, which has the fine stamps.
func (st *store) chooseTag() uint32 {
	var s place
	s.setClock(coarseStamp(st.sweepNow))
	if st.lfu {
		s.born(st.sweepNow)
	}
	return max((s.meta>>metaClock+1<<lhd.StateBits)&tagMask, 1<<lhd.StateBits)
}

// formerLHD turns the states that the policy has left behind into times, until store.age has converted them.
type formerLHD struct {
	tag        uint32 // 0: no item has a state
	tick       lhd.Tick
	endedAt    Millis
	tickMillis float32
}

func (f *formerLHD) has(clock uint32) bool { return f.tag != 0 && clock&tagMask == f.tag }

func (f *formerLHD) lastUse(clock uint32) Millis {
	return f.endedAt - Millis(float32(lhd.State(clock).Age(f.tick))*f.tickMillis)
}

// state returns the state of an item, unless it has not been used under this policy.
func (l *lhdStore) state(s *place) (_ lhd.State, tagged bool) {
	state := s.meta>>metaClock ^ l.tag
	return lhd.State(state), state&tagMask == 0
}

func (l *lhdStore) setState(s *place, state lhd.State) { s.setClock(l.tag | uint32(state)) }

// historyKey returns the hash by which the history knows a key.
func historyKey(db int, k *Key) uint64 { return k.Hash + uint64(db)*0x9E3779B97F4A7C15 }

// hit records that a command has needed the value of an item.
func (l *lhdStore) hit(s *place) {
	now := l.shared.tick()
	state, tagged := l.state(s)
	if !tagged {
		l.setState(s, lhd.New(now-untaggedGap).Hit(now))
		l.advance(lhd.HitProgress)
		return
	}
	if state.Age(now) == 0 && state.Reread() { // a further hit changes nothing
		return
	}
	l.setState(s, state.Hit(now))
	l.countHit(state, now)
}

// countHit counts a hit of a key that had this state.
func (l *lhdStore) countHit(state lhd.State, now lhd.Tick) {
	if state.Age(now) == 0 {
		return
	}
	if len(l.hits) < cap(l.hits) {
		l.hits = append(l.hits, state.Cell(now))
	}
	l.advance(lhd.HitProgress)
}

// missed records a read of a key that the store lacks, and reports whether the policy had evicted it.
func (l *lhdStore) missed(db int, k *Key) (evicted bool) {
	now := l.shared.tick()
	state, evicted := l.history.Missed(historyKey(db, k), now)
	if evicted {
		l.countHit(state, now)
	}
	return evicted
}

// missedHere is missed for a call at this replica, which also tells the others.
func (l *lhdStore) missedHere(c *Call, k *Key) {
	if c.Marks&NoTouch == 0 && !k.awaited && l.missed(c.DB, k) {
		l.st.reads.add(c.DB, k.Bytes, missedRead)
	}
}

// heard records a read of another replica. s is the item that this one has now, or nil.
func (l *lhdStore) heard(r *heardRead, s *place) {
	switch {
	case s == nil:
		l.missed(r.db, &r.Key)
	case r.counter == missedRead: // the client has stored the key after its miss
		l.hitBeforeWrite(r, s)
	default:
		// A client that reads a session writes it back at once, and the log is faster than the list of reads.
		state, tagged := l.state(s)
		if !tagged || !state.JustWritten(l.shared.tick()) || !l.hitBeforeWrite(r, s) {
			l.hit(s)
			return
		}
		read, _ := l.state(s)
		switch written := read.Written(l.shared.tick()); {
		case written.Rewritten():
			l.setState(s, written)
		case written.Unread():
			l.setState(s, state) // it has the kind
		}
	}
}

// hitBeforeWrite counts a read in the state that the item had before its last write, if the history has that state.
func (l *lhdStore) hitBeforeWrite(r *heardRead, s *place) (counted bool) {
	state, ok := l.history.MissedBefore(historyKey(r.db, &r.Key))
	if ok {
		now := l.shared.tick()
		l.setState(s, state.Hit(now))
		l.countHit(state, now)
	}
	return ok
}

// created gives a new item its state. bytes is the length of its value.
func (l *lhdStore) created(db int, k *Key, s *place, bytes int) {
	l.setWritten(k.Bytes, s, l.history.Returned(historyKey(db, k), l.shared.tick()), bytes)
	size := recordHeader + len(k.Bytes) + bytes
	l.historyUncharged = max(0, l.historyUncharged-size/2)
	l.progress += lhd.InsertProgress(size, l.meanBytes, l.tickProgress)
	if l.progress >= l.reportAt {
		l.report()
	}
}

// Each group of prefixes has kinds of its own.
var _ [lhd.Groups]struct{} = [prefix.Groups]struct{}{}

// setWritten sets the state of an item whose new value has so many bytes.
func (l *lhdStore) setWritten(key []byte, s *place, state lhd.State, bytes int) {
	if state.Unread() {
		state = state.As(lhd.KindOf(l.st.prefixes.shared.small.Load().Group(key), bytes))
	}
	l.setState(s, state)
}

// overwritten records that a command has replaced the value of an item. bytes is the length of the new one.
func (l *lhdStore) overwritten(db int, k *Key, s *place, bytes int) {
	now := l.shared.tick()
	state, tagged := l.state(s)
	if !tagged {
		state = lhd.New(now - 1)
	}
	l.setWritten(k.Bytes, s, state.Written(now), bytes)
	if state.Age(now) == 0 {
		return
	}
	if l.st.reads.bytes != nil { // another replica may still report a read of the old value
		l.history.Deleted(historyKey(db, k), state)
	}
	l.advance(lhd.HitProgress)
}

// leaves passes the state of an item to the history, before the item is deleted or evicted.
func (l *lhdStore) leaves(k *Key, it item, evicted bool) {
	if evicted {
		l.evicted = true
		l.evictedBytes += int64(l.st.roughSize(it.pn, it.i, it.s))
		if l.evictedBytes*int64(l.st.layout.Owners) >= lhd.StepBytes(l.st.eviction.Limit) {
			l.publishSize() // the turnover must see whether other keys have taken the room
			l.report()
		}
	}
	switch state, tagged := l.state(it.s); {
	case !tagged:
	case evicted:
		l.history.Evicted(historyKey(it.d.db, k), state)
	default:
		l.history.Deleted(historyKey(it.d.db, k), state)
	}
}

// reread reports whether an item was read at least twice since it was written.
func (l *lhdStore) reread(s *place) bool {
	state, tagged := l.state(s)
	return tagged && state.Reread()
}

func (l *lhdStore) advance(progress int) {
	l.progress += progress
	if l.progress >= l.reportUsesAt {
		l.report()
	}
}

// report continues the sweep, and adds the store's counts to the shared model.
func (l *lhdStore) report() {
	now := l.shared.tick()
	if now != l.swept {
		l.beginTick(now)
	}
	l.sweep(now)
	if l.shared.add(l.progress, l.hits, l.seen, l.evictedBytes, l.st.eviction.Limit) {
		l.progress, l.hits, l.seen, l.evictedBytes = 0, l.hits[:0], l.seen[:0], 0
	}
}

// beginTick does the work that is due once in each tick. A store that is more than a whole sweep behind skips the rest.
func (l *lhdStore) beginTick(now lhd.Tick) {
	l.publishSize()
	l.fitHistory()
	ticks, all, slots := int(min(now-l.swept, lhd.SweepTicks)), int(l.st.pageEnd)*groups, l.history.Slots()
	l.groupDebt = min(l.groupDebt+ticks*all, lhd.SweepTicks*all)
	l.historyDebt = min(l.historyDebt+ticks*slots, lhd.SweepTicks*slots)
	l.swept = now
}

// publishSize renews the store's part of the keys in the shared model.
func (l *lhdStore) publishSize() {
	keys, bytes := 0, l.st.itemBytes()
	for _, d := range l.st.dicts {
		keys += d.keys
	}
	all := l.shared.keys.Add(int64(keys - l.keys))
	l.shared.bytes.Add(int64(bytes - l.bytes))
	l.keys, l.bytes = keys, bytes
	l.meanBytes, l.tickProgress = int(l.shared.meanBytes()), lhd.TickProgress(int(all))
	// Together the stores hold back half a tick at most. Each report has room for the sweep of its progress.
	l.reportAt = min(max(1, l.tickProgress/l.st.layout.Owners/2), reportedCells/4)
	l.reportUsesAt = l.reportAt
	// With few keys, nearly each use would take the shared lock. A cache that is far from full needs no such fine ages.
	if !l.evicted && l.shared.bytes.Load() < l.st.eviction.Limit/emptyPart {
		l.reportUsesAt = reportedCells / 4
	}
}

// fitHistory gives the history its size, which is 0 until memory is short.
func (l *lhdStore) fitHistory() {
	keys := 0
	for _, d := range l.st.dicts {
		keys += d.evictable()
	}
	if !l.evicted {
		keys = 0
	}
	before := l.history.Bytes()
	l.history.Fit(keys, int(l.st.eviction.Limit)/l.st.layout.Owners)
	if l.history.Bytes() != before {
		l.st.dropped += uint64(before)
		l.historyUncharged = max(0, l.historyUncharged+l.history.Bytes()-before)
	}
}

// sweep notes the cells of the next items and evicted keys, as far as they are due and fit into one report.
func (l *lhdStore) sweep(now lhd.Tick) {
	st := l.st
	for range min(l.groupDebt/lhd.SweepTicks, reportedCells) {
		if len(l.seen) > reportedCells/2 { // the history needs room, too
			break
		}
		l.groupDebt -= lhd.SweepTicks
		l.nextGroup++
		if l.nextGroup/groups >= st.pageEnd {
			l.nextGroup = 0
		}
		if pn := l.nextGroup / groups; pn < st.pageEnd && st.pages.inUse(pn) && st.owner(pn).shard != nil {
			l.sweepGroup(st.pages.at(pn), l.nextGroup%groups, now)
		}
	}
	slots := min(l.historyDebt/lhd.SweepTicks, cap(l.seen)-len(l.seen))
	l.historyDebt -= slots * lhd.SweepTicks
	l.seen = l.history.Sweep(l.seen, slots, now)
}

func (l *lhdStore) sweepGroup(p *page, g uint32, now lhd.Tick) {
	for used := p.mask(g); used != 0; used &= used - 1 {
		s := &p.places[(g<<3+uint32(bits.TrailingZeros64(used))>>3)&(pagePlaces-1)]
		if state, tagged := l.state(s); tagged {
			if capped := state.Capped(now); capped != state {
				l.setState(s, capped)
			}
			l.seen = append(l.seen, state.Cell(now))
		}
	}
}

// catchUp is the part of the periodic sweep, which also reaches stores without traffic.
func (l *lhdStore) catchUp(now Millis) {
	l.shared.measureTicks(now)
	l.publishSize()
	l.fitHistory()
	l.report()
	for n := 1; n < sweptReports && max(l.groupDebt, l.historyDebt) >= lhd.SweepTicks; n++ {
		l.report()
	}
}

// A score of this policy has the cost of a hit, in byte-ticks, as the bits of a float32 above the age of the item. So
// the older of two equal items leaves first. A protected item has the cost 0.
const scoreAgeBits = 16

// sampleGroup is store.sampleGroup for this policy.
func (l *lhdStore) sampleGroup(pn, from uint32, now Millis) {
	for n := range uint32(groups) {
		if l.rateGroup(pn, (from+n)%groups, now) {
			return
		}
	}
}

// rateGroup adds the items of a group to the candidates, and reports whether it has any that may be evicted.
func (l *lhdStore) rateGroup(pn, g uint32, now Millis) (found bool) {
	st, p, tick := l.st, l.st.pages.at(pn), l.shared.tick()
	best, ages, protection := &st.found, uint32(0), l.shared.protection[0].Load()
	for used := p.mask(g); used != 0; used &= used - 1 {
		i := (g<<3 + uint32(bits.TrailingZeros64(used))>>3) & (pagePlaces - 1)
		s := &p.places[i]
		if st.eviction.Volatile && s.meta&metaDeadline == 0 {
			continue
		}
		found = true
		best.samples++
		state, tagged := l.state(s)
		age := uint64(state.Age(tick))
		if tagged {
			ages += state.Age(tick)
		} else {
			idle := l.untaggedIdle(s, now)
			best.idle += idle
			age = untaggedAge + uint64(idle)
		}
		if old := &l.oldest; age >= uint64(protection) && (old.n < old.limit || age > old.best[old.n-1].score) {
			old.add(candidate{age, pn, i})
		}
		var score uint64
		switch {
		case s.meta&metaDeadline != 0 && *st.minimum(pn) <= now && st.deadline(pn, i) <= now:
			score = expiredScore
		case !tagged && uint32(tick) < protection: // its last use may have been just before the policy began
			score = l.untaggedScore(s, now) & (1<<scoreAgeBits - 1)
		case !tagged:
			score = l.untaggedScore(s, now)
		case state.Age(tick) < protection:
			score = uint64(state.Age(tick))
		default:
			cost := l.shared.waits[state.Cell(tick)].load() * float32(l.ratedSize(pn, i, s))
			score = uint64(math.Float32bits(cost))<<scoreAgeBits | uint64(state.Age(tick))
		}
		if best.n < best.limit || score > best.best[best.n-1].score {
			l.propose(candidate{score, pn, i})
		}
	}
	best.idle += Millis(float32(ages) * l.shared.tickMillis.load())
	return found
}

// placeBytes is the memory of an item in its page, with its control byte.
const placeBytes = int(unsafe.Sizeof(place{})) + 1

// roughSize returns about the memory of an item. For a usual string it need not read the record, which is far away.
func (st *store) roughSize(pn, i uint32, s *place) int {
	if s.meta&(metaBlob|metaKind) == uint32(KindString) && !st.mayBeExternal(s) {
		return st.slabs.Size(s.ref) + placeBytes
	}
	return st.owner(pn).item(pn, i).roughMemory()
}

// untaggedScore rates an item that has not been used under this policy. It stands for a key of the mean size that is
// hit once in four times its idle time, so these items leave in the order of the policy before.
func (l *lhdStore) untaggedScore(s *place, now Millis) uint64 {
	age := float32(l.untaggedIdle(s, now)+1) / l.shared.tickMillis.load()
	cost := 4 * age * l.shared.meanBytes()
	// After a quiet time the ticks count as very long, but the item is still older than each one with the tag.
	age += float32(l.shared.tick())
	if age > oldestTick { // the first ticks count as very short, and the order must still fit into the bits
		age = min(oldestTick*(1+float32(math.Log2(float64(age/oldestTick)))/4), untaggedAge)
	}
	return uint64(math.Float32bits(cost))<<scoreAgeBits | uint64(age)
}

func (l *lhdStore) untaggedIdle(s *place, now Millis) Millis {
	if l.afterLFU {
		return Millis((s.unusedMinutes(now) + 1) * 60_000 / (l.st.frequency(s, now) + 1))
	}
	return max(0, now-l.st.lastUse(s, now))
}

// decisive returns the candidate by which a search is rated: the one with which the best ones are as large as all of
// them would be at the mean size. So a rare item decides only if its eviction would spare many others.
func (l *lhdStore) decisive(found []candidate) candidate {
	bytes := len(found) * int(l.shared.meanBytes())
	for _, c := range found {
		if bytes -= l.st.roughSize(c.pn, c.i, &l.st.pages.at(c.pn).places[c.i]); bytes <= 0 {
			return c
		}
	}
	return found[len(found)-1]
}

// ownerStretch widens the range of ages in which the owners of a standalone node compare their protected keys.
// Collections and the keys of small prefixes stay beyond the usual protection, and must still leave by their age.
const ownerStretch = 8

// coldness converts a score to milliseconds, in which nodes compare their shards, also with nodes that use LRU. It is
// the geometric mean of the time for a hit and the time in which LRU replaces all keys. The root also keeps the chance
// of a sample from making one shard seem far colder than its equals.
//
// Nodes have different models, and without hits the waits grow with the time for which a node has been counting. So a
// shard is at most as cold as the ages of its keys would make it under LRU. Otherwise a node that has just started
// would get nearly all memory for the shards that it leads.
func (l *lhdStore) coldness(score uint64) Coldness {
	protection := float64(l.shared.protection[0].Load())
	stretch := 1.0
	if l.st.found.only == nil {
		stretch = ownerStretch
	}
	ticks := min(float64(score), protection*stretch)
	if cost := math.Float32frombits(uint32(score >> scoreAgeBits)); cost != 0 {
		// With a third more, no protected key of another owner reaches the Floor of this one.
		ticks = min(protection, float64(l.shared.tick())) * 4 / 3
		ticks += math.Sqrt(float64(cost/l.shared.meanBytes()) * lhd.TurnTicks)
		ticks *= stretch
	}
	cold := int64(min(ticks*float64(l.shared.tickMillis.load()), mostAmount))
	if found := &l.st.found; found.only != nil {
		cold = min(cold, 2*found.idle/int64(found.samples))
	}
	return coldnessOf(0, cold)
}
