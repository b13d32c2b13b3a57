package clusterjoin

import (
	"slices"
	"time"

	"duva/raft"
)

const (
	// coexistence is how long another cluster must run alongside ours to count as foreign. It is longer than a node can
	// keep believing in a leader that is gone.
	coexistence = 2 * time.Second

	// Beyond these limits, Deployment forgets the oldest clusters and addresses.
	maxClusters  = 32
	maxAddresses = 2 * raft.MaxMembers
)

// Deployment keeps a node from joining the wrong cluster. With containers, an address in the join setting can be
// reassigned to a server in an unrelated cluster, and a node that joined it would serve other people's keys to its
// clients.
//
// A deployment is a set of servers that are meant to form one cluster. Another node is part of this deployment if it
// knows this node's address, or if the two join settings have a third server in common or are identical.
//
// Comparing cluster IDs is not enough, because an in-memory cluster that loses its quorum re-forms with a new ID.
// Another cluster is foreign if any of these holds:
//
//   - It ran at the same time as this node's cluster while ours had a leader, so it cannot be our replacement.
//   - The answering node is not part of this deployment, and at least half of its cluster's members have addresses that
//     the deployment has never used.
//   - A node in this deployment says so.
//
// The zero value knows no deployment, and therefore no foreign clusters.
type Deployment struct {
	former    Cluster  // this node's most recent cluster that had several members
	addresses []string // the addresses of those members

	related          []Cluster // the clusters of other nodes in this deployment
	relatedAddresses []string  // the addresses of their members

	foreign         []Cluster
	reportedForeign []Cluster // foreign according to other nodes; not passed on, so that a mistake doesn't spread
	seen            []firstSeen
}

// firstSeen records when another cluster first answered while this node's cluster had a leader.
type firstSeen struct {
	cluster Cluster
	at      time.Duration
}

// DeploymentInfo is the part of a Deployment that a node sends to other nodes, as JSON.
type DeploymentInfo struct {
	Join    []string  `json:",omitempty"` // the join setting, as peer addresses
	Former  Cluster   `json:",omitzero"`  // the node's last cluster, if it is now alone; Home lists its members
	Home    []string  `json:",omitempty"`
	Foreign []Cluster `json:",omitempty"`
}

// RecordMembers records the members of this node's cluster.
func (d *Deployment) RecordMembers(cluster Cluster, members []Address) {
	if len(members) > 1 {
		d.former, d.addresses = cluster, peersOf(members)
	}
}

// Info returns this node's DeploymentInfo.
func (d *Deployment) Info(f Facts, join []string) *DeploymentInfo {
	t := &DeploymentInfo{Join: join, Foreign: d.foreign}
	if f.Members < 2 {
		t.Former, t.Home = d.former, d.addresses
	}
	return t
}

// Foreign reports whether a cluster is known to be foreign.
func (d *Deployment) Foreign(cluster Cluster) bool {
	return slices.Contains(d.foreign, cluster) || slices.Contains(d.reportedForeign, cluster)
}

// Observe processes an answer that this node received as a member. It ignores the answer unless its address belongs to
// a member or is in the join setting.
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

// observeRound processes the answers that a node without a cluster received from the addresses in join.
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

// learnFrom adopts what a node in this deployment knows.
func (d *Deployment) learnFrom(c *Contact) {
	cluster, addresses := c.lastCluster()
	d.related = remember(d.related, maxClusters, cluster, c.From.Repl)
	d.relatedAddresses = remember(d.relatedAddresses, maxAddresses, addresses...)
	if c.Deployment != nil {
		d.reportedForeign = remember(d.reportedForeign, maxClusters, c.Deployment.Foreign...)
	}
}

// doubts reports whether this node knows its deployment, and nothing links the contact's cluster to it.
func (d *Deployment) doubts(c *Contact) bool {
	return c.inCluster() && len(d.addresses)+len(d.relatedAddresses) > 0 &&
		c.From.Repl != d.former && !slices.Contains(d.related, c.From.Repl)
}

// examine marks a doubtful cluster as foreign if at least half of its members have addresses that this deployment has
// never used. named holds the addresses of the servers in the join setting, which count as used.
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

// sameDeployment reports whether anything links a contact to this node other than the contact's own address, which it
// may have inherited.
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

// remember appends the elements that are not in list yet, and drops the oldest ones to stay within limit.
func remember[T comparable](list []T, limit int, elements ...T) []T {
	for _, e := range elements {
		if !slices.Contains(list, e) {
			list = appendRecent(list, e, limit)
		}
	}
	return list
}
