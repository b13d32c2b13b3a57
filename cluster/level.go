package cluster

import (
	"errors"
	"fmt"

	"duva/cluster/internal/level"
	"duva/cluster/internal/level/downgrade"
	"duva/cluster/topology"
	"duva/persist"
	"duva/persist/vfs"
)

// During a rolling upgrade, nodes of different releases share logs and messages. The level of the cluster says which
// formats they may use: see package internal/level. This file keeps a node from opening a log of a later level, and
// decides which level it announces. raise in place.go proposes the next one.

// CheckLevel returns an error if the log on disk needs a newer release. dir is the name of the disk in that error.
// Call it before anything else reads or changes the directory, whose other files may have newer formats, too.
func CheckLevel(dir string, disk vfs.Disk) error { return checkLevel(dir, disk, Level) }

// checkLevel is CheckLevel for a server with Ports.Level.
func checkLevel(dir string, disk vfs.Disk, known int) error {
	stated, err := persist.Level(disk) // persist.Open reports the errors of the disk
	if errors.Is(err, persist.ErrVersion) {
		return unusableLog(dir, fmt.Errorf("%w of Duva: keep all files, and use that release", err))
	}
	if stated <= max(known, Level) {
		return nil
	}
	if _, err := disk.Stat(handOverMark); err == nil && HasJournal(disk) { // the dump has replaced the log
		return nil
	}
	return unusableLog(dir, downgrade.Error{Level: stated})
}

func unusableLog(dir string, why error) error {
	return fmt.Errorf("the log in %s cannot be used: %w", dir, why)
}

// announcedLevel returns the highest level that a node announces to its cluster, given the level of its
// topology and the highest one that it knows.
//
// A topology accepts only members that are at most one level ahead of it, and released nodes apply that rule. So a node
// that has skipped a release announces one level at a time.
func (j *joining) announcedLevel(inTopology, known int) int {
	present := max(inTopology, j.level)
	if present < level.Oldest {
		return known
	}
	return min(known, present+1)
}

// founder returns this node as the first member of a topology, which begins at the level that this member announces.
// All nodes that form the cluster must know that level. The node announces its own one afterwards: see register.
func (a *memberActor) founder() topology.Member {
	me := a.member()
	if a.join.commonLevel >= level.Oldest {
		me.Highest = min(me.Highest, a.join.commonLevel)
	}
	return me
}

// learnLevel takes the level of the cluster from the refusal of an older release, which reveals it in no other way.
func (j *joining) learnLevel(refusal string) {
	var node string
	var present int
	_, err := fmt.Sscanf(refusal, "node %s does not know level %d of the cluster", &node, &present)
	if err == nil {
		j.level = present
	}
}

// hasLevel reports whether this node belongs to a cluster of at least some level. Any goroutine may call it.
func (m *Member) hasLevel(least int) bool {
	v := m.view.Load()
	return v != nil && v.Topology.Level >= least
}

// A member announces its zone and its number of databases together with its addresses: see register. Releases below
// topology.TraitsLevel cannot read an entry with them, so no entry has them until the cluster has that level.

// traits returns what this node announces to a cluster with the given topology. A node without one does not know the
// level, so it leaves the decision to the proposer.
func (m *Member) traits(t *topology.Topology) topology.Traits {
	if t.Version != 0 && t.Level < topology.TraitsLevel {
		return topology.Traits{}
	}
	own := topology.Traits{Zone: m.Node.Config().AvailabilityZone, Databases: m.cfg.Databases}
	if t.Version == 0 || t.Level >= level.Spread {
		own.SpreadKeys = m.spreadList()
	}
	return own
}

// hideTraits removes the traits from an entry unless all members of a cluster at that level can read them.
func hideTraits(e *topology.Entry, present int) {
	if e.Kind == topology.CreateEntry {
		present = e.Node.Highest
	}
	if present < level.Spread {
		e.Node.SpreadKeys = ""
	}
	if present < topology.TraitsLevel {
		e.Node.Traits = topology.Traits{}
	}
}
