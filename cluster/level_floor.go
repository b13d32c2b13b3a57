package cluster

import (
	"fmt"
	"strconv"
	"strings"

	"duva/cluster/level"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// This release reads the data of every level, but serves keys only from level.Floor on. In an older cluster, Raft runs
// but commands wait as if no shard had a leader, and the cluster raises its level at once. It rises one level at a
// time, with the usual join and level entries, because a node on 1.1.0 would skip any new kind of entry, and diverge.

// belowFloor reports whether t is the topology of a cluster that has yet to reach level.Floor.
func (m *Member) belowFloor(t *topology.Topology) bool {
	return t.Version != 0 && t.Level < level.FloorOf(m.self.Load().Level)
}

func (a *memberActor) belowFloor() bool { return a.m.belowFloor(&a.topo) }

// reachedFloor reports whether this node knows its cluster, and that is at level.Floor or higher. It is safe for
// concurrent use.
func (m *Member) reachedFloor() bool {
	v := m.view.Load()
	return v != nil && v.Topology.Level >= level.Floor
}

// routedLevel returns session.Routes.Level. Below the floor, a command of a later level waits like any other, instead
// of being refused.
func (a *memberActor) routedLevel() int {
	if a.belowFloor() {
		return level.Floor
	}
	return a.topo.Level
}

// floorObstacle explains what a cluster below level.Floor is waiting for. It returns "" for any other cluster. It is
// safe for concurrent use.
func (m *Member) floorObstacle() string {
	v := m.view.Load()
	if !m.belowFloor(v.Topology) {
		return ""
	}
	why := fmt.Sprintf("the cluster is upgrading from feature level %d to %d", v.Topology.Level, level.Floor)
	var missing []string
	for _, member := range v.Topology.Members {
		if member.ID != v.Self.ID && !v.Nodes[member.ID].Linked {
			missing = append(missing, fmt.Sprintf("%s (start it with this release or, if it is lost, send CLUSTER "+
				"FORGET %s)", member.Client, idText(member.ID)))
		}
	}
	if len(missing) == 0 {
		return why
	}
	return why + ", and waits for node " + strings.Join(missing, " and node ")
}

// raiseToFloor asks for the next level as soon as all members have announced it. Every node asks, because the leader of
// the meta group may run 1.1.0, which would wait for a day.
func (a *memberActor) raiseToFloor() {
	next := a.topo.NextLevel()
	if !a.belowFloor() || next == 0 || a.meta.raising || !a.known().IsMember() {
		return
	}
	a.meta.raising = true
	a.runAtLeader([]string{"cluster", "level", strconv.Itoa(next)}, a.now(), func(string) { a.meta.raising = false })
}

// CheckFloor makes --check warn if the write-ahead log on disk belongs to a cluster below level.Floor. It is safe to
// call while the server is running.
func CheckFloor(cfg *config.Config, disk vfs.Disk) {
	if stated, _ := persist.Level(disk); stated >= level.Floor {
		return
	}
	t, _ := storedTopology(disk) // NotePairs reports a log that cannot be read
	if t == nil || t.Version == 0 || t.Level >= level.Floor {
		return
	}
	cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("the cluster is at feature level %d, and this release serves keys "+
		"only from level %d on. It raises the level by itself, but only while all members are running, and you cannot "+
		"roll back afterwards. From 0.10.0 or later, first send CLUSTER LEVEL until the level is %[2]d. From an older "+
		"release, forget dead members, take a backup, stop all nodes, and start them with this release",
		t.Level, level.Floor))
}
