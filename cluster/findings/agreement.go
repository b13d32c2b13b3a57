package findings

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Difference is a setting in which other nodes differ from this one, although all need the same value.
type Difference struct {
	Setting    string
	Own, Other string   // the values here and at the first of Nodes
	Nodes      []string // addresses; at least one
}

// Rivals has the addresses of the nodes in the setting join that belong to other clusters.
type Rivals struct {
	Separate  []string // they should be in one cluster with this node
	Strangers []string // they seem to have inherited their addresses
	Refusing  []Node   // they refuse the handshake, for example because they have another secret
	Alone     bool     // this node is the only member of its cluster
}

var settingsDiffer = rule{id: "settings-differ", severity: Warning, after: 10 * time.Second,
	when:   "for 10 s, nodes have differed in a setting on which they must agree, such as maxmemory-policy",
	advice: "Give all nodes the same value, with CONFIG SET or a restart, and in their files or flags.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster == nil {
			return
		}
		for _, d := range f.Cluster.Differences {
			meaning := fmt.Sprintf("The cluster may behave differently after a failover, because %s is %s here, but %s at %s",
				d.Setting, cmp.Or(d.Own, "empty"), cmp.Or(d.Other, "empty"), d.Nodes[0])
			if len(d.Nodes) > 1 {
				meaning += fmt.Sprintf("; %d nodes differ from this one", len(d.Nodes))
			}
			found(d.Setting, meaning+".")
		}
	}}

var separateClusters = rule{id: "separate-clusters", severity: Critical, after: 6 * time.Second,
	when: "the nodes in join have formed several clusters, for example because their first start lacked join",
	advice: "Choose the cluster whose keys you keep, and send each other node CLUSTER MEET with the address of one of " +
		"its nodes. A node that has had writes needs an empty dir instead. If it should stay alone, correct its join.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && len(f.Cluster.Rivals.Separate) > 0 {
			found("", "These nodes in join belong to other clusters, so their clients see other keys, and can take the "+
				"same locks: "+strings.Join(f.Cluster.Rivals.Separate, ", ")+".")
		}
	}}

var joinNamesStranger = rule{id: "join-names-stranger", severity: Warning, after: 6 * time.Second,
	when: "an address in join belongs to a node of an unrelated cluster",
	advice: "If that node should belong to this cluster, start it with join and an empty dir. Otherwise remove its " +
		"address from join on all nodes.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && len(f.Cluster.Rivals.Strangers) > 0 {
			found("", "These nodes in join belong to another cluster, which a node with an empty dir might join: "+
				strings.Join(f.Cluster.Rivals.Strangers, ", ")+".")
		}
	}}

var joinRefused = rule{id: "join-refused", severity: Warning, after: 12 * time.Second,
	when: "a node in join is no member, and has refused this node for 12 s, for example because of another secret",
	advice: "Give all nodes the same password and cluster-secret-file, and then look for the finding " +
		"separate-clusters. If that node belongs elsewhere, remove its address from join.",
	find: findRefusing(false)}

// refusedAlone is critical, because it is most likely separate-clusters, which the refusal hides.
var refusedAlone = rule{id: joinRefused.id, severity: Critical, after: joinRefused.after, find: findRefusing(true),
	when:   "likewise, and this node is a cluster of its own",
	advice: "Give all nodes the same password and cluster-secret-file, or correct join."}

func findRefusing(alone bool) func(*Facts, func(string, string)) {
	return func(f *Facts, found func(string, string)) {
		if f.Cluster == nil || f.Cluster.Rivals.Alone != alone {
			return
		}
		for _, n := range f.Cluster.Rivals.Refusing {
			found(n.Address, "The node "+n.Address+" in join is not in this cluster, so its clients may see other "+
				"keys, and take the same locks. It refuses this node"+n.because()+".")
		}
	}
}

// nodeRemoved is only a warning, because each planned removal passes through this state.
var nodeRemoved = rule{id: "node-removed", severity: Warning,
	when:   "the node was removed or reset, and still runs",
	advice: "Stop it, or add it to a cluster with CLUSTER MEET.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Removed != "" {
			found("", "This server refuses all keys, because "+f.Cluster.Removed+".")
		}
	}}
