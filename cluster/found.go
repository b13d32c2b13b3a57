package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"duva/persist/datadir"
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
		return fmt.Errorf("cannot create the cluster: %w", err)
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

// bringKeys begins the takeover or the restore of a new cluster, if it has one.
func (a *memberActor) bringKeys(f founding) {
	if f.dump {
		a.takeOver()
	} else if f.restore {
		a.life.takesOver = true // no member joins until the cluster has stored the mark of the restore
		a.restore.begin(a.m)
	}
}

// takeOver begins to take over the dump. If that fails, the process must end.
func (a *memberActor) takeOver() {
	a.life.takesOver = true
	m := a.m
	m.Node.TakeOver(foundingMark, func(err error) {
		if err != nil {
			m.ports.Stop(err)
			return
		}
		m.certainly(answered{func(a *memberActor) {
			a.life.takesOver = false
			a.publish()
		}})
	})
}
