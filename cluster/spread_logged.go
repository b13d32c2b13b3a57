package cluster

import (
	"duva/cluster/member/groups"
	"duva/cluster/topology"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// maxTopologyBytes is the size of the largest meta group snapshot that loggedSpread reads. It treats a larger one as
// damaged.
const maxTopologyBytes = 16 << 20

// loggedSpread recovers the spread-keys list from the meta group's replica in the log. It is needed if a directory has
// sharded data but no spread-keys record, because the shards would otherwise serve with the wrong list until that
// replica has applied its entries. It reads as much as it can, and leaves it to the replica to report any damage.
func loggedSpread(disk vfs.Disk, log *persist.Log, shards int) string {
	state := log.State(persist.Group(groups.Meta))
	if state == nil || state.Replica == 0 {
		return ""
	}
	t := topology.New(shards)
	if snap := state.Snap; snap != nil {
		content, err := vfs.ReadFile(disk, persist.SnapName(state.Group, snap.Index, snap.Term), maxTopologyBytes)
		if err == nil {
			t, err = topology.Decode(content)
		}
		if err != nil {
			return ""
		}
	}
	for after := state.Floor.Index; after < state.Hard.Last && (t.Version == 0 || !t.FixesSpread()); {
		entries, _, err := log.Load(state.Group, after, 1<<10)
		if err != nil || len(entries) == 0 {
			break
		}
		for _, e := range entries {
			if change, err := topology.ParseEntry(e.Data); e.Kind == persist.Command && err == nil {
				t.Apply(raft.Index(e.Index), &change)
			}
			after = e.Index
		}
	}
	return t.SpreadKeys
}
