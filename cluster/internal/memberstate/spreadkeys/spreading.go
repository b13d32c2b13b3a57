// Package spreadkeys decides which list of spread-keys a node uses. A node with a wrong list would look for keys in the
// wrong shards, and answer that they do not exist.
//
// While a replicated cluster has one shard, slots place nothing, so each node may have any list. The first split, or
// the founding of a sharded cluster, fixes the list for good. A cluster that has none by then never gets one.
//
// The topology has the fixed list. But a node needs it before it reads its log, so its directory has a [Record]:
//
//	no record        the node has never had a list in this cluster, or has lost the file and searches its log
//	an open record   the node has had a list, and divides no table until it knows the fixed one
//	a fixed record   the node starts only with this list, and takes it if it is given none
//
// All lists have the form of config.Config.SpreadList, so equal texts name the same keys.
package spreadkeys

import (
	"cmp"
	"fmt"

	"duva/cluster/internal/level"
	"duva/cluster/topology"
)

// Choice is the list of a node or a cluster.
type Choice struct {
	List  string `json:",omitempty"`
	Fixed bool   `json:",omitempty"`
}

// InTopology returns the list that a cluster has fixed, or zero.
func InTopology(t *topology.Topology, replicated bool) Choice {
	if t.Version == 0 || replicated && !t.FixesSpread() {
		return Choice{}
	}
	return Choice{List: t.SpreadKeys, Fixed: true}
}

// Choose returns the list of a node that has been given one, or "", and that continues in a cluster or joins it.
func Choose(given string, cluster Choice) (Choice, error) {
	if cluster.Fixed && given != "" && given != cluster.List {
		return Choice{}, Mismatch(given, cluster.List)
	}
	return Choice{List: cmp.Or(given, cluster.List), Fixed: cluster.Fixed}, nil
}

// Mismatch returns the error of a node whose list is not the fixed one.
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
		"miss some: start it without the setting. To change the list, restore a backup into a new cluster", own, cluster)
}

// Founder is one of the servers that form a cluster.
type Founder struct {
	Address string
	List    string
	Level   int // the highest one that it knows
}

// Agree returns the list with which some servers form a cluster. Those without a list take that of the others.
// If obstacle is not empty, they cannot fix a list.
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
	for _, f := range all {
		if first.List != "" && f.Level < level.Spread {
			return "", fmt.Sprintf("the release of %s does not know spread-keys: upgrade it", f.Address)
		}
	}
	return first.List, ""
}
