package membership

import (
	"slices"
	"time"

	"duva/raft"
)

const (
	// coexistence is longer than a node may believe in a leader that has ended.
	coexistence = 2 * time.Second

	// Beyond these limits, Kin forgets the oldest clusters and addresses.
	maxClusters  = 32
	maxAddresses = 2 * raft.MaxMembers
)

// Kin tells the clusters of this node's deployment from foreign ones. The id is not enough, because a cluster in memory
// that loses its majority has a successor with a new id. Another cluster is foreign if
//
//   - it has run beside the cluster of this node while that had a leader, as no successor does, or
//   - its node is no relative, and at least half of its members have addresses that the deployment has not used, or
//   - a relative says so.
//
// A relative is a node that knows the address of this one, or has another server in join in common with it.
// The zero value knows no deployment, and therefore no foreign cluster.
type Kin struct {
	former Cluster  // the latest cluster of this node that had several members
	home   []string // their addresses

	related  []Cluster // those of relatives
	familiar []string  // the addresses of their members

	foreign   []Cluster
	denounced []Cluster // by relatives. They are not passed on, so a judgement ends with the nodes that have heard it
	sighted   []sighting
}

// sighting is the first answer of another cluster while that of this node had a leader.
type sighting struct {
	cluster Cluster
	at      time.Duration
}

// Ties are the part of its Kin that a node tells others, as JSON.
type Ties struct {
	Join    []string  `json:",omitempty"` // as addresses for other nodes
	Former  Cluster   `json:",omitzero"`  // with Home: the last cluster of a node that has no fellow members now
	Home    []string  `json:",omitempty"`
	Foreign []Cluster `json:",omitempty"`
}

// Settle notes the members of this node's cluster.
func (k *Kin) Settle(cluster Cluster, members []Address) {
	if len(members) > 1 {
		k.former, k.home = cluster, peersOf(members)
	}
}

// Ties returns the Ties of this node.
func (k *Kin) Ties(f Facts, join []string) *Ties {
	t := &Ties{Join: join, Foreign: k.foreign}
	if f.Members < 2 {
		t.Former, t.Home = k.former, k.home
	}
	return t
}

// Foreign reports whether this node knows a cluster as foreign.
func (k *Kin) Foreign(cluster Cluster) bool {
	return slices.Contains(k.foreign, cluster) || slices.Contains(k.denounced, cluster)
}

// Sight takes an answer that this node has got as a member. Only the addresses of members and of join count.
func (k *Kin) Sight(f Facts, join []string, c *Contact) {
	ours := slices.Contains(k.home, c.Peer) || slices.Contains(join, c.Peer)
	if !ours || !c.inCluster() || c.From.Repl == f.Self.Repl || f.Members < 2 {
		return
	}
	if !relative(f.Self, join, c) {
		k.examine(join, c)
	}
	i := slices.IndexFunc(k.sighted, func(s sighting) bool { return s.cluster == c.From.Repl })
	switch {
	case !f.Led:
	case i < 0:
		k.sighted = appendRecent(k.sighted, sighting{c.From.Repl, f.Now}, maxClusters)
	case f.Now >= k.sighted[i].at+coexistence:
		k.foreign = remember(k.foreign, maxClusters, c.From.Repl)
	}
}

// survey takes the answers that a homeless node has got from the addresses in join.
func (k *Kin) survey(self Run, join []string, all []Contact) {
	named := slices.Clone(join)
	for i := range all {
		c := &all[i]
		if c.Err != nil {
			continue
		}
		named = append(named, c.From.Peer)
		if c.From.Node != self.Node && relative(self, join, c) {
			k.hear(c)
		}
	}
	for i := range all {
		k.examine(named, &all[i])
	}
}

// hear learns from a relative.
func (k *Kin) hear(c *Contact) {
	cluster, addresses := c.home()
	k.related = remember(k.related, maxClusters, cluster, c.From.Repl)
	k.familiar = remember(k.familiar, maxAddresses, addresses...)
	if c.Ties != nil {
		k.denounced = remember(k.denounced, maxClusters, c.Ties.Foreign...)
	}
}

// doubts reports whether this node knows its deployment, and nothing connects the cluster of a contact with it.
func (k *Kin) doubts(c *Contact) bool {
	return c.inCluster() && len(k.home)+len(k.familiar) > 0 &&
		c.From.Repl != k.former && !slices.Contains(k.related, c.From.Repl)
}

// examine judges a doubtful cluster by the addresses of its members. named are the addresses in join.
func (k *Kin) examine(named []string, c *Contact) {
	if !k.doubts(c) {
		return
	}
	used := slices.Concat(k.home, k.familiar, named, []string{c.From.Peer})
	others := slices.DeleteFunc(peersOf(c.Members), func(p string) bool { return slices.Contains(used, p) })
	if len(others) > 0 && 2*len(others) >= len(c.Members) {
		k.foreign = remember(k.foreign, maxClusters, c.From.Repl)
	}
}

// relative reports whether a contact is connected with this node by more than its own address, which it may have
// inherited.
func relative(self Run, join []string, c *Contact) bool {
	if c.knows(self.Peer) {
		return true
	}
	if c.Ties == nil {
		return false
	}
	shared := func(address string) bool { return address != c.Peer && slices.Contains(c.Ties.Join, address) }
	return slices.Contains(c.Ties.Home, self.Peer) || slices.ContainsFunc(join, shared) ||
		len(join) > 0 && slices.Equal(join, c.Ties.Join)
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
