package lhd

const (
	// memorySteps is the number of steps in which a Turnover counts as many bytes as the memory has.
	memorySteps = 128
	// spareSteps makes up for the step under way, for bytes that owners report late, and for evictions that have freed
	// more than the writes have taken yet.
	spareSteps = 3
	// growthSteps limits the growth that counts in a tick.
	growthSteps = 8
	// loadedSteps in one tick do not count at all. They were there before the policy.
	loadedSteps = memorySteps / 4

	// Hits count half for each so many ticks that a quarter of the memory lasts, but at least 1/2^mostHalvings.
	halvingTicks = 512
	mostHalvings = 4
)

// Turnover tells how old a key is when some part of the memory has been written after its last use. It counts the
// growth of a cache, and then the evicted bytes. So writes that need no room, and that would not move a key towards its
// eviction under LRU, do not shorten a protection. The zero value is that of an empty cache.
type Turnover struct {
	ended [2 * memorySteps]Tick // the last steps, in a ring
	steps int64                 // that have ended
	bytes int64                 // of the step under way
	hits  int                   // that HitProgress has not counted yet

	peak   int64 // the most bytes that keys have used, less those that evictions have freed since
	peakAt Tick  // when it last rose
}

// StepBytes returns the evicted bytes that all owners together may hold back from the Turnover of so much memory.
func StepBytes(memory int64) int64 { return max(1, memory/memorySteps) }

// Count adds the bytes that a cache has evicted since the last call. Its keys have now used so many bytes of its
// memory. Count reports whether a step has ended.
func (t *Turnover) Count(evicted, used, memory int64, now Tick) (stepped bool) {
	step := StepBytes(memory)
	// Keys also leave for a lower limit, or for the buffers of clients. Their bytes count when other keys replace them.
	shrunk := min(evicted, max(0, t.peak-used))
	t.peak -= shrunk
	t.bytes += evicted - shrunk
	if used <= memory { // the cache fits its limit, so deletions must have freed the rest of a higher peak
		t.peak = min(t.peak, memory)
	}
	if used > t.peak && now != t.peakAt {
		if grown := used - t.peak; grown < loadedSteps*step {
			t.bytes += min(grown, growthSteps*step)
		}
		t.peak, t.peakAt = used, now
	}
	if t.bytes < step {
		return false
	}
	for range min(t.bytes/step, int64(len(t.ended))) {
		t.ended[t.steps%int64(len(t.ended))] = now
		t.steps++
	}
	t.bytes %= step
	return true
}

// StepAges returns the ticks since the end of each step that protects a key, from the last step backwards.
func (t *Turnover) StepAges(now Tick) []uint16 {
	ages := make([]uint16, min(t.steps, memorySteps+spareSteps))
	for back := range ages {
		ages[back] = uint16(min(now-t.ended[(t.steps-1-int64(back))%int64(len(t.ended))], tickMask))
	}
	return ages
}

// Adopt replaces the steps so far by the StepAges of another cache, and drops the growth up to so many used bytes. Of a
// step that both know, it keeps the higher age, so that the protection lasts long enough for the keys of both. Without
// ages, all keys are protected as in a new cache.
func (t *Turnover) Adopt(ages []uint16, used int64, now Tick) {
	own := t.StepAges(now)
	t.steps, t.bytes, t.peak = int64(min(len(ages), len(t.ended))), 0, max(t.peak, used)
	highest := uint16(0)
	for back, age := range ages[:t.steps] {
		highest = max(highest, age)
		if back < len(own) {
			highest = max(highest, own[back])
		}
		t.ended[int(t.steps)-1-back] = now - Tick(highest)
	}
}

// Grades is the number of grades of protection. A key of the grade 0 stays until a quarter of the memory has been
// written, and one of the highest grade until all of it has.
const Grades = 7

// RegularGrade is the grade with whose protection Model.PreferRegular ends: three quarters of the memory.
const RegularGrade = 4

// Protection returns the least age at which a key of a grade may be evicted.
func (t *Turnover) Protection(grade int, now Tick) uint32 {
	step := t.steps - int64(memorySteps/4+grade*(memorySteps*3/4)/(Grades-1)+spareSteps)
	if step < 0 {
		return tickMask + 1
	}
	return min(uint32(now-t.ended[step%int64(len(t.ended))]), tickMask) + 1
}

// HitProgress returns the progress of some hits. It is lower in a cache that hardly evicts. Otherwise a protected key
// would reach maxAge there, and seem as old as the oldest ones.
func (t *Turnover) HitProgress(hits int, now Tick) int {
	halvings := min(min(t.Protection(0, now), uint32(now))/halvingTicks, mostHalvings)
	t.hits += hits
	counted := t.hits >> halvings
	t.hits -= counted << halvings
	return counted * HitProgress
}
