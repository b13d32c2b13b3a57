package ledger

import (
	"math"

	"duva/cache"
)

// headroom returns how much memory the higher-priority uses leave for u. The result may be negative.
func (s *Sheet) headroom(u Use) int64 { return withoutGCMargin(s.Plan.heapLimit) - s.sumAbove(u) }

// peakHeadroom is like headroom, but for a use that frees its memory quickly and may therefore eat into the process's
// safety margin.
func (s *Sheet) peakHeadroom(u Use) int64 { return withoutGCMargin(s.Plan.peakLimit) - s.sumAbove(u) }

// freeMaxMemory returns how far the node is below maxmemory, or 0 if maxmemory is not set.
func (s *Sheet) freeMaxMemory() int64 { return max(0, s.Plan.MaxMemory-s.Counted()) }

// dataBytes returns the size of the dataset and of the logs that must stay in memory. Command budgets are based on
// these alone, so that a temporary spike in another use can't make a command fail.
func (s *Sheet) dataBytes() int64 { return s.Bytes[Keys] + s.Bytes[Logs] }

const (
	exhausted cache.Mebibytes = 1 // sentinel: the keyspace has reached its ceiling; see cache.Mebibytes.Usable
	minBound  cache.Mebibytes = 2 // the smallest bound that is not the sentinel
)

// Budget returns the memory budget for one log entry, or for one script on a node that has no log. The first result
// limits how much the keyspace may grow, and the second is additional memory for temporary allocations; see
// cache.Call.Bound and cache.Call.Spare. Both are 0, meaning unlimited, if the machine's size is unknown.
func (s *Sheet) Budget() (bound, spare cache.Mebibytes) {
	p, used := s.Plan, s.dataBytes()
	if p.heapLimit == unlimited {
		return 0, 0
	}
	free := p.heapLimit - used
	// As long as maxmemory is keeping the keyspace in check (to within 3%), there is no need to enforce the ceiling
	// too.
	withinMaxMemory := s.Bytes[Keys]-s.Bytes[Keys]/32 < p.MaxMemory
	if used >= p.keyspaceCeiling && !withinMaxMemory { // only half of the gap above the ceiling may be used
		return exhausted, mebibytes(free - (p.heapLimit-p.keyspaceCeiling)/2)
	}
	// The budget is charged for logical sizes, which the allocator may round up by 25%, so we grant only three quarters
	// of the distance to the ceiling. That approaches zero near the ceiling, where a write must still be able to
	// finish, so we always grant at least a quarter of the free heap.
	bound = max(mebibytes((p.keyspaceCeiling-used)/4*3), mebibytes(free/4), minBound)
	// Temporary allocations are freed right away, so they may bring the total up to half of the free heap.
	return bound, mebibytes(free/2 - bound.Bytes())
}

func mebibytes(bytes int64) cache.Mebibytes {
	return cache.Mebibytes(min(max(bytes, 0)>>20, math.MaxUint32))
}

// RoomForReplies returns how much memory replies may use for decompressed values.
func (s *Sheet) RoomForReplies() int64 {
	// Without compression, a reply could include the entire keyspace without copying it. To keep that working, a reply
	// of up to that size may eat into the safety margin.
	free := max(s.Plan.heapLimit-s.dataBytes(), min(s.Plan.peakLimit-s.dataBytes(), s.Bytes[Keys]))
	return free - free/8 // leave some for garbage
}

// minExportBytes is enough to export a set of a few thousand vectors.
const minExportBytes = 4 << 20

// RoomForExports returns how much working memory all conversions to Redis's form may use together; see
// cache.ExportMemory. They can take minutes, so they leave a quarter of the free memory to other uses. Label queries
// share this limit with them.
func (s *Sheet) RoomForExports() int64 { return max(minExportBytes, s.headroom(ScriptSources)/4*3) }

// minSheddableBacklog is the total backlog up to which MustShedSubscribers is always false. It equals the default soft
// limit of a single subscriber.
const minSheddableBacklog = 8 << 20

// MustShedSubscribers reports whether slow subscribers must be disconnected to keep the process from running out of
// memory. unread is the total size of their unread messages, which s already includes.
//
// This is a last resort. It applies only if the backlog is large enough to matter, eviction has failed to keep the node
// near maxmemory, and shrinking the lower-priority uses wouldn't be enough.
func (s *Sheet) MustShedSubscribers(unread int64) bool {
	p := s.Plan
	backlogIsLarge := unread > max(minSheddableBacklog, p.heapLimit/32)
	// Memory within the reserve never triggered an eviction, so it is no sign that eviction has failed.
	exempt := min(s.Bytes[SubscriberBacklog]+s.Bytes[PinnedScripts], s.availableReserve())
	overMaxMemory := s.dataBytes()+s.Bytes[Unsent]+s.OfClients()+s.Bytes[PinnedScripts]-exempt >
		p.MaxMemory+p.MaxMemory/16
	return backlogIsLarge && overMaxMemory && s.headroom(Snapshots) < 0
}

// Limits on the memory of a single sweep.
const (
	minSweepBytes = 8 << 20
	maxSweepBytes = 64 << 20
)

