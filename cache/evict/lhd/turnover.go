package lhd

const (
	// A Turnover counts written bytes in steps of 1/memorySteps of the memory.
	memorySteps = 128
	// marginSteps lengthens every protection. It allows for the step in progress, for bytes that owners (shard actors)
	// report late, and for evictions that have freed more than writes have used so far.
	marginSteps = 3
	// growthSteps limits how many steps the cache's growth can add in one tick.
	growthSteps = 8
	// Growth of loadedSteps or more in one tick is not counted at all. It comes from keys that existed before the
	// policy took effect, not from new writes.
	loadedSteps = memorySteps / 4

	// The progress from hits is halved for every halvingTicks ticks that it takes to write a quarter of the memory, up
	// to maxHalvings times.
	halvingTicks = 512
	maxHalvings  = 4
)

// Turnover computes how old a key is once a given fraction of the memory has been written since its last access. It
// counts growth while the cache is filling, and evicted bytes after that. Writes that need no extra room, and so would
// not move a key toward eviction under LRU, therefore don't shorten its protection. The zero value represents an empty
// cache.
type Turnover struct {
	ended [2 * memorySteps]Tick // ring buffer of the ticks at which recent steps ended
	steps int64                 // number of completed steps
	bytes int64                 // bytes counted in the current step
	hits  int                   // remainder that HitProgress has not counted yet

	peak   int64 // peak bytes used by keys, minus what evictions have freed since
	peakAt Tick  // when peak last rose
}

// StepBytes returns the size of a step for the given memory. All owners together may hold back that many evicted bytes
// before reporting them.
func StepBytes(memory int64) int64 { return max(1, memory/memorySteps) }

// Count adds the bytes that the cache has evicted since the last call, and reports whether a step has ended. The keys
// currently occupy used bytes, and memory is their limit.
func (t *Turnover) Count(evicted, used, memory int64, now Tick) (stepped bool) {
	step := StepBytes(memory)
	// Keys are also evicted because of a lower limit or for client buffers. Those bytes count only when other keys
	// replace them.
	shrunk := min(evicted, max(0, t.peak-used))
	t.peak -= shrunk
	t.bytes += evicted - shrunk
	if used <= memory { // the cache is within its limit, so deletions must have freed the rest of a higher peak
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

// StepAges returns the age in ticks of each step that still protects keys, starting with the most recent.
func (t *Turnover) StepAges(now Tick) []uint16 {
	ages := make([]uint16, min(t.steps, memorySteps+marginSteps))
	for back := range ages {
		ages[back] = uint16(min(now-t.ended[(t.steps-1-int64(back))%int64(len(t.ended))], tickMask))
	}
	return ages
}

// Adopt replaces the recorded steps with another cache's StepAges. The used bytes that keys already occupy will not
// count as growth. For a step that both caches know, Adopt keeps the higher age, so that the protection lasts long
// enough for the keys of both. With no ages, all keys are protected, as in a new cache.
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

// Grades is the number of protection grades. A key of grade 0 is protected until a quarter of the memory has been
// written, and a key of the highest grade until all of it has.
const Grades = 7

// RegularGrade is the grade whose protection age limits Model.PreferRegular. It corresponds to three quarters of the
// memory.
const RegularGrade = 4

// Protection returns the age at which a key of the given grade stops being protected.
func (t *Turnover) Protection(grade int, now Tick) uint32 {
	step := t.steps - int64(memorySteps/4+grade*(memorySteps*3/4)/(Grades-1)+marginSteps)
	if step < 0 {
		return tickMask + 1
	}
	return min(uint32(now-t.ended[step%int64(len(t.ended))]), tickMask) + 1
}

// HitProgress returns how much the given number of hits advance the clock. The result is lower in a cache that rarely
// evicts, because otherwise a protected key would reach maxAge and look as old as the oldest keys.
func (t *Turnover) HitProgress(hits int, now Tick) int {
	halvings := min(min(t.Protection(0, now), uint32(now))/halvingTicks, maxHalvings)
	t.hits += hits
	counted := t.hits >> halvings
	t.hits -= counted << halvings
	return counted * HitProgress
}
