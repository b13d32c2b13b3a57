package cluster

import (
	"duva/cluster/internal/lists"
	"duva/cluster/internal/member/groups"
	"duva/cluster/internal/membership"
	"duva/cluster/peer"
	"duva/config"
)

// Package membership decides which cluster a node joins and which process speaks for it, but it asks no node and reads
// no state. This file translates the state of the member actor and the answers of other nodes for it.

// facts describes this node.
func (a *memberActor) facts() membership.Facts {
	meta := a.groups.Report(groups.Meta)
	return membership.Facts{
		Self: membership.Process(a.m.Self()), Now: a.now(),
		Version: a.topo.Version, Members: len(a.topo.Members), Listed: a.topo.Member(a.self()) != nil,
		Led: a.known().Led(groups.Meta), Leads: a.groups.LeadsMeta(),
		Votes: groups.Votes(meta), Promised: meta.View.Last > 0,
		Created: a.life.created, TakesOver: a.life.takesOver, Restoring: a.restore.mark.Running(),
		Written:   a.m.Node.Written(),
		Forgotten: a.life.forgotten, Abandoned: a.life.abandoned, Stopping: a.life.leaving,
	}
}

// askWho asks who runs at an address.
func (a *memberActor) askWho(address string, then func(*membership.Contact)) {
	a.ask(address, question{Kind: askWho}, func(from peer.Identity, ans answer, err error) {
		then(contactOf(address, from, &ans, err))
	})
}

// contactOf returns the outcome of a question to an address.
func contactOf(address string, from peer.Identity, ans *answer, err error) *membership.Contact {
	if err != nil && err != errOtherNode {
		return &membership.Contact{Target: address, Peer: address, Err: err}
	}
	return &membership.Contact{
		Target: address, Peer: address, From: membership.Process(from),
		Member: ans.Member, Free: ans.Free, Dump: ans.Dump, Claims: ans.Claims, Led: ans.Led, Removed: ans.Removed,
		Locked: ans.Locked, Encrypted: ans.Encrypted, Vacated: ans.Vacated, Spread: ans.Spread.Choice,
		Members: listOf(ans.Members), Deployment: ans.Ties, Verdict: ans.Verdict,
	}
}

// contactsOf returns the outcomes of gather.
func contactsOf(all []response) []membership.Contact {
	return lists.Map(all, func(r response) membership.Contact {
		return *contactOf(r.to.Peer, r.from, &r.answer, r.err)
	})
}

// heard learns from any answer: the address of a member, or that another cluster has an address of this one.
func (a *memberActor) heard(address string, from peer.Identity, ans *answer) {
	if from.Repl != a.m.Self().Repl {
		a.discovery.Deployment.Observe(a.facts(), a.joinAddresses(), contactOf(address, from, ans, nil))
		return
	}
	a.hearSpread(ans.Spread)
	a.whenJudged(from, 0, func(verdict membership.Verdict) {
		if verdict.Accepts() {
			a.greet(&from)
		}
	})
}

// recordMembers passes on the members of a new topology.
func (a *memberActor) recordMembers() {
	a.m.admission.use(func(g *admission) { g.Record(a.topo.Members) })
	members := make([]membership.Address, len(a.topo.Members))
	for i, m := range a.topo.Members {
		members[i] = membership.Address{Node: m.ID, Peer: m.Peer}
	}
	a.discovery.Deployment.RecordMembers(a.m.Self().Repl, members)
}

// joinAddresses returns the addresses for other nodes of the servers at which this node looks for its cluster.
func (a *memberActor) joinAddresses() []string {
	return lists.Map(a.discovery.Targets, config.PeerAddress)
}

func listOf(members []peer.Address) []membership.Address {
	return lists.Map(members, func(m peer.Address) membership.Address { return membership.Address(m) })
}

func addressesOf(members []membership.Address) []peer.Address {
	return lists.Map(members, func(m membership.Address) peer.Address { return peer.Address(m) })
}

// storageMark returns membership.MemoryMark or 0, as the settings require.
func storageMark(cfg *config.Config) int {
	if cfg.InMemory() {
		return membership.MemoryMark
	}
	return 0
}
