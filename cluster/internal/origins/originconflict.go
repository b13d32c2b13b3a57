package origins

import (
	"sync"
	"time"

	"duva/cache"
	"duva/cluster/origin"
)

// The cached copy of a row may be outdated. So a write through whose result depends on the old value carries that
// value, and the table compares it. After a conflict the cache drops its copy, and the commands run again.

// depend notes how the i-th key of the next call in a unit depends on the value before the unit.
func (k *unitKey) depend(c *cache.Call, i int) {
	if k.overwritten || !c.Alters(i) {
		return
	}
	if !c.Needs(i) {
		k.overwritten = true
		return
	}
	fields, partial := origin.FieldsOf(c.Cmd.Name, c.Args)
	if partial && !c.Retimes() && !origin.ReadsFields(c.Cmd.Name, c.Args) {
		return
	}
	if k.expects == nil {
		k.expects = new(origin.Expected)
	}
	k.expects.Whole, k.expects.Used = k.expects.Whole || !partial, append(k.expects.Used, fields...)
}

// dropConflicts drops the copies from which changes that have ended in a conflict were computed.
func (a *Shard) dropConflicts(ended []*origin.Change) {
	for _, c := range ended {
		if c.Result != origin.Conflict && c.Result != origin.Lost {
			continue
		}
		for _, key := range c.Keys {
			a.node.ownerOf([]byte(key)).unload([]byte(key), a.node.now(), a.detain(c))
		}
	}
}

// afterConflict returns the result that a conflict has for the client of a change. The first few attempts are
// repeated even after the timeout, which the client may have spent waiting for the log, as in a failover.
func (c *change) afterConflict(now cache.Millis) origin.Result {
	if c.waiter != nil && (now < c.waiter.until || c.waiter.repeats) {
		return origin.Withdrawn
	}
	return origin.Refusal
}

// detain keeps the client of a change waiting until dropped is called, or until its timeout. Otherwise its next WATCH
// could find the outdated copy, whose deletion would abort that transaction too.
func (a *Shard) detain(c *origin.Change) (dropped func()) {
	w := a.fetches.outboxes.changes[c].waiter
	if w == nil || c.Late || !a.node.HasLog() {
		return func() {}
	}
	w.left.Add(1)
	done := sync.OnceFunc(w.Done)
	rest := time.Duration(max(0, w.until-a.node.now())) * time.Millisecond
	stop := a.port.After(rest, (task(done)))
	return func() {
		stop()
		done()
	}
}
