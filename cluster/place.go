package cluster

import (
	"cmp"
	"time"

	"duva/cluster/member/groups"
	"duva/cluster/member/moves"
	"duva/cluster/member/placement"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

// Packages placement and moves decide where replicas belong and when they move. This file proposes their plans, and
// passes their orders to the replicas.

// moveFacts returns the present knowledge on which moves depend.
func (a *memberActor) moveFacts() moves.Facts {
	known := a.known()
	return moves.Facts{
		Facts: known, Neighbours: &a.neighbours, Dead: a.m.dead,
		Life: a.m.self.Load().Life, Changed: a.meta.settled, Splitting: a.splits.Proceeds(known),
		ReplaceAfter: a.m.Node.Config().ReplaceAfter, InMemory: a.m.cfg.InMemory(), Founders: a.firstCopies.Founders(),
	}
}

// plan proposes new places for the shards' replicas, if this node leads the meta group.
func (a *memberActor) plan() {
	if !a.mayPlan() || len(a.afterSurvey) > 0 {
		return
	}
	places := placement.Plan(a.moveFacts().Input())
	copied := placement.Copied(&a.topo, places)
	if len(copied) == 0 {
		a.m.waitingCopies.Store(nil)
		a.proposePlaces(places)
		return
	}
	version := a.topo.Version
	a.surveyed(func(in *placement.Input) {
		if !a.mayPlan() || a.topo.Version != version {
			return
		}
		places := placement.Plan(in)
		if len(places) == 0 && a.survey.Complete {
			a.m.noteCopiesWaiting(groups.ShardList(copied))
		}
		a.proposePlaces(places)
	})
}

func (a *memberActor) mayPlan() bool {
	return a.groups.LeadsMeta() && a.topo.Version != 0 && !a.meta.busy
}

func (a *memberActor) proposePlaces(places []topology.Place) {
	if len(places) > 0 {
		a.proposeOwn(&topology.Entry{Kind: topology.PlaceEntry, Base: a.topo.Version, Places: places})
	}
}

// levelTime is the time without a change or restart of members after which the level rises. Then no node can return to
// the release before.
const levelTime = 24 * time.Hour

// raise proposes the next level if all members have known it for levelTime.
func (a *memberActor) raise() {
	if !a.mayPlan() || a.now()-a.meta.settled < levelTime {
		return
	}
	next := a.topo.NextLevel()
	if next == 0 {
		return
	}
	a.log.Info("raising the feature level, because all nodes support it; a rollback to an older release is no longer "+
		"possible", "level", next)
	a.proposeOwn(&topology.Entry{Kind: topology.LevelEntry, Number: next})
}

// removeReplaced removes a silent member if a new member has the same address.
func (a *memberActor) removeReplaced() {
	if !a.mayPlan() {
		return
	}
	if e := a.moveFacts().RemoveReplaced(); e != nil {
		a.log.Info("removing an unreachable node, because a new node has taken over its address",
			"node", idText(e.Node.ID), "address", a.topo.Member(e.Node.ID).Peer)
		a.proposeOwn(e)
	}
}

// step takes the next step towards the wanted members, in each group that this node leads.
func (a *memberActor) step() {
	f := a.moveFacts()
	for g := range raft.Group(len(f.Reports)) {
		switch order := a.mover.Next(f, g); {
		case order.ReleaseFirst:
			resume := func(peer.Identity, answer, error) { a.mover.Resume(g) }
			a.ask(a.neighbours.Of(order.Node).Address, question{Kind: askRelease, Group: g}, resume)
		case order.Kind != placement.None:
			a.take(order)
		}
	}
}

// take passes an order to the replica of its group.
func (a *memberActor) take(order moves.Order) {
	id := a.await(func(o raft.Outcome) {
		a.mover.Ended(order.Group, o.Result, a.now())
		a.logStep(order, o)
	})
	var sent bool
	if order.Kind == placement.Transfer {
		sent = a.transfer(order.Group, order.Replica, id)
	} else {
		sent = a.m.logs.host.Load().Change(order.Group, order.Change(id))
	}
	if !sent {
		delete(a.waiting, id)
		a.mover.Resume(order.Group)
	}
}

// logStep logs the end of a step.
func (a *memberActor) logStep(order moves.Order, o raft.Outcome) {
	if o.Result != raft.Committed {
		why := o.Why.String()
		if o.Result == raft.Unknown {
			why = "the outcome is not known yet"
		}
		a.log.Info("replica move or leadership transfer did not complete; will retry",
			"of", placement.Name(order.Group), "step", order.Kind, "node", idText(order.Node),
			"address", addressIn(&a.topo, order.Node), "reason", why)
		return
	}
	if !a.summary.Add(order) {
		return
	}
	address := addressIn(&a.topo, order.Node)
	if a.topo.Member(order.Node) == nil { // it was removed from the cluster before its replicas were
		address = cmp.Or(a.neighbours.Of(order.Node).Address, address)
	}
	a.later(moves.SummaryTime, func(a *memberActor) {
		message, of := a.summary.Take(order)
		if len(of) > 0 { // otherwise this node has left the cluster meanwhile
			a.log.Info(message, "of", groups.Names(of, len(a.topo.Shards)), "node", idText(order.Node), "address", address)
		}
	})
}

// partLater replies to CLUSTER FORGET when no group needs the node any more, so that the operator may switch it off.
func (a *memberActor) partLater(id raft.NodeID, until time.Duration, reply func(string)) {
	topo := a.topo.Version // a leader that follows an older topology could still make the node a voter
	a.when(func() bool { return a.metaLeader() != "" || a.known().Needs(id, topo) == "" }, until, func() {
		switch why, leader := a.known().Needs(id, topo), a.metaLeader(); {
		case leader != "": // this node has led the meta group, and does not learn the members of all groups any more
			a.runAt(leader, []string{"cluster", "forget", idText(id)}, func(text string) {
				if text == noMetaLeader && a.now() < until { // the successor has yet to commit its first entry
					a.later(retryPause, func(a *memberActor) { a.partLater(id, until, reply) })
					return
				}
				if text == noMetaLeader {
					text = "-TRYAGAIN the node is forgotten, but the meta group has no leader now"
				}
				reply(text)
			})
		case why == "":
			reply("OK")
		default:
			reply("-TRYAGAIN the node is forgotten, but " + why)
		}
	})
}
