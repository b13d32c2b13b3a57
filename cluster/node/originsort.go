package node

import (
	"slices"

	"duva/cache"
	"duva/cluster/node/internal/commit"
)

// Replicas must agree on the effect of SORT with STORE, but only the leader knows which missing keys their origin lacks
// too. So it loads the keys of BY and GET before the command enters the log.

func sortStores(c *cache.Call) bool { return c.Cmd.Name == "sort" && len(c.Keys) > 1 }

// Previews reports whether a call is a SORT with STORE whose patterns may name keys of an origin.
func (f *flights) Previews(c *cache.Call) bool {
	return sortStores(c) && slices.ContainsFunc(f.node.origins, func(o *originActor) bool {
		return c.PatternsOverlap(o.line.Pattern)
	})
}

// loadForSorts is the part of Divert for such a call, or for the transaction that begins with first.
func (f *flights) loadForSorts(b *cache.Batch, first *cache.Call, now cache.Millis) commit.Decision {
	if !b.Whole && !f.Previews(first) {
		return commit.Proceed
	}
	if first != b.First {
		return commit.Wait
	}
	next, fault := f.sortsLack(b, now)
	switch {
	case next == cache.Unknown:
		return commit.Proceed
	case next == cache.Awaited && b.Waits < cache.MaxWaits:
		return commit.Wait
	case next == cache.Awaited:
		f.Forget()
		fault = cache.Unloaded.Fault(first)
	}
	for c := range b.Unit() {
		c.Verdict, c.Sent = cache.Unloaded, &cache.Sent{Fault: fault}
	}
	return commit.Refuse
}

// sortsLack is lacks for the keys that patterns name in the first call of a batch, or in its transaction.
func (f *flights) sortsLack(b *cache.Batch, now cache.Millis) (next cache.Absence, fault string) {
	for c := range b.Unit() {
		if !f.Previews(c) {
			continue
		}
		space := f.node.logOf(int(c.Keys[0].Shard)).on.space
		known := space.PatternKeys(b.First, c, now, func(k cache.Key) (lacks bool) {
			l := f.node.fetchesOf(&k)
			if l.table.Line(k.Bytes) < 0 || now < l.lasts(&k, now) {
				return false
			}
			k.Bytes = slices.Clone(k.Bytes)
			absence, text := l.Missing(&k, now)
			if absence == cache.Awaited || next == cache.Unknown {
				next, fault = absence, text
			}
			return absence != cache.Unknown
		})
		if !known {
			f.Forget()
			return cache.Failed, "ORIGIN refused: SORT cannot load the keys for BY or GET, because an earlier " +
				"command of the transaction makes its elements unpredictable; send SORT after EXEC"
		}
	}
	return next, fault
}

// Unloaded reports whether a SORT must fail because the origin may have a missing key. The key is loaded for the next
// attempt. Replicas must agree on a call that has an effect, so those are checked before they run.
func (l *fetches) Unloaded(c *cache.Call, k *cache.Key) bool {
	u := l.upkeepOf(k.Bytes)
	replicated := l.actor.node.HasLog() && (sortStores(c) || c.Marks&cache.Scripted != 0)
	if u == nil || replicated || l.table.IsAbsent(k.Bytes, c.Now) {
		return false
	}
	u.want(k.Bytes)
	return true
}
