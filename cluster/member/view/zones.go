package view

import (
	"slices"

	"duva/cluster/findings"
	"duva/resp"
)

// zoneFields returns the number of fields that appendZone appends.
func (n *node) zoneFields() int { return min(1, len(n.Zone)) }

// appendZone appends the node's zone as a map entry, as Valkey does. It appends nothing if the node has no zone.
func (n *node) appendZone(out *resp.Reply) {
	if n.Zone != "" {
		out.BulkString("availability-zone")
		out.BulkString(n.Zone)
	}
}

// zoneFacts reports which zones the shards cannot afford to lose, given their desired placement, and which nodes have
// no zone. The result is empty if no node has a zone.
func (v *View) zoneFacts() (f findings.Zones) {
	t := v.Topology
	var zones []string
	for i := range t.Members {
		if m := &t.Members[i]; m.Zone == "" {
			f.Without = append(f.Without, v.nodes[v.find(m.ID)].described().Address)
		} else {
			zones = append(zones, m.Zone)
		}
	}
	if len(zones) == 0 {
		return findings.Zones{}
	}
	needed := make([]string, len(t.Shards))
	for s := range needed {
		needed[s] = t.NeededZone(s)
	}
	slices.Sort(zones)
	for _, zone := range slices.Compact(zones) {
		if shards := List(len(needed), func(s int) bool { return needed[s] == zone }); shards != "" {
			f.Needed = append(f.Needed, findings.NeededZone{Name: zone, Shards: shards})
		}
	}
	return f
}
