package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"duva/cluster/internal/storage/datadir"
	"duva/cluster/placement"
	"duva/cluster/view"
	"duva/persist/vfs"
	"duva/raft"
)

// A new cluster has no other member until its groups are on the disk of the node that creates it, and until it has taken
// over the dump of that node, if there is one. Meanwhile its clients get -LOADING. So a creation that was interrupted can
// begin again: nobody has changed a key, or has a copy.

// foundingMark is a file with the id of the cluster that this node is creating, and with the word dump if the cluster takes
// over a dump, or restore if it restores one.
// It is written before the log of the cluster exists. With the id of another cluster it has no effect.
const foundingMark = datadir.Founding

// founding describes the creation of a cluster.
type founding struct {
	node raft.NodeID // which creates the cluster; zero: another one did so, or the creation is complete
	dump bool        // the cluster takes over a dump

	restore bool // it restores a dump instead: see restore.go
}

// markFounding writes foundingMark.
func (m *Member) markFounding(f founding) error {
	text := idText(m.self.Load().Repl)
	if f.dump {
		text += " dump"
	} else if f.restore {
		text += " restore"
	}
	err := vfs.WriteFile(m.ports.Disk, foundingMark, []byte(text))
	if err != nil {
		return fmt.Errorf("the cluster cannot be created: %w", err)
	}
	return nil
}

// unfinished reads foundingMark. It returns the creation that an earlier life has begun and not completed.
func (m *Member) unfinished() (f founding, err error) {
	text, err := vfs.ReadFile(m.ports.Disk, foundingMark, 1<<10)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	} else if err != nil {
		return f, err
	}
	self := m.self.Load()
	if id, rest, _ := strings.Cut(string(text), " "); id == idText(self.Repl) {
		f = founding{self.Node, rest == "dump", rest == "restore"}
	}
	return f, nil
}

// founded deletes foundingMark. For a cluster that takes over a dump, package node does so later.
func (m *Member) founded() error {
	if err := m.ports.Disk.Remove(foundingMark); err != nil {
		return err
	}
	return m.ports.Disk.SyncDir(".")
}

// copyTime is the time that a new cluster waits for copies that make no progress. Then it accepts commands in any case.
const copyTime = 10 * time.Second

// firstCopies follows the copies of one group of a new cluster.
type firstCopies struct {
	goal    raft.Index // the end of the log when the first other member came. Later entries must not prolong the wait
	entries raft.Index // up to goal, of all members together
}

// advance records the members of a group whose log ends at last, and reports whether they have got more of it.
func (c *firstCopies) advance(last raft.Index, members []raft.MemberStatus) bool {
	if c.goal == 0 && len(members) > 1 {
		c.goal = last
	}
	before, entries := c.entries, raft.Index(0)
	for _, m := range members {
		entries += min(m.Match, c.goal)
	}
	c.entries = max(before, entries)
	return entries > before
}

// copiesAdvance reports whether a new cluster still takes over its dump, or its copies have grown since the last call.
// A snapshot that is being written counts, too, because the copies wait for it.
func (a *memberActor) copiesAdvance() bool {
	fills := func(m raft.MemberStatus) bool { return m.Filling && a.health(m.Node) != view.Dead }
	moves := a.takesOver
	for _, g := range a.shown.Groups() {
		r, c := &a.reports[g], a.copies[g]
		if c.advance(r.View.Last, r.Members) || r.View.Taking || slices.ContainsFunc(r.Members, fills) {
			moves = true
		}
		a.copies[g] = c
	}
	return moves
}

// awaitCopies sets founders to 0 when the servers that form a new cluster have their copies, or copyTime is over. Clients wait until
// then. Otherwise an acknowledged write would be on one disk only.
func (a *memberActor) awaitCopies() {
	if a.founders == 0 {
		return
	}
	if a.copiesAdvance() {
		a.copied = a.now() + copyTime
	}
	servers := min(a.founders, max(len(a.topo.Members), a.founders-len(a.topo.Tombstones))) // a forgotten server gets no copy
	enough := (min(servers, a.topo.Factor) - 1) | 1                                         // an odd number of replicas votes
	for _, g := range a.shown.Groups() {
		if a.topo.Version > 0 && voters(a.have(g)) >= enough {
			continue
		}
		if a.now() < a.copied {
			return
		}
		a.log.Warn("the new cluster accepts commands although a server has no copy yet: a write may be on too few disks", "of", placement.Name(g))
		break
	}
	a.founders = 0
}

// bringKeys begins the takeover or the restore of a new cluster, if it has one.
func (a *memberActor) bringKeys(f founding) {
	if f.dump {
		a.takeOver()
	} else if f.restore {
		a.takesOver = true // no member joins until the cluster has stored the mark of the restore
		a.restore.begin(a.m)
	}
}

// takeOver begins to take over the dump. If that fails, the process must end.
func (a *memberActor) takeOver() {
	a.takesOver = true
	m := a.m
	m.Node.TakeOver(foundingMark, func(err error) {
		if err != nil {
			m.ports.Stop(err)
			return
		}
		m.certainly(answered{func(a *memberActor) {
			a.takesOver = false
			a.publish()
		}})
	})
}
