package cluster

import (
	"slices"

	"duva/cluster/internal/membership"
	"duva/cluster/peer"
	"duva/raft"
)

// takeCensus does the periodic work of membership.Census, which finds the groups in memory that have lost their majority.
func (a *memberActor) takeCensus() {
	if !a.m.cfg.InMemory() {
		return
	}
	a.followBranches()
	if f := a.facts(); a.census.Due(f) {
		a.splitAgain()
		a.carryOut(a.census.Next(f, a.someShardUnled()))
	}
}

// carryOut carries out a task of the census.
func (a *memberActor) carryOut(task membership.Task) {
	switch task {
	case membership.CallSilent:
		for _, p := range a.addresses() {
			if p.Node != a.self() && a.neighbour(p.Node).silence(a.now()) > callAfter {
				a.ask(p.Peer, question{Kind: askCensus}, func(peer.Identity, answer, error) {})
			}
		}
	case membership.CountAll:
		a.askAll()
	case membership.TellSilent:
		a.tellSilent(a.census.Silent())
	case membership.RenewShards:
		if e := a.census.Renewal(&a.topo, a.now()); e != nil && !a.busyProposing {
			a.proposeOwn(e)
		}
	case membership.Dissolve:
		a.log.Error("the cluster has lost the majority of its nodes: all keys are deleted, and the nodes in join form a new cluster")
		a.dissolve()
	case membership.StartOver:
		a.startOver()
	}
}

// metaLed reports whether this node knows a leader of the meta group.
func (a *memberActor) metaLed() bool {
	_, known := a.leaders.of(metaGroup, a.now())
	return known
}

func (a *memberActor) someShardUnled() bool {
	return slices.ContainsFunc(a.topo.Present(), func(s int) bool { return a.now() >= a.leaders[group(s)].until })
}

// testify returns the answer of this node to a census.
func (a *memberActor) testify() *membership.Testimony {
	t := &membership.Testimony{Version: a.topo.Version, Groups: make([]raft.Standing, len(a.reports))}
	for g := range t.Groups {
		t.Groups[g] = a.reports[g].Standing
	}
	return t
}

// answerCensus handles the question of a member, and returns the testimony of this node, or nil if it has none for that cluster.
func (a *memberActor) answerCensus(from *peer.Identity, q *question) *membership.Testimony {
	switch {
	case a.homeless():
		a.seeker.Called(a.facts(), membership.Run(*from), ownTarget(from))
		return nil
	case from.Repl != a.m.self.Load().Repl || a.m.logs.host.Load() == nil:
		return nil
	case q.Dissolved && a.facts().Follows():
		defer a.startOver()
	}
	return a.testify()
}

// askAll begins a census.
func (a *memberActor) askAll() {
	count, others := a.census.Count(a.facts(), listOf(a.addresses()), *a.testify())
	gather(a.ask, addressesOf(others), question{Kind: askCensus, Dissolved: a.census.Dissolved}, func(all []response) {
		for i, r := range all {
			if r.Census != nil && len(r.Census.Groups) <= a.m.cfg.Shards {
				r.Census = nil
			}
			count.Add(others[i], contactOf(r.to.Peer, r.from, &r.answer, r.err), r.Census)
		}
		a.carryOut(a.census.Judge(a.facts(), count))
	})
}

// tellSilent names the addresses that keep the censuses from having a result.
func (a *memberActor) tellSilent(list string) {
	advice := "if they are gone for good, restart all nodes without them in join, which deletes all keys"
	if a.leadsMeta() {
		advice = "if they are gone for good, send CLUSTER FORGET for each, which deletes the keys of these shards"
	}
	a.log.Warn("shards or the cluster have no leader, and wait for nodes that do not answer: start them, or repair the network; "+advice, "addresses", list)
}

// dissolve drops all replicas of this node, and with them all keys.
func (a *memberActor) dissolve() {
	if !a.census.Dissolved && a.topo.Version != 0 {
		a.recordEmptied(a.topo.Present())
	}
	a.census.Dissolved = true
	a.followBranches()
}

// startOver leaves a cluster that has ended. The node then looks for a cluster as a new process does.
func (a *memberActor) startOver() {
	shape, newID := a.shapeToKeep(), a.census.NeedsNewID(a.facts())
	next := a.seeker.Successor()
	a.dissolve()
	a.abandoned = true
	a.publish()
	a.later(0, func(a *memberActor) { // the rest of this turn may need the replicas
		a.abandon(newID, func() {
			a.seeker, a.growth.former = next, shape
			a.lookForCluster()
		})
	})
}