// RoomForSweeps returns the memory limit for one sweep (a script that scans the keyspace), and how many sweeps may use
// that much concurrently. The limit deliberately ignores other sweeps: it determines whether a script can be dry-run in
// full, and that must not depend on what else happens to be running.
func (s *Sheet) RoomForSweeps() (room int64, concurrency int) {
	left := s.peakHeadroom(Sweeps)
	room = min(max(left, minSweepBytes), maxSweepBytes)
	// Concurrency only improves latency, so it gets at most a quarter of what the keys don't need.
	return room, int(min(max((left-s.freeMaxMemory())/(4*maxSweepBytes), 1), math.MaxInt32))
}

// RoomForSweepLists returns how much of a sweep's memory limit its lists of keys may take. It is lower than that limit
// only if memory is tight. A script that receives all those keys at once then needs the rest for its own tables, its
// result and the garbage, none of which the sweep can estimate.
func (s *Sheet) RoomForSweepLists() int64 {
	return min(max(s.peakHeadroom(Sweeps)/3*2, minSweepBytes), maxSweepBytes)
}

// SweepAllowance returns how much memory a sweep may use without taking one of the concurrency slots from
// RoomForSweeps, given the total used by all other such sweeps. The result is normally enough for 5,000 keys, and
// always for several hundred.
func SweepAllowance(others int64) int64 { return min(max(4<<20-others, 128<<10), 1<<20) }

// RoomForRestore tells an import which values it can load with a single RESTORE, which is faster than loading them in
// pieces but temporarily needs several times their size. Values up to maxUnsplit are always safe. A larger one is safe
// if it and its temporary copies fit in the free memory, which is the second result.
func (s *Sheet) RoomForRestore() (maxUnsplit, free int64) {
	p := s.Plan
	if p.heapLimit != unlimited {
		free = max(0, s.headroom(ScriptSources))
	}
	// Assume the worst case: the cache fills up, and a snapshot then retains the old version of every value.
	unused := free - s.freeMaxMemory() - p.MaxMemory
	return max(p.MaxMemory, unused) / 32, free
}

// RoomForSnapshots returns two thresholds for Snapshots. At the first, snapshots spill to disk, and at the second,
// writes are throttled. Both include whatever part of maxmemory is currently unused. Writes are never throttled if
// maxmemory is not set.
func (s *Sheet) RoomForSnapshots() (spill, throttle int64) {
	p := s.Plan
	if p.MaxMemory == 0 {
		return snapshotsShare(s.Bytes[Keys]) / 2, math.MaxInt64
	}
	free := s.freeMaxMemory()
	// Treat an undersized machine as if it had the recommended RAM. Otherwise, every snapshot would throttle writes.
	left := s.peakHeadroom(Snapshots) + p.ramShortfall() - free -
		(minScriptSources + minCompiledScripts + 2*minHotValues)
	share := max(MinSnapshotBytes, min(snapshotsShare(p.MaxMemory), left))
	return free + share/2, free + share
}

// RoomForScriptSources returns the limit for ScriptSources, or 0 if there is none. In practice, only applications that
// generate thousands of distinct scripts reach it.
func (s *Sheet) RoomForScriptSources() int64 {
	p := s.Plan
	if p.RAM == 0 || p.MaxMemory == 0 {
		return 0
	}
	uncontended := max(p.scriptsShare()+p.ramSurplus(), (p.heapLimit-s.Bytes[Keys])/2)
	// Evicting a script is visible to clients as a NOSCRIPT error, so scripts keep their normal share even on an
	// undersized machine with a full cache.
	left := max(s.headroom(ScriptSources), p.MaxMemory+p.scriptsShare()-s.sumAbove(ScriptSources))
	return max(minScriptSources, min(uncontended, left))
}

// RoomForCompiledScripts returns the limit for CompiledScripts. The unused part of maxmemory is left for keys.
func (s *Sheet) RoomForCompiledScripts() int64 {
	return max(minCompiledScripts, (s.headroom(CompiledScripts)-s.freeMaxMemory())/2)
}

// RoomForPool returns the limit for BufferPool.
func (s *Sheet) RoomForPool() int64 {
	// The pool isn't counted while nothing can be evicted, so it has to shrink as the keys approach maxmemory.
	if s.Plan.MaxMemory != 0 && !s.Evictable {
		return min(s.Plan.poolShare(), s.freeMaxMemory())
	}
	return s.Plan.poolShare()
}

// RoomForHotValues returns the target size for HotValues. The cache may overshoot it by 60%, and recompressing values
// takes time, so the target is at most half of the headroom, or minHotValues if that is more.
func (s *Sheet) RoomForHotValues() int64 {
	p, room := s.Plan, s.peakHeadroom(HotValues)
	// Take only a little beyond the normal share, because Budget and RoomForReplies assume that this memory is free.
	extra := room / 8
	switch {
	case p.MaxMemory != 0:
		extra = min(extra, (s.freeMaxMemory()-s.Bytes[Snapshots])/2)
	case p.heapLimit == unlimited: // we can't tell how much memory is free
		extra = 0
	}
	return min(p.hotValuesShare()+max(0, extra), max(minHotValues, room/2))
}

// ScriptCacheOverLimit reports whether ScriptSources or CompiledScripts must shrink.
func (s *Sheet) ScriptCacheOverLimit() bool {
	limit := s.RoomForScriptSources()
	return (limit != 0 && s.Bytes[ScriptSources] > limit) || s.Bytes[CompiledScripts] > s.RoomForCompiledScripts()
}
