package findings

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Difference describes a setting that must match on all nodes, but that differs between this node and others.
type Difference struct {
	Setting    string
	Own, Other string   // the values on this node and on the first of Nodes
	Nodes      []string // addresses; at least one

	LimitsEviction bool // the values are eviction policies that protect different keys
}

// Rivals holds the addresses of the nodes in the join setting that belong to other clusters.
type Rivals struct {
	Separate  []string // nodes that should be in the same cluster as this one
	Strangers []string // unrelated nodes that seem to have taken over the address
	Refusing  []Node   // nodes that reject the handshake, for example because their secret differs
	Alone     bool     // this node is the only member of its cluster
}

var settingsDiffer = rule{id: "settings-differ", severity: Warning, after: 10 * time.Second,
	when: "for 10 s, nodes have had different values for a setting that must match, such as maxmemory-policy",
	advice: "Set the same value on all nodes with CONFIG SET or a restart, and update their configuration files or " +
		"flags.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster == nil {
			return
		}
		for _, d := range f.Cluster.Differences {
			effect := "The cluster may behave differently after a failover"
			if d.LimitsEviction {
				effect = "The policy that evicts least applies to all nodes"
			}
			meaning := fmt.Sprintf("%s, because %s is %s here but %s on %s", effect,
				d.Setting, cmp.Or(d.Own, "empty"), cmp.Or(d.Other, "empty"), d.Nodes[0])
			if len(d.Nodes) > 1 {
				meaning += fmt.Sprintf("; %d nodes differ from this one", len(d.Nodes))
			}
			found(d.Setting, meaning+".")
		}
	}}

var separateClusters = rule{id: "separate-clusters", severity: Critical, after: 6 * time.Second,
	when: "the nodes listed in join have formed separate clusters, for example because they were first started " +
		"without join",
	advice: "Choose the cluster whose data you want to keep. On every other node, run CLUSTER MEET with the address " +
		"of a node in that cluster. A node that has accepted writes must be started with an empty data directory " +
		"instead. If a node should stay separate, fix its join setting.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && len(f.Cluster.Rivals.Separate) > 0 {
			found("", "These nodes are listed in join but belong to other clusters, so their clients see different "+
				"keys and can acquire the same locks: "+strings.Join(f.Cluster.Rivals.Separate, ", ")+".")
		}
	}}

var joinNamesStranger = rule{id: "join-names-stranger", severity: Warning, after: 6 * time.Second,
	when: "an address in join belongs to a node in an unrelated cluster",
	advice: "If that node should be in this cluster, start it with join and an empty data directory. Otherwise, " +
		"remove its address from join on all nodes.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && len(f.Cluster.Rivals.Strangers) > 0 {
			found("", "These nodes are listed in join but belong to another cluster, which a node with an empty data "+
				"directory might join: "+
				strings.Join(f.Cluster.Rivals.Strangers, ", ")+".")
		}
	}}

var joinRefused = rule{id: "join-refused", severity: Warning, after: 12 * time.Second,
	when: "a node listed in join is not a member and has rejected this node for 12 s, for example because its secret " +
		"differs",
	advice: "Give all nodes the same password and cluster-secret-file, then check for the separate-clusters finding. " +
		"If that node belongs to another cluster, remove its address from join.",
	find: findRefusing(false)}

// refusedAlone is critical, because the refusal most likely hides a case of separate-clusters.
var refusedAlone = rule{id: joinRefused.id, severity: Critical, after: joinRefused.after, find: findRefusing(true),
	when:   "the same, and this node is the only member of its cluster",
	advice: "Give all nodes the same password and cluster-secret-file, or fix the join setting."}

func findRefusing(alone bool) func(*Facts, func(string, string)) {
	return func(f *Facts, found func(string, string)) {
		if f.Cluster == nil || f.Cluster.Rivals.Alone != alone {
			return
		}
		for _, n := range f.Cluster.Rivals.Refusing {
			found(n.Address, "Node "+n.Address+" is listed in join but is not in this cluster, so its clients may "+
				"see different keys and acquire the same locks. It rejects this node"+n.because()+".")
		}
	}
}

// nodeRemoved is only a warning, because every planned removal passes through this state.
var nodeRemoved = rule{id: "node-removed", severity: Warning,
	when:   "the node was removed or reset, but is still running",
	advice: "Stop the node, or add it to a cluster with CLUSTER MEET.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Removed != "" {
			found("", "This server is not serving any keys, because "+f.Cluster.Removed+".")
		}
	}}
