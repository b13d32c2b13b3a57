package cluster

import (
	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/peer"
	"duva/config"
)

// Package clusterjoin decides which cluster a node joins and which process may act as that node, but it does no I/O and
// reads no state itself. This file supplies it with the member actor's state and with other nodes' answers.

// facts describes this node's state for package clusterjoin.
func (a *memberActor) facts() clusterjoin.Facts {
	meta := a.groups.Report(groups.Meta)
	return clusterjoin.Facts{
		Self: clusterjoin.Process(a.m.Self()), Now: a.now(),
		Version: a.topo.Version, Members: len(a.topo.Members), Listed: a.topo.Member(a.self()) != nil,
		Led: a.known().Led(groups.Meta), Leads: a.groups.LeadsMeta(),
		Votes: groups.Votes(meta), HasEntries: meta.View.Last > 0,
		Created: a.life.created, TakesOver: a.life.takesOver, Restoring: a.restore.mark.Running(),
		Written:   a.m.Node.Written(),
		Forgotten: a.life.forgotten, Abandoned: a.life.abandoned, Stopping: a.life.leaving,
	}
}

// askWho asks the process at address to identify itself.
func (a *memberActor) askWho(address string, then func(*clusterjoin.Contact)) {
	a.ask(address, question{Kind: askWho}, func(from peer.Identity, ans answer, err error) {
		then(contactOf(address, from, &ans, err))
	})
}

// contactOf converts the answer or error from an address to a clusterjoin.Contact.
func contactOf(address string, from peer.Identity, ans *answer, err error) *clusterjoin.Contact {
	if err != nil && err != errOtherNode {
		return &clusterjoin.Contact{Target: address, Peer: address, Err: err}
	}
	return &clusterjoin.Contact{
		Target: address, Peer: address, From: clusterjoin.Process(from),
		Member: ans.Member, Free: ans.Free, Dump: ans.Dump, Claims: ans.Claims, Led: ans.Led, Removed: ans.Removed,
		Locked: ans.Locked, Encrypted: ans.Encrypted, Vacated: ans.Vacated, Spread: ans.Spread.Choice,
		Members: listOf(ans.Members), Deployment: ans.Ties, Verdict: ans.Verdict,
		Unproven: ans.Unproven, Avoided: ans.Avoided,
	}
}

// contactsOf converts the responses from gather to Contacts.
func contactsOf(all []response) []clusterjoin.Contact {
	return sliceutil.Map(all, func(r response) clusterjoin.Contact {
		return *contactOf(r.to.Peer, r.from, &r.answer, r.err)
	})
}

// heard processes any answer from another node. If the node is in this cluster, heard learns its address and its
// spread-keys list. Otherwise it checks whether another cluster is using one of this cluster's addresses.
func (a *memberActor) heard(address string, kind questionKind, from peer.Identity, ans *answer) {
	if from.Repl != a.m.Self().Repl {
		a.discovery.Deployment.Observe(a.facts(), a.joinAddresses(), contactOf(address, from, ans, nil))
		return
	}
	if a.quarantine().Avoids(address) { // the clone check has looked for this node's original there
		return
	}
	if kind == askWho || ans.Leader != "" {
		a.hearFellow(&from, ans.Unproven, ans.Avoided)
	}
	a.hearSpread(ans.Spread)
	a.whenJudged(from, 0, func(verdict clusterjoin.Verdict) {
		if verdict.Accepts() {
			a.greet(&from)
		}
	})
}

// recordMembers passes a new topology's members to the admission policy and to discovery.
func (a *memberActor) recordMembers() {
	a.m.admission.use(func(g *admission) { g.Record(a.topo.Members) })
	members := make([]clusterjoin.Address, len(a.topo.Members))
	for i, m := range a.topo.Members {
		members[i] = clusterjoin.Address{Node: m.ID, Peer: m.Peer}
	}
	a.discovery.Deployment.RecordMembers(a.m.Self().Repl, members)
}

// joinAddresses returns the cluster port addresses of the servers that this node contacts to find its cluster.
func (a *memberActor) joinAddresses() []string {
	return sliceutil.Map(a.discovery.Targets, config.PeerAddress)
}

func listOf(members []peer.Address) []clusterjoin.Address {
	return sliceutil.Map(members, func(m peer.Address) clusterjoin.Address { return clusterjoin.Address(m) })
}

func addressesOf(members []clusterjoin.Address) []peer.Address {
	return sliceutil.Map(members, func(m clusterjoin.Address) peer.Address { return peer.Address(m) })
}

// storageMark returns clusterjoin.MemoryMark for an in-memory node, and 0 otherwise.
func storageMark(cfg *config.Config) int {
	if cfg.InMemory() {
		return clusterjoin.MemoryMark
	}
	return 0
}
