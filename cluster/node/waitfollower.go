package node

import (
	"slices"
	"strconv"
	"time"

	"duva/actor"
	"duva/cluster/session"
	"duva/resp"
)

// askLeadersForCopies is countCopies for a client that sees one server. Its writes may be in any shard, and only the
// leader of a shard knows how far the others are. So each leader runs the WAIT, for copiesPeriod at most, and the least
// count holds. Such a count includes this node and not the leader, which gives the same number.
func (n *Node) askLeadersForCopies(w *copiesWait) {
	routes := n.shared.Routes()
	if routes != w.routes { // this node may lead other shards now
		w.routes, w.marks = routes, nil
	}
	shards := oneForEachLeader(routes)
	counts, join := make([]int64, len(shards)), new(actor.Join)
	limit := max(time.Millisecond, min(w.until-n.sys.Elapsed(), copiesPeriod)).Milliseconds()
	wait := resp.AppendCommandString(nil, "WAIT", strconv.FormatInt(w.wanted, 10), strconv.FormatInt(limit, 10))
	join.Add(len(shards))
	for i, shard := range shards {
		done := func(copies int64) {
			counts[i] = copies
			join.Done()
		}
		if routes.Shards[shard].Led {
			n.countOwnCopies(w, done)
			continue
		}
		if routes.Shards[shard].Address == "" {
			done(0)
			continue
		}
		n.ports.Cluster.Forward(shard, 2, wait, true, func(answer []byte, _ bool, _ error) {
			reply, _, _ := resp.Decode(answer) // without a number, no copy is known
			done(reply.Int)
		})
	}
	join.OnZero(func() {
		w.acknowledged = max(w.acknowledged, slices.Min(counts))
		n.certainly(w)
	})
}

// oneForEachLeader returns one shard of each leader, and one of those without a leader.
func oneForEachLeader(routes *session.Routes) (shards []int) {
	seen := map[session.Route]bool{}
	for _, shard := range routes.Layout.Present() {
		leader := session.Route{Led: routes.Shards[shard].Led, Address: routes.Shards[shard].Address}
		if !seen[leader] {
			seen[leader], shards = true, append(shards, shard)
		}
	}
	return shards
}
