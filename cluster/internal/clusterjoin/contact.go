package clusterjoin

import (
	"slices"

	"duva/cluster/internal/memberstate/spreadkeys"
	"duva/cluster/internal/sliceutil"
)

// Contact is the answer of an address to the question who, or the reason why there is none.
type Contact struct {
	Target string // as it was named to this node
	Peer   string // the address that was dialled
	Err    error  // if it is not nil, the other fields do not count
	From   Process

	Member  bool // it belongs to a cluster
	Free    bool // see Facts.Free
	Dump    bool // it has a dump, which a new cluster should take over
	Claims  bool // it is about to create a cluster
	Led     bool // it knows a leader of the meta group
	Removed bool // its cluster has removed it
	Vacated bool // it serves no keys: see ReuseGuard

	Locked, Encrypted bool // see peer.Door

	Spread spreadkeys.Choice // its list of spread-keys

	Members    []Address
	Deployment *DeploymentInfo // nil: its release is older
	Verdict    Verdict         // of its Admission on the asking process
}

// inCluster reports whether the contact has named its cluster.
func (c *Contact) inCluster() bool { return c.Err == nil && c.Member && c.From.Repl != Cluster{} }

// lastCluster returns the cluster of the contact or its last one, and the addresses of the members. A cluster of one
// does not count, because a wrong command line is enough to create it.
func (c *Contact) lastCluster() (Cluster, []string) {
	switch {
	case len(c.Members) > 1:
		return c.From.Repl, peersOf(c.Members)
	case c.Deployment != nil:
		return c.Deployment.Former, c.Deployment.Home
	}
	return Cluster{}, nil
}

// knows reports whether an address is that of a member of the contact's cluster, or in its setting join.
func (c *Contact) knows(address string) bool {
	return slices.ContainsFunc(c.Members, func(m Address) bool { return m.Peer == address }) ||
		c.Deployment != nil && slices.Contains(c.Deployment.Join, address)
}

func peersOf(members []Address) []string {
	return sliceutil.Map(members, func(m Address) string { return m.Peer })
}
