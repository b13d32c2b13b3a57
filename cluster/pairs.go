package cluster

import (
	"slices"

	"duva/cluster/level"
	"duva/cluster/recovery"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// NotePairs makes --check report that a group of two in this node's cluster gets a second voter once all nodes are
// upgraded. disk is the server's data directory. It is safe to call while the server is running.
func NotePairs(cfg *config.Config, disk vfs.Disk) {
	if stated, _ := persist.Level(disk); stated >= level.Pairs {
		return
	}
	t, err := storedTopology(disk)
	if err != nil {
		cfg.NoteChange("if this cluster has two nodes or a replication factor of 2, it stops while one of its nodes "+
			"is down; the write-ahead log, which would tell, cannot be read: %v", err)
		return
	}
	hasLearner := func(s topology.Shard) bool { return len(s.Want) == 2 && s.Want[0].Voter != s.Want[1].Voter }
	switch {
	case t == nil, t.Level >= level.Pairs:
	case slices.ContainsFunc(t.Shards, hasLearner):
		cfg.NoteChange("this cluster keeps two replicas of each key. Once all nodes are upgraded, both replicas " +
			"vote, so a write is acknowledged only when both have it, and commands fail while either node is down. " +
			"To keep serving when a node is down, run at least three nodes (add a third node if there are two), " +
			"and send CLUSTER FACTOR 3")
	case len(t.Members) == 2:
		cfg.NoteChange("this cluster has two nodes. Once both are upgraded, both vote, so commands that need a " +
			"quorum of the two fail while either node is down. To avoid that, add a third node")
	}
}

// storedTopology reads the topology from the write-ahead log on disk. It returns nil if there is no member's log.
func storedTopology(disk vfs.Disk) (*topology.Topology, error) {
	id, err := persist.Owner(disk)
	if err != nil || id.Shards == 0 {
		return nil, nil
	}
	shards := id.Shards
	if shards == replicatedShards {
		shards = 1
	}
	t, err := recovery.ReadTopology(disk, shards)
	if err != nil { // a running server may just have deleted a file
		return recovery.ReadTopology(disk, shards)
	}
	return t, nil
}
