package topology

import (
	"fmt"
	"slices"

	"duva/cluster/internal/level"
)

// Each member announces its list of spread-keys among its traits. The entry that creates a sharded cluster, or the one
// that begins the first split, fixes the list. Entries and snapshots without any list have no bytes for it.

// maxSpread is the longest list.
const maxSpread = 1024

// withSpread is added to the kind of an entry that ends with two lists: its own one, and that of its node.
const withSpread = 0x40

// FixesSpread reports whether SpreadKeys can no longer change.
func (t *Topology) FixesSpread() bool {
	return t.SpreadKeys != "" || len(t.Shards) > 1 || t.Shards[0].Splitting
}

// fixSpread fixes the list of the node that has proposed the first split, if all members have that list.
func (t *Topology) fixSpread(list string) (refusal string) {
	if t.FixesSpread() {
		return ""
	}
	for _, m := range t.Members {
		if m.SpreadKeys != list {
			return fmt.Sprintf("the first split fixes spread-keys, but %s has %q, and the leader has %q: "+
				"restart the nodes one by one with the same list, and try again after some seconds",
				m.Client, m.SpreadKeys, list)
		}
	}
	t.SpreadKeys = list
	return ""
}

// checkSpread returns the reason why a node cannot be a member with the list that it has announced, or "".
func (t *Topology) checkSpread(m *Member) (refusal string) {
	if m.Traits == (Traits{}) || !t.FixesSpread() || m.SpreadKeys == t.SpreadKeys {
		return ""
	}
	return fmt.Sprintf("the cluster has spread-keys %q, and node %x has %q: start it again without the setting",
		t.SpreadKeys, m.ID, m.SpreadKeys)
}

func (t *Topology) hasLists() bool {
	return t.SpreadKeys != "" || slices.ContainsFunc(t.Members, func(m Member) bool { return m.SpreadKeys != "" })
}

// appendSpread appends the lists of the cluster and its members, if there are any.
func (t *Topology) appendSpread(dst []byte) []byte {
	if !t.hasLists() {
		return dst
	}
	dst = appendString(dst, t.SpreadKeys)
	for i := range t.Members {
		dst = appendString(dst, t.Members[i].SpreadKeys)
	}
	return dst
}

// spread decodes the output of appendSpread, which is the end of a snapshot.
func (d *decoder) spread(t *Topology) {
	if t.Level < level.Spread || len(d.Rest) == 0 {
		return
	}
	t.SpreadKeys = d.text(maxSpread)
	for i := range t.Members {
		t.Members[i].SpreadKeys = d.text(maxSpread)
	}
	if !t.hasLists() {
		d.Fail()
	}
}

// checkSpreadLevel refuses an entry with a list that the snapshots of its level could not hold.
func (t *Topology) checkSpreadLevel() (refusal string) {
	if t.Level < level.Spread && t.hasLists() {
		return fmt.Sprintf("spread-keys needs level %d", level.Spread)
	}
	return ""
}
