package cluster

import (
	"slices"
	"strings"
	"time"

	"duva/cluster/member/clock"
	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/member/neighbours"
	"duva/cluster/peer"
	"duva/raft"
)

// Package neighbours knows the other nodes. This file connects it with the links.

// pulse sends a pulse to the connected nodes for which one is due. If there is no news, the pulse leaves together with
// the next message of a replica, which is usually the answer to a heartbeat, or at the next beat.
func (a *memberActor) pulse(news bool) {
	m, f := a.m, a.known()
	if sharers, sparse := a.neighbours.BeginRound(f, m.cfg.TTL, a.beats); sparse {
		m.sharers.Store(new(sharers))
	} else {
		m.sharers.Store(nil)
	}
	for _, to := range a.neighbours.Kept() {
		p, due := a.neighbours.PulseFor(f, to.Node)
		if !due {
			m.links.Flush(to.Node)
			continue
		}
		p.Cluster, p.Clock, p.Origins = m.self.Load().Repl, m.sys.NowMillis(), m.origins
		if news || p.Slow {
			m.links.Send(to.Node, peer.Pulse, p.Encode())
			continue
		}
		m.links.Flush(to.Node) // if nothing has left since the last pulse
		m.links.Queue(to.Node, peer.Pulse, p.Encode(), nil)
	}
}

// hearPulse handles the pulse of another node.
func (a *memberActor) hearPulse(from raft.NodeID, p *neighbours.Pulse) {
	if p.Cluster != a.m.self.Load().Repl {
		return
	}
	a.neighbours.Hear(a.known(), from, p)
	news := false
	for i := range p.Claims {
		c := &p.Claims[i]
		news = a.groups.Hear(from, c, p.Version, p.Slack(), a.now()) || news
		if a.groups.Has(c.Group) {
			a.tellRemoved(from, c)
		}
	}
	if news {
		a.publish()
	}
}

// tellRemoved informs a replica of this node that the leader of its group has removed it, or that its addition was never
// committed. A learner would not notice, because it sends nothing to which the group could answer. A replica whose
// group has split without it learns in the same way which node it can ask about its entries.
func (a *memberActor) tellRemoved(from raft.NodeID, c *groups.Claim) {
	report := a.groups.Report(c.Group)
	own := report.View.Self
	removed := own != 0 && c.Excludes(own)
	missedSplit := own == 0 && c.Highest != 0 && a.outlives(c.Group)
	if !removed && !missedSplit {
		return
	}
	fence := raft.Fence{Repl: a.m.self.Load().Repl, Group: c.Group}
	if a.m.cfg.InMemory() {
		fence.Branch = raft.BranchOf(c.Term)
		if fence.Branch != report.Standing.Branch {
			return // each branch gives the same ids again
		}
	}
	gone := raft.Message{Kind: raft.MsgGone, Fence: fence, To: own, Node: from, Term: c.Term, Subject: own}
	a.m.logs.host.Load().Receive(&gone)
}

// compareClocks updates the median of the members' clocks.
func (a *memberActor) compareClocks() {
	now, elapsed := a.m.sys.Clocks()
	offsets := make([]time.Duration, 0, 16) // on the stack, if that is enough
	offsets = append(offsets, clock.Offset(now, elapsed))
	a.m.clock.Update(a.neighbours.AppendClocks(offsets, elapsed), len(a.topo.Members))
}

// noteLink handles the beginning or the end of the connection to a node.
func (a *memberActor) noteLink(id raft.NodeID, up bool) {
	if up {
		a.neighbours.Connected(id)
		a.m.tellSentinelPort(id)
	} else {
		a.neighbours.Disconnected(id)
		if a.groups.Disconnected(id) {
			a.publish() // clients wait for the next leader instead of being sent to this node
		}
	}
	a.showAudience()
}

// greet learns the address of a node that has connected to this one or has answered it.
func (a *memberActor) greet(who *peer.Identity) {
	fellow := !a.homeless() && who.Repl == a.m.self.Load().Repl && who.Node != a.self()
	if fellow && a.quarantine().Avoids(who.Peer) {
		a.endQuarantine()
	}
	if fellow && a.neighbours.Greet(&a.topo, who, a.now()) {
		a.keep()
	}
}

// keep tells the links and the failure detector which nodes this one needs.
func (a *memberActor) keep() {
	if a.cloneCheck != nil {
		return
	}
	wanted, dropped := a.neighbours.Refresh(a.known())
	for _, id := range dropped {
		a.m.admission.use(func(g *admission) { g.Forget(id) })
	}
	a.connect(slices.DeleteFunc(wanted, func(to peer.Address) bool { return a.quarantine().Avoids(to.Peer) }))
	if w := a.m.watch.Load(); w != nil && a.watched != a.topo.Version {
		a.watched = a.topo.Version
		shown := a.topo
		shown.Members = a.shownMembers(&shown)
		w.SetTopology(&shown)
	}
}

// connect keeps connections to some nodes. One may greet this node before Start has set the links. Then the next
// publish connects to it.
func (a *memberActor) connect(all []peer.Address) {
	if a.m.linked.Load() && a.neighbours.Keep(all) {
		a.m.links.Keep(all)
	}
}

// findLost looks for the members without a connection. It asks the connected members for their addresses, and the
// addresses in join: the setting may have the new addresses of members, or names for them.
func (a *memberActor) findLost() {
	if q := a.quarantine(); q.Active() && q.Needless(clusterjoin.Process(a.m.Self()), a.topo.Members) {
		a.endQuarantine()
	}
	missing, linked := a.neighbours.CheckLinks(a.known())
	if len(missing) == 0 {
		a.auditJoin()
	}
	if len(missing) == 0 || a.life.forgotten || a.life.leaving {
		return
	}
	a.callMissing(missing, len(linked))
	source, warn := a.neighbours.Search(append(linked, a.joinAddresses()...), a.now())
	if warn {
		a.log.Warn("no other node of the cluster answers: start them or fix the network; if their addresses "+
			"changed, send this node CLUSTER MEET with one of the new addresses", "addresses", strings.Join(missing, ","))
	}
	if source == "" {
		return
	}
	a.ask(source, question{Kind: askWho}, func(_ peer.Identity, ans answer, _ error) {
		for _, address := range a.neighbours.Moved(a.known(), ans.Members) {
			a.askWho(address, func(*clusterjoin.Contact) {}) // an answer is enough: see greet
		}
	})
}

// addresses returns the addresses of all members for other nodes.
func (a *memberActor) addresses() []peer.Address { return a.neighbours.Addresses(&a.topo) }

// metaLeader returns the address of the meta group's leader, if another node leads it.
func (a *memberActor) metaLeader() string {
	id, known := a.known().Leader(groups.Meta)
	if m := a.topo.Member(id); known && m != nil && id != a.self() {
		return a.neighbours.Address(m)
	}
	return ""
}
