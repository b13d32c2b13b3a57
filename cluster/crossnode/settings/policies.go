package settings

import (
	"maps"
	"slices"

	"duva/cluster/topology"
	"duva/config"
)

// An eviction deletes a key on all replicas, so no node may evict what another member's policy protects, even while
// that member is unreachable. The members send each other their policies (see Compared), and the meta group's leader
// stores what it hears, so that the knowledge survives restarts:
//
//	policy 4f07...   noeviction

// Policy is the name of the setting that selects the eviction policy.
const Policy = "maxmemory-policy"

const policyPrefix = "policy "

// Peer is what a node has heard about the eviction policy of a member, which may be the node itself.
type Peer struct {
	ID      string
	Name    string        // the name under which the member stores its startup values
	Policy  config.Policy // the last one heard; empty if none
	Current bool          // the member is responding, so Policy is up to date
}

// Strictest returns the policy that evicts least among all members, and the ID of a member that has it. The ID is empty
// if the policy is a shared value. Records of nodes that are not among the members count until the leader deletes them,
// because a node that has just restarted doesn't know all members yet.
func (n *Node) Strictest(members []Peer) (policy config.Policy, id string) {
	if count, shared := n.lookup(Policy); count > 0 {
		return config.Policy(shared), ""
	}
	consider := func(p config.Policy, of string) {
		if p.Protection() > policy.Protection() || p.Protection() == policy.Protection() && of < id {
			policy, id = p, of
		}
	}
	recorded := 0
	for _, m := range members {
		if n.policies[m.ID] != "" {
			recorded++
		}
		consider(n.policyOf(m), m.ID)
	}
	if recorded < len(n.policies) {
		for _, former := range n.strangers(members) {
			consider(n.policies[former], former)
		}
	}
	return policy, id
}

// policyOf returns the best knowledge of a member's policy, or "".
func (n *Node) policyOf(m Peer) config.Policy {
	if m.Current {
		return m.Policy
	}
	if recorded := n.policies[m.ID]; recorded != "" {
		return recorded
	}
	if m.Policy != "" {
		return m.Policy
	}
	return config.Policy(Parse(n.stored[nodePrefix+m.Name])[Policy])
}

// strangers returns the sorted IDs of the nodes that have a policy record, but are not among the members.
func (n *Node) strangers(members []Peer) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(n.policies)), func(id string) bool {
		return slices.ContainsFunc(members, func(m Peer) bool { return m.ID == id })
	})
}

// PolicyChanges returns the changes that bring the members' policy records up to date. There are none once the policy
// is shared, because the records then have no effect.
func (n *Node) PolicyChanges(members []Peer) (changes []topology.TextChange) {
	if count, _ := n.lookup(Policy); count > 0 {
		return nil
	}
	recorded := 0
	for _, m := range members {
		if n.policies[m.ID] != "" {
			recorded++
		}
		if m.Current && m.Policy != n.policies[m.ID] {
			text := topology.Text{Name: policyPrefix + m.ID, Body: string(m.Policy)}
			changes = append(changes, topology.TextChange{Text: text})
		}
	}
	if recorded < len(n.policies) {
		for _, id := range n.strangers(members) {
			changes = append(changes, topology.TextChange{Name: policyPrefix + id, Delete: true})
		}
	}
	return changes
}
