// Package spreadkeys decides which spread-keys list a node uses. The list selects the keys that are spread over all
// shards. A node with the wrong list would look for keys in the wrong shards, and reply that they don't exist.
//
// While a replicated cluster has a single shard, slots don't affect placement, so each node may have any list. The
// first split, or the creation of a sharded cluster, fixes the list permanently. A cluster that has no list by then
// never gets one.
//
// The fixed list is stored in the topology. But a node needs it before reading its log, so its data directory also
// holds a [Record]:
//
//	no record        the node has never had a list in this cluster, or has lost the file and searches its log
//	an open record   the node has had a list, and splits no shard until it knows the fixed list
//	a fixed record   the node starts only with this list, and uses it if none is configured
//
// All lists are in the canonical form of config.Config.SpreadList, so equal strings match the same keys.
package spreadkeys

import (
	"cmp"
	"fmt"

	"duva/cluster/topology"
)

// Choice is a node's or a cluster's list.
type Choice struct {
	List  string `json:",omitempty"`
	Fixed bool   `json:",omitempty"`
}

// InTopology returns the list that a cluster has fixed, or zero if it hasn't fixed one.
func InTopology(t *topology.Topology, replicated bool) Choice {
	if t.Version == 0 || replicated && !t.FixesSpread() {
		return Choice{}
	}
	return Choice{List: t.SpreadKeys, Fixed: true}
}

// Choose returns the list for a node that is rejoining or joining a cluster. given is its configured list, or "".
func Choose(given string, cluster Choice) (Choice, error) {
	if cluster.Fixed && given != "" && given != cluster.List {
		return Choice{}, Mismatch(given, cluster.List)
	}
	return Choice{List: cmp.Or(given, cluster.List), Fixed: cluster.Fixed}, nil
}

// Mismatch returns the error for a node whose list differs from the fixed one.
func Mismatch(own, fixed string) error {
	if own == "" {
		return fmt.Errorf("the cluster has fixed spread-keys %q, and this server runs without that list: "+
			"start it again, and it takes the list", fixed)
	}
	cluster := fmt.Sprintf("with %q", fixed)
	if fixed == "" {
		cluster = "without a list"
	}
	return fmt.Errorf("this server has spread-keys %q, but the cluster has divided its keys %s, so the server would "+
		"miss some: start it without the setting. To change the list, restore a backup into a new cluster",
		own, cluster)
}

// Founder is one of the servers that form a cluster.
type Founder struct {
	Address string
	List    string
}

// Agree returns the list with which the given servers form a cluster. Servers without a list adopt the others' list. If
// they cannot agree on one, obstacle says why.
func Agree(all []Founder) (list, obstacle string) {
	var first Founder
	for _, f := range all {
		switch {
		case first.List == "":
			first = f
		case f.List != "" && f.List != first.List:
			return "", fmt.Sprintf("%s has spread-keys %q, and %s has %q: start all servers with the same list",
				first.Address, first.List, f.Address, f.List)
		}
	}
	return first.List, ""
}
