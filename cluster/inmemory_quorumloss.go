package cluster

import (
	"duva/cluster/crossnode/settings"
	"duva/cluster/findings"
	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/member/neighbours"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/config"
)

// An in-memory group can never elect a leader again once a majority of its replicas has restarted.
// clusterjoin.QuorumLossCheck decides when that is certain. This file sends the check's polls and executes its tasks: a
// lost shard restarts empty, and if the meta group is lost, the survivors leave and form a new cluster.

// checkQuorumLoss does the periodic work of clusterjoin.QuorumLossCheck, which detects in-memory groups that have lost
// their quorum.
func (a *memberActor) checkQuorumLoss() {
	if !a.m.cfg.InMemory() {
		return
	}
	a.followBranches()
	if f := a.facts(); a.quorumLoss.Due(f) {
		a.splitAgain()
		a.runQuorumTask(a.quorumLoss.Next(f, a.known().HasLeaderlessShard()))
	}
}

// runQuorumTask executes a task returned by the quorum loss check.
func (a *memberActor) runQuorumTask(task clusterjoin.Task) {
	switch task {
	case clusterjoin.CallSilent:
		for _, p := range a.addresses() {
			if p.Node != a.self() && a.neighbours.Of(p.Node).Silence(a.now()) > neighbours.CallAfter {
				a.ask(p.Peer, question{Kind: askCensus}, func(peer.Identity, answer, error) {})
			}
		}
	case clusterjoin.PollAll:
		a.pollMembers()
	case clusterjoin.ReportSilent:
		a.logUnreachable(a.quorumLoss.Silent())
	case clusterjoin.RenewShards:
		if e := a.quorumLoss.Renewal(&a.topo, a.now()); e != nil && !a.meta.busy {
			a.proposeOwn(e)
		}
	case clusterjoin.Dissolve:
		a.log.Error(
			"quorum lost permanently: the cluster lost the majority of its nodes, so all keys are deleted and " +
				"the nodes in join form a new cluster")
		a.dissolve()
	case clusterjoin.StartOver:
		a.startOver()
	}
}

// answerPoll answers a member's quorum loss poll with this node's replica states. It returns nil if this node has no
// replicas in the sender's cluster.
func (a *memberActor) answerPoll(from *peer.Identity, q *question) *clusterjoin.ReplicaStates {
	switch {
	case a.homeless():
		a.discovery.Called(a.facts(), clusterjoin.Process(*from), ownTarget(from))
		return nil
	case from.Repl != a.m.self.Load().Repl || a.m.logs.host.Load() == nil:
		return nil
	case q.Dissolved && a.facts().FollowsDissolution():
		defer a.startOver()
	}
	return a.known().Reports.States(a.topo.Version)
}

// pollMembers asks the other members for their replica states, and acts on the result.
func (a *memberActor) pollMembers() {
	poll, others := a.quorumLoss.NewPoll(a.facts(), listOf(a.addresses()), *a.known().Reports.States(a.topo.Version))
	q := question{Kind: askCensus, Dissolved: a.quorumLoss.Dissolved}
	gather(a.ask, addressesOf(others), q, func(all []response) {
		for i, r := range all {
			if r.Census != nil && len(r.Census.Groups) <= a.m.cfg.Shards {
				r.Census = nil
			}
			poll.Add(others[i], contactOf(r.to.Peer, r.from, &r.answer, r.err), r.Census)
		}
		a.runQuorumTask(a.quorumLoss.Judge(a.facts(), poll))
	})
}

// logUnreachable logs the unreachable addresses that prevent the polls from reaching a verdict.
func (a *memberActor) logUnreachable(list string) {
	advice := "if they are permanently gone, restart all nodes without them in join, which deletes all keys"
	if a.groups.LeadsMeta() {
		advice = "if they are permanently gone, run CLUSTER FORGET for each, which deletes the keys in the affected " +
			"shards"
	}
	a.log.Warn("no leader can be elected while these nodes are unreachable: start them, or fix the "+
		"network; "+advice, "addresses", list)
}

// dissolve drops all replicas of this node, and with them all keys.
func (a *memberActor) dissolve() {
	if !a.quorumLoss.Dissolved && a.topo.Version != 0 {
		a.m.noteEmptied(&a.topo, a.topo.Present())
	}
	a.quorumLoss.Dissolved = true
	a.followBranches()
}

// startOver leaves a dissolved cluster. The node then looks for a cluster as if it had just started.
func (a *memberActor) startOver() {
	shape := a.former.with(a.hasBegunSharding(), a.m.Node.Config().Redirect)
	newID := a.quorumLoss.NeedsNewID(a.facts())
	next := a.discovery.ForNextCluster()
	a.dissolve()
	a.life.abandoned = true
	a.publish()
	a.later(0, func(a *memberActor) { // deferred, because the caller may still need the replicas
		a.abandon(newID, func() {
			a.discovery, a.former = next, shape
			a.lookForCluster()
		})
	})
}

// When an in-memory cluster loses its quorum, its nodes form a new one from their command lines. If the old cluster
// started out replicated and was later split, the command lines still say --replicated, but clients may now depend on a
// sharded cluster. Each survivor therefore asks the new cluster to repeat the split.

// formerShape holds the properties of a dissolved cluster that have yet to be restored in the new one.
type formerShape struct {
	split     bool // the cluster started out replicated and was later sharded
	redirects bool // the redirect setting was "moved"
}

// with returns the shape to remember when this node leaves its cluster. split indicates that the cluster was sharded
// after starting out replicated.
func (f formerShape) with(split bool, redirect config.Redirect) formerShape {
	if !f.split && !split {
		return formerShape{}
	}
	return formerShape{split: true, redirects: f.redirects || redirect == config.RedirectMoved}
}

// hasBegunSharding reports whether the first split of a replicated cluster has begun.
func (a *memberActor) hasBegunSharding() bool {
	return a.m.cfg.Replicated && a.topo.Version != 0 && (a.topo.HasSplit(0) || a.topo.Shards[0].Splitting)
}

// splitAgain restores the former shape. It sets the redirect setting once, and asks the meta group's leader to split.
// The periodic check repeats the split request until the topology reflects it, so the reply is ignored.
func (a *memberActor) splitAgain() {
	former := &a.former
	if !former.split || !a.storesSettings() {
		return
	}
	if former.redirects {
		former.redirects = false
		a.shareSettings(settings.Values{"redirect": string(config.RedirectMoved)}, func(bool) {})
	}
	command := []string{"cluster", "split", "0", "force"}
	switch leader := a.metaLeader(); {
	case a.hasBegunSharding():
		former.split = false
		a.log.Info("the new cluster is now sharded, like the one that lost its quorum")
	case leader == "":
		a.run(command, func(string) {})
	default:
		a.ask(leader, question{Kind: askRun, Args: command}, func(peer.Identity, answer, error) {})
	}
}

// noteEmptied records that the given shards have lost their keys, for use in events and findings.
func (m *Member) noteEmptied(known *topology.Topology, shards []int) {
	m.emptied.Store(m.emptied.Load().With(known, shards, m.sys.Elapsed()))
	m.Node.Note(findings.EmptiedEvent,
		"A majority of the nodes went down, so all keys in "+groups.ShardPhrase(shards)+" were deleted.")
}
