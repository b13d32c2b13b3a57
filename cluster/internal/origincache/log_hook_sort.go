package origincache

import (
	"slices"

	"duva/cache"
	"duva/cluster/internal/level"
)

// Replicas must agree on the effect of SORT, but only the leader knows which missing keys their origin lacks too. So it
// loads the keys of BY and GET before the command enters the log.

// Overlaps reports whether the patterns of a call, such as BY and GET of SORT, may name keys of an origin. The call may
// then have to wait for loads. Any goroutine may call it.
func (e *Engine) Overlaps(c *cache.Call) bool {
	return slices.ContainsFunc(e.origins, func(o *originActor) bool { return c.PatternsOverlap(o.cfg.Pattern) })
}

// Previews reports whether a call may read keys of an origin by the patterns of SORT.
func (h *logHook) Previews(c *cache.Call) bool { return h.log.space.SortsRows(c) }

// lacksSorted is lacks for such keys. It asks for them at the first call of a batch, or at the last of a transaction.
func (h *logHook) lacksSorted(b *cache.Batch, c *cache.Call, now cache.Millis) (next cache.Absence, fault string) {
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
		c.Bound, c.Spare = h.log.port.Bound() // for the rehearsal; the entry sets its own
	}
	next, fault = space.LoadSorted(b, b.First, now)
	if next != cache.Unknown || h.log.Terms.Level >= level.Rehearsals {
		return next, fault
	}
	for c := range b.Unit() {
		if c.Rehearsal == nil || c.Cmd.Flags&cache.Write == 0 {
			continue
		}
		c.Rehearsal = nil
		stores := c.Cmd.Handler == nil && space.SortsRows(c)
		if stores && !space.PatternKeys(b.First, c, now, func(cache.Key) bool { return true }) {
			next, fault = cache.Failed, "ORIGIN refused: SORT with keys of an origin needs cluster level 7 after a "+
				"script, a flush or SPOP; complete the upgrade, or send SORT after EXEC"
		}
	}
	return next, fault
}

// Patterns returns those of the origins, unless the cluster is sharded and so refuses a SORT by their keys.
func (ld *loader) Patterns() (all []string) {
	if ld.engine.sharded() {
		return nil
	}
	for _, o := range ld.engine.origins {
		all = append(all, o.cfg.Pattern)
	}
	return all
}

// Writes returns the counter of a key in writeCounts.
func (ld *loader) Writes(k *cache.Key) uint32 { return *ld.writes.of(k.Hash) }
