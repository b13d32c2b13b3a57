package clusterjoin

import (
	"slices"
	"time"

	"duva/raft"
)

const (
	// coexistence is longer than a node may believe in a leader that has ended.
	coexistence = 2 * time.Second

	// Beyond these limits, Deployment forgets the oldest clusters and addresses.
	maxClusters  = 32
	maxAddresses = 2 * raft.MaxMembers
)

// Deployment keeps a node from joining the wrong cluster. With containers, an address in the setting join may pass to a
// server of an unrelated cluster, and a node that joined it would give its clients the keys of other people.
//
// The id of the cluster is not enough to tell, because a cluster in memory that loses its majority forms again with a
// new id. Another cluster is foreign if
//
//   - it has run beside the cluster of this node while that had a leader, so it cannot be its replacement, or
//   - the answering node is not of this deployment, and at least half of its members have addresses that the
//     deployment has not used, or
//   - a node of this deployment says so.
//
// A node is of this deployment if it knows the address of this one, or has another server in join in common with it.
// The zero value knows no deployment, and therefore no foreign cluster.
type Deployment struct {
	former    Cluster  // the latest cluster of this node that had several members
	addresses []string // their addresses

	related          []Cluster // those of nodes of this deployment
	relatedAddresses []string  // the addresses of their members

	foreign         []Cluster
	reportedForeign []Cluster // by such nodes. They are not passed on, so a wrong judgement does not spread
	seen            []firstSeen
}

// firstSeen is the first answer of another cluster while that of this node had a leader.
type firstSeen struct {
	cluster Cluster
	at      time.Duration
}

// DeploymentInfo is the part of its Deployment that a node sends to others, as JSON.
type DeploymentInfo struct {
	Join    []string  `json:",omitempty"` // as addresses for other nodes
	Former  Cluster   `json:",omitzero"`  // with Home: the last cluster of a node that has no fellow members now
	Home    []string  `json:",omitempty"`
	Foreign []Cluster `json:",omitempty"`
}

// RecordMembers notes the members of this node's cluster.
func (d *Deployment) RecordMembers(cluster Cluster, members []Address) {
	if len(members) > 1 {
		d.former, d.addresses = cluster, peersOf(members)
	}
}

// Info returns the DeploymentInfo of this node.
func (d *Deployment) Info(f Facts, join []string) *DeploymentInfo {
	t := &DeploymentInfo{Join: join, Foreign: d.foreign}
	if f.Members < 2 {
		t.Former, t.Home = d.former, d.addresses
	}
	return t
}

// Foreign reports whether this node knows a cluster as foreign.
func (d *Deployment) Foreign(cluster Cluster) bool {
	return slices.Contains(d.foreign, cluster) || slices.Contains(d.reportedForeign, cluster)
}

// Observe takes an answer that this node has got as a member. Only the addresses of members and of join count.
func (d *Deployment) Observe(f Facts, join []string, c *Contact) {
	ours := slices.Contains(d.addresses, c.Peer) || slices.Contains(join, c.Peer)
	if !ours || !c.inCluster() || c.From.Repl == f.Self.Repl || f.Members < 2 {
		return
	}
	if !sameDeployment(f.Self, join, c) {
		d.examine(join, c)
	}
	i := slices.IndexFunc(d.seen, func(s firstSeen) bool { return s.cluster == c.From.Repl })
	switch {
	case !f.Led:
	case i < 0:
		d.seen = appendRecent(d.seen, firstSeen{c.From.Repl, f.Now}, maxClusters)
	case f.Now >= d.seen[i].at+coexistence:
		d.foreign = remember(d.foreign, maxClusters, c.From.Repl)
	}
}

// observeRound takes the answers that a node without a cluster has got from the addresses in join.
func (d *Deployment) observeRound(self Process, join []string, all []Contact) {
	named := slices.Clone(join)
	for i := range all {
		c := &all[i]
		if c.Err != nil {
			continue
		}
		named = append(named, c.From.Peer)
		if c.From.Node != self.Node && sameDeployment(self, join, c) {
			d.learnFrom(c)
		}
	}
	for i := range all {
		d.examine(named, &all[i])
	}
}

// learnFrom learns from a node of this deployment.
func (d *Deployment) learnFrom(c *Contact) {
	cluster, addresses := c.lastCluster()
	d.related = remember(d.related, maxClusters, cluster, c.From.Repl)
	d.relatedAddresses = remember(d.relatedAddresses, maxAddresses, addresses...)
	if c.Deployment != nil {
		d.reportedForeign = remember(d.reportedForeign, maxClusters, c.Deployment.Foreign...)
	}
}

// doubts reports whether this node knows its deployment, and nothing connects the cluster of a contact with it.
func (d *Deployment) doubts(c *Contact) bool {
	return c.inCluster() && len(d.addresses)+len(d.relatedAddresses) > 0 &&
		c.From.Repl != d.former && !slices.Contains(d.related, c.From.Repl)
}

// examine judges a doubtful cluster by the addresses of its members. named are the addresses in join.
func (d *Deployment) examine(named []string, c *Contact) {
	if !d.doubts(c) {
		return
	}
	used := slices.Concat(d.addresses, d.relatedAddresses, named, []string{c.From.Peer})
	others := slices.DeleteFunc(peersOf(c.Members), func(p string) bool { return slices.Contains(used, p) })
	if len(others) > 0 && 2*len(others) >= len(c.Members) {
		d.foreign = remember(d.foreign, maxClusters, c.From.Repl)
	}
}

// sameDeployment reports whether a contact is connected with this node by more than its own address, which it may have
// inherited.
func sameDeployment(self Process, join []string, c *Contact) bool {
	if c.knows(self.Peer) {
		return true
	}
	if c.Deployment == nil {
		return false
	}
	shared := func(address string) bool { return address != c.Peer && slices.Contains(c.Deployment.Join, address) }
	return slices.Contains(c.Deployment.Home, self.Peer) || slices.ContainsFunc(join, shared) ||
		len(join) > 0 && slices.Equal(join, c.Deployment.Join)
}

// remember adds the elements that a list lacks, and drops the oldest ones beyond the limit.
func remember[T comparable](list []T, limit int, elements ...T) []T {
	for _, e := range elements {
		if !slices.Contains(list, e) {
			list = appendRecent(list, e, limit)
		}
	}
	return list
}
