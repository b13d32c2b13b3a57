package clusterjoin

import (
	"slices"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/spreadkeys"
)

// Contact is an address's answer to a "who" request, or the reason why there was no answer.
type Contact struct {
	Target string // the address as it was given to this node
	Peer   string // the address that was dialed
	Err    error  // if not nil, the fields below, which describe the node that answered, are not valid
	From   Process

	Member  bool // it belongs to a cluster
	Free    bool // see Facts.Free
	Dump    bool // it has an RDB file, which a new cluster should take over
	Claims  bool // it is about to create a cluster
	Led     bool // it knows the meta group's leader
	Removed bool // its cluster has removed it
	Vacated bool // it serves no keys: see ReuseGuard

	Locked, Encrypted bool // whether it requires peers to know a key, and to use TLS; see peer.Door

	Spread spreadkeys.Choice // its spread-keys list

	Unproven bool     // it is in its CloneCheck, or in a Quarantine
	Avoided  []string // see Quarantine

	Members    []Address
	Deployment *DeploymentInfo // nil if it runs an older release
	Verdict    Verdict         // its Admission's verdict on the process that asked
}

// inCluster reports whether the contact has reported its cluster's ID.
func (c *Contact) inCluster() bool { return c.Err == nil && c.Member && c.From.Repl != Cluster{} }

// lastCluster returns the contact's current or former cluster, and its members' addresses. A single-node cluster
// doesn't count, because a wrong command line is enough to create one.
func (c *Contact) lastCluster() (Cluster, []string) {
	switch {
	case len(c.Members) > 1:
		return c.From.Repl, peersOf(c.Members)
	case c.Deployment != nil:
		return c.Deployment.Former, c.Deployment.Home
	}
	return Cluster{}, nil
}

// knows reports whether an address belongs to a member of the contact's cluster, or is in the contact's join setting.
func (c *Contact) knows(address string) bool {
	return slices.ContainsFunc(c.Members, func(m Address) bool { return m.Peer == address }) ||
		c.Deployment != nil && slices.Contains(c.Deployment.Join, address)
}

func peersOf(members []Address) []string {
	return sliceutil.Map(members, func(m Address) string { return m.Peer })
}
