package cluster

import (
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/topology"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// maxTopologyBytes limits a snapshot of the meta group. A longer one counts as damaged.
const maxTopologyBytes = 16 << 20

// loggedSpread returns the list in a log's replica of the meta group, for a directory that has divided keys and no
// record. The shards would otherwise serve by a wrong list until that replica has applied its entries. It reads as far
// as it can, and leaves damage for the replica to report.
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
