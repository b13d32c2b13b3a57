package topology

import (
	"fmt"
	"slices"

	"duva/cluster/level"
)

// Each member announces its spread-keys list as part of its Traits. The cluster's list is permanent once it is
// non-empty, or once the cluster has several shards or has begun its first split. If all lists are empty, entries and
// snapshots omit them entirely.

// maxSpread is the maximum length of a spread-keys list, in bytes.
const maxSpread = 1024

// withSpread is a flag in an entry's kind. It means that the entry ends with two spread-keys lists: the entry's own,
// and its node's.
const withSpread = 0x40

// FixesSpread reports whether SpreadKeys can no longer change.
func (t *Topology) FixesSpread() bool {
	return t.SpreadKeys != "" || len(t.Shards) > 1 || t.Shards[0].Splitting
}

// fixSpread makes the given list, which comes from the node that proposed the first split, the cluster's permanent
// spread-keys. It refuses unless all members have announced that list. It does nothing if the cluster's list is already
// permanent.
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

// checkSpread returns the reason why m's announced spread-keys prevent it from being a member, or "" if they do not.
func (t *Topology) checkSpread(m *Member) (refusal string) {
	if m.Traits == (Traits{}) || !t.FixesSpread() || m.SpreadKeys == t.SpreadKeys {
		return ""
	}
	return fmt.Sprintf("the cluster has spread-keys %q, and node %x has %q: start it again without the setting",
		t.SpreadKeys, m.ID, m.SpreadKeys)
}

func (t *Topology) hasSpreadKeys() bool {
	return t.SpreadKeys != "" || slices.ContainsFunc(t.Members, func(m Member) bool { return m.SpreadKeys != "" })
}

// appendSpread encodes the spread-keys lists of the cluster and its members, unless they are all empty.
func (t *Topology) appendSpread(dst []byte) []byte {
	if !t.hasSpreadKeys() {
		return dst
	}
	dst = appendString(dst, t.SpreadKeys)
	for i := range t.Members {
		dst = appendString(dst, t.Members[i].SpreadKeys)
	}
	return dst
}

// spread decodes the output of appendSpread, which comes last in a snapshot.
func (d *decoder) spread(t *Topology) {
	if t.Level < level.Spread || len(d.Rest) == 0 {
		return
	}
	t.SpreadKeys = d.text(maxSpread)
	for i := range t.Members {
		t.Members[i].SpreadKeys = d.text(maxSpread)
	}
	if !t.hasSpreadKeys() {
		d.Fail()
	}
}

// checkSpreadLevel rejects an entry that sets a spread-keys list if snapshots cannot store it at the current feature
// level.
func (t *Topology) checkSpreadLevel() (refusal string) {
	if t.Level < level.Spread && t.hasSpreadKeys() {
		return fmt.Sprintf("spread-keys needs level %d", level.Spread)
	}
	return ""
}
