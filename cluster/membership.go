package cluster

import (
	"duva/cluster/internal/clusterjoin"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/peer"
	"duva/config"
)

// Package clusterjoin decides which cluster a node joins and which process speaks for it, but it asks no node and reads
// no state. This file translates the state of the member actor and the answers of other nodes for it.

// facts describes this node.
func (a *memberActor) facts() clusterjoin.Facts {
	meta := a.groups.Report(groups.Meta)
	return clusterjoin.Facts{
		Self: clusterjoin.Process(a.m.Self()), Now: a.now(),
		Version: a.topo.Version, Members: len(a.topo.Members), Listed: a.topo.Member(a.self()) != nil,
		Led: a.known().Led(groups.Meta), Leads: a.groups.LeadsMeta(),
		Votes: groups.Votes(meta), Promised: meta.View.Last > 0,
		Created: a.life.created, TakesOver: a.life.takesOver, Restoring: a.restore.mark.Running(),
		Written:   a.m.Node.Written(),
		Forgotten: a.life.forgotten, Abandoned: a.life.abandoned, Stopping: a.life.leaving,
	}
}

// askWho asks who runs at an address.
func (a *memberActor) askWho(address string, then func(*clusterjoin.Contact)) {
	a.ask(address, question{Kind: askWho}, func(from peer.Identity, ans answer, err error) {
		then(contactOf(address, from, &ans, err))
	})
}

// contactOf returns the outcome of a question to an address.
func contactOf(address string, from peer.Identity, ans *answer, err error) *clusterjoin.Contact {
	if err != nil && err != errOtherNode {
		return &clusterjoin.Contact{Target: address, Peer: address, Err: err}
	}
	return &clusterjoin.Contact{
		Target: address, Peer: address, From: clusterjoin.Process(from),
		Member: ans.Member, Free: ans.Free, Dump: ans.Dump, Claims: ans.Claims, Led: ans.Led, Removed: ans.Removed,
		Locked: ans.Locked, Encrypted: ans.Encrypted, Vacated: ans.Vacated, Spread: ans.Spread.Choice,
		Members: listOf(ans.Members), Deployment: ans.Ties, Verdict: ans.Verdict,
	}
}

// contactsOf returns the outcomes of gather.
func contactsOf(all []response) []clusterjoin.Contact {
	return sliceutil.Map(all, func(r response) clusterjoin.Contact {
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
	a.whenJudged(from, 0, func(verdict clusterjoin.Verdict) {
		if verdict.Accepts() {
			a.greet(&from)
		}
	})
}

// recordMembers passes on the members of a new topology.
func (a *memberActor) recordMembers() {
	a.m.admission.use(func(g *admission) { g.Record(a.topo.Members) })
	members := make([]clusterjoin.Address, len(a.topo.Members))
	for i, m := range a.topo.Members {
		members[i] = clusterjoin.Address{Node: m.ID, Peer: m.Peer}
	}
	a.discovery.Deployment.RecordMembers(a.m.Self().Repl, members)
}

// joinAddresses returns the addresses for other nodes of the servers at which this node looks for its cluster.
func (a *memberActor) joinAddresses() []string {
	return sliceutil.Map(a.discovery.Targets, config.PeerAddress)
}

func listOf(members []peer.Address) []clusterjoin.Address {
	return sliceutil.Map(members, func(m peer.Address) clusterjoin.Address { return clusterjoin.Address(m) })
}

func addressesOf(members []clusterjoin.Address) []peer.Address {
	return sliceutil.Map(members, func(m clusterjoin.Address) peer.Address { return peer.Address(m) })
}

// storageMark returns clusterjoin.MemoryMark or 0, as the settings require.
func storageMark(cfg *config.Config) int {
	if cfg.InMemory() {
		return clusterjoin.MemoryMark
	}
	return 0
}
