package cluster

import (
	"cmp"

	"duva/cluster/member/groups"
	"duva/cluster/member/moves"
	"duva/cluster/member/splits"
	"duva/cluster/peer"
	"duva/raft"
)

// To split a shard, its leader asks the replicas to divide their hash tables, and then appends the seal, the log entry
// at which all replicas split. This file executes these steps for a splits.Sealer, and answers other leaders' requests.

const (
	askDivide     questionKind = "divide"      // prepare to split Group; refuse until ready
	askSplitWaits questionKind = "split-waits" // the split of Group is blocked, for the reason in Waiting
)

// sealMarked advances the splits of the shards that this node leads.
func (a *memberActor) sealMarked() {
	f := a.known()
	for _, at := range a.sealer.Attempts(f) {
		if a.sealer.Begin(f, at, a.life.ends()) {
			a.askToDivide(at)
		}
		if why := a.sealer.Announce(f, at); why != "" {
			q := question{Kind: askSplitWaits, Group: groups.Of(at.Shard), Waiting: why}
			for _, address := range a.routes.Peers {
				a.ask(address, q, func(peer.Identity, answer, error) {})
			}
		}
	}
}

// askToDivide asks all members of a shard's group whether they are ready to split, and seals the shard if they are.
func (a *memberActor) askToDivide(at *splits.Attempt) {
	g := groups.Of(at.Shard)
	config, obstacle := a.groups.Report(g).Config, a.divide(g)
	var others []peer.Address
	var names []string
	for _, m := range config.Members {
		if m.Node != a.self() {
			to := a.topo.Member(m.Node)
			others = append(others, peer.Address{Node: to.ID, Peer: a.neighbours.Address(to)})
			names = append(names, to.Client)
		}
	}

	gather(a.ask, others, question{Kind: askDivide, Group: g}, func(all []response) {
		for i, r := range all {
			if r.err != nil || !r.Member {
				r.Refusal = names[i] + " does not answer"
			}
			obstacle = cmp.Or(obstacle, r.Refusal)
		}
		if a.sealer.Answered(a.known(), at, obstacle, a.life.ends()) {
			a.seal(at, config.Version)
		}
	})
}

// divide makes this node's replica start dividing its tables. It returns the reason why the replica is not ready to be
// sealed, or "".
func (a *memberActor) divide(g raft.Group) string {
	f, host, name := a.known(), a.m.logs.host.Load(), a.m.self.Load().Client
	if host == nil || !f.Shown.Has(groups.Shard(g)) || !a.usable(f, groups.Shard(g)) {
		return name + " has no complete replica"
	}
	switch {
	case a.m.spread.unconfirmed.Load():
		return name + a.m.spreadObstacle()
	case splits.Backlogged(f, g):
		return name + " writes the snapshots of an earlier split"
	case !host.HasRoomToSplit():
		return "the disk of " + name + " has no room for further snapshots"
	case !a.m.Node.Divided(groups.Shard(g)):
		a.m.Node.DivideShard(groups.Shard(g))
		return name + " divides its tables"
	}
	return ""
}

// seal appends the seal entry once the origins are ready, unless the group's membership version is no longer base.
func (a *memberActor) seal(at *splits.Attempt, base raft.Index) {
	m, host, shard := a.m, a.m.logs.host.Load(), at.Shard
	var resume func()
	end := func(why string) {
		at.Ended(why, a.now())
		// Delay resuming the writes to origins, because the shard may not have split yet.
		a.later(moves.TransferPeriod, func(a *memberActor) {
			a.sealer.Unblock()
			resume()
		})
	}
	appendSeal := func() {
		id := a.await(func(o raft.Outcome) {
			if o.Why == raft.NotCaughtUp {
				end("a replica lags behind")
				return
			}
			end("")
		})
		change := raft.Change{ID: id, Base: base, Kind: raft.Seal}
		if host == nil || host != m.logs.host.Load() || !host.Change(groups.Of(shard), change) {
			delete(a.waiting, id)
			end("")
		}
	}

	ready := func(obstacle string) {
		m.certainly(answered{func(*memberActor) {
			if obstacle != "" {
				end(obstacle)
				return
			}
			appendSeal()
		}})
	}
	a.proveFreshness(groups.Of(shard), func() { resume = m.Node.PrepareSplit(shard, ready) })
}
