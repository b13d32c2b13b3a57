package cluster

import (
	"slices"

	"duva/cluster/crossnode/settings"
	"duva/cluster/findings"
	"duva/cluster/level"
	"duva/cluster/member/shareddefs"
	"duva/cluster/topology"
	"duva/config"
)

// If the members' eviction policies differ, the one that evicts least applies. Package settings determines that policy.
// This file passes it to the server, and stores the members' policies in the meta group.

// strictestPolicy is the policy that limits this node's evictions.
type strictestPolicy struct {
	policy config.Policy
	node   string // the ID of a member that has it; empty if the policy is shared
}

// PolicyChanged implements settings.Cluster.
func (p settingsPort) PolicyChanged() {
	if !p.m.linked.Load() { // a restart applies the stored policy before the actor exists; its beats catch up
		return
	}
	p.m.certainly(answered{func(a *memberActor) {
		a.announcePolicy()
		a.limitEviction()
	}})
}

// policies returns what this node has heard about the members' policies.
func (a *memberActor) policies() []settings.Peer {
	all := make([]settings.Peer, len(a.topo.Members))
	for i, member := range a.topo.Members {
		p := &all[i]
		p.ID, p.Name = idText(member.ID), a.m.stableName(member)
		if member.ID == a.self() {
			p.Policy, p.Current = a.m.Node.Config().MaxMemoryPolicy, true
		} else {
			heard, current := a.neighbours.Policy(member.ID, a.now())
			p.Policy, p.Current = config.Policy(heard), current
		}
	}
	return all
}

// keepPolicies does the periodic work. News of a policy is applied at once, so the limit needs no review at every beat.
func (a *memberActor) keepPolicies() {
	a.announcePolicy()
	a.storePolicies()
	if a.beats%4 == 0 {
		a.limitEviction()
	}
}

// announcePolicy sends this node's settings to the members that don't know its policy yet.
func (a *memberActor) announcePolicy() {
	a.sendSettings(a.neighbours.AnnouncePolicy(a.known(), string(a.m.Node.Config().MaxMemoryPolicy)))
}

// limitEviction keeps the server from evicting keys that any member's policy protects.
func (a *memberActor) limitEviction() {
	before, next := a.settings.strictest, strictestPolicy{}
	next.policy, next.node = a.settings.values(a.m).Strictest(a.policies())
	a.settings.strictest = next
	if next.policy.Protection() != before.policy.Protection() {
		a.m.Node.LimitEviction(next.policy.Protection())
	}
}

// storePolicies updates the records of the members' policies, if this node leads the meta group.
func (a *memberActor) storePolicies() {
	changes := func() []topology.TextChange {
		if !a.groups.LeadsMeta() {
			return nil
		}
		return a.settings.values(a.m).PolicyChanges(a.policies())
	}
	if a.topo.Level >= level.Policies && !a.edits.Busy() && len(changes()) > 0 {
		a.queueEdit(ownEdit(shareddefs.Settings, changes, func(error) {})) // on error, a later beat retries
	}
}

// withStrictestPolicy marks a difference in policies that limits evictions, and adds one for an unreachable member.
func (a *memberActor) withStrictestPolicy(all []findings.Difference) []findings.Difference {
	own, strictest := a.m.Node.Config().MaxMemoryPolicy, a.settings.strictest
	id, _ := parseID(strictest.node)
	member := a.topo.Member(id)
	if i := slices.IndexFunc(all, func(d findings.Difference) bool { return d.Setting == settings.Policy }); i >= 0 {
		all[i].LimitsEviction = config.Policy(all[i].Other).Protection() != own.Protection()
		return all
	}
	if member == nil || strictest.policy.Protection() <= own.Protection() {
		return all
	}
	return append(all, findings.Difference{
		Setting: settings.Policy, Own: string(own), Other: string(strictest.policy), Nodes: []string{member.Client},
		LimitsEviction: true,
	})
}
