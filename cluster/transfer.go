package cluster

import (
	"slices"
	"time"

	"duva/raft"
)

// storesTime limits the wait of a transfer for the writes that are on their way to origins. Then the transfer begins,
// and their clients may get UNKNOWN.
const storesTime = 5 * time.Second

// transfer passes the lead of a group to a replica; 0 means the one with the longest log. id is a result of await. If
// transfer returns false, no outcome follows.
func (a *memberActor) transfer(g raft.Group, to raft.ReplicaID, id uint64) bool {
	host, order := a.m.logs.host.Load(), raft.Transfer{ID: id, To: to}
	if g == metaGroup || !a.m.Node.WritesThrough() && a.m.Node.Handover() == nil {
		return host.Transfer(g, order)
	}
	begin := func(a *memberActor) {
		i := slices.Index(a.pausing, id)
		if i < 0 {
			return
		}
		a.pausing = slices.Delete(a.pausing, i, i+1)
		if host != a.m.logs.host.Load() || !host.Transfer(g, order) {
			a.m.certainly(ended{g, raft.Outcome{ID: id, Of: raft.OfTransfer, Result: raft.NotExecuted, Why: raft.Busy}})
		}
	}
	a.pausing = append(a.pausing, id)
	a.later(storesTime, begin)
	resume := func() {}
	a.vouch(g, func() {
		if slices.Contains(a.pausing, id) {
			resume = a.m.Node.PauseOrigins(shardOf(g), func() { a.m.certainly(answered{begin}) })
		}
	})
	then := a.waiting[id]
	a.waiting[id] = func(o raft.Outcome) {
		if o.Result == raft.Committed || o.Why == raft.NotLeader { // the shard may not know yet that the lead has moved
			a.later(leadPeriod, func(*memberActor) { resume() })
		} else {
			resume()
		}
		then(o)
	}
	return true
}
