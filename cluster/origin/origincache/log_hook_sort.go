package origincache

import (
	"slices"

	"duva/cache"
)

// Replicas must agree on the result of SORT, but only the leader knows which uncached keys are also absent from their
// origin. It therefore loads the keys that BY and GET refer to before the command enters the log.

// Overlaps reports whether a call's key patterns, such as SORT's BY and GET, may match keys of an origin. Such a call
// may have to wait for loads. Any goroutine may call it.
func (e *Engine) Overlaps(c *cache.Call) bool {
	return slices.ContainsFunc(e.origins, func(o *originActor) bool { return c.PatternsOverlap(o.cfg.Pattern) })
}

// Previews reports whether a call may read origin keys through SORT's patterns.
func (h *logHook) Previews(c *cache.Call) bool { return h.log.space.SortsRows(c) }

// loadSortKeys is like loadMissing, for the keys that SORT's patterns refer to. It requests them at the first call of a
// batch, or at the last call of a transaction.
func (h *logHook) loadSortKeys(b *cache.Batch, c *cache.Call, now cache.Millis) (next cache.Absence, errMsg string) {
	if b.Whole && c.Next != nil || !b.Whole && c != b.First {
		return cache.Unknown, ""
	}
	space, sorts := h.log.space, false
	for c := range b.Unit() {
		sorts = sorts || space.SortsRows(c)
	}
	if !sorts {
		return cache.Unknown, ""
	}
	for c := range b.Unit() {
		c.Bound, c.Spare = h.log.port.Bound() // memory limits for LoadSorted's dry run only
	}
	return space.LoadSorted(b, b.First, now)
}

// Patterns returns the origins' patterns. It returns nil in a sharded cluster, which refuses to SORT by their keys.
func (ld *loader) Patterns() (all []string) {
	if ld.engine.sharded() {
		return nil
	}
	for _, o := range ld.engine.origins {
		all = append(all, o.cfg.Pattern)
	}
	return all
}

// Writes returns a counter that changes with each client write to k that is bound for its origin. See writeCounts.
func (ld *loader) Writes(k *cache.Key) uint32 { return *ld.writes.of(k.Hash) }
