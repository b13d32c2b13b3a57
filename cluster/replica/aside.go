package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync/atomic"

	"duva/persist/vfs"
	"duva/raft"
)

// When a group replaces a replica, that replica may hold the only copy of some entries. The Raft machine then asks for
// its state to be set aside; see raft.Options.Guards. The log's files cannot simply be moved, because all groups share
// them. Instead, the state is written to a separate file, which only an operator ever deletes.

const (
	asideDir = "set-aside"

	// asideSpare is the minimum disk space that such a file must leave for the log.
	asideSpare = 64 << 20

	heldMessage = "cannot set aside a replica that may have writes missing from the cluster, so it will not be " +
		"replaced: see HEALTH FINDINGS"
)

// Exporter is a StateMachine whose snapshots are not RDB files.
type Exporter interface {
	// Export is like Cut, but produces JSON that an operator can read.
	Export(to func(p Part, next func()))
}

// asideOrder is a raft.SnapAside in progress.
type asideOrder struct {
	name string
	news snapNews
}

// setAside starts saving the state to a file. The state must have reached the index that the Raft machine asked for.
func (g *group) setAside() {
	ref, cut, suffix := *g.aside, g.dump, "rdb"
	if e, ok := g.state.(Exporter); ok {
		cut, suffix = e.Export, "json"
	}
	g.aside = nil
	d := &divergedDump{group: g, aside: &asideOrder{
		name: fmt.Sprintf("%s/group-%d-%d-%d.%s", asideDir, g.id, ref.Index, ref.Term, suffix),
		news: snapNews{g, g.epoch, raft.SnapEvent{Kind: raft.SnapSetAside, Ref: ref}},
	}}
	cut(d.take)
}

// endAside reports the result to the Raft machine, which retries after an error.
func (g *group) endAside(o *asideOrder, err error) {
	h := g.driver.host
	h.aside.changed.Store(true)
	switch {
	case err == nil:
		h.opt.Ports.Log.Error("set aside a replica that may have writes missing from the cluster: see HEALTH FINDINGS",
			"group", g.id, "file", o.name)
	case !g.view.Held:
		h.opt.Ports.Log.Warn("cannot set aside a replica; will retry", "group", g.id, "error", err)
	}
	if err != nil {
		o.news.e.Ref.Index = 0
	}
	g.driver.learn(&o.news)
}

func (g *group) logHalt(e *raft.Evidence) {
	log := g.driver.host.opt.Ports.Log
	if e.Kind == raft.Unsynced {
		log.Warn("the cluster lost the last writes before a power failure, as fsync everysec and no allow; this node "+
			"still has them, and is replacing its replica to match the cluster",
			"group", g.id, "most_entries", g.view.Last-e.Index)
		return
	}
	if e.Kind == raft.Damaged {
		log.Error("a replica has halted, because its files are damaged", "group", g.id, "evidence", *e)
		return
	}
	log.Error("a replica has halted, because a replica in its group violated a Raft invariant",
		"group", g.id, "evidence", *e)
}

// stranded reports whether the cluster may have forgotten this replica, on a node that has set other replicas aside. A
// cluster that has lost entries can forget that a group has split, or that it has moved to other nodes. No peer then
// ever contradicts this replica, so it stays in the log instead of being set aside.
func (g *group) stranded() bool {
	d, v := g.driver, &g.view
	if d.host.aside.names.Load() == nil || v.Self == 0 || v.Role == raft.Halted {
		return false
	}
	return v.Leader == 0 || d.groups[0].view.Self == 0 // every member has a replica of the meta group
}

// asideFiles caches the names of the files in asideDir. It is safe for concurrent use.
type asideFiles struct {
	names   atomic.Pointer[[]string] // nil if there are none
	changed atomic.Bool              // a file may have been added
}

// list refreshes the names, unless the directory is known to be empty. The log actor calls it once a second.
func (f *asideFiles) list(disk vfs.Disk) {
	if !f.changed.Swap(false) && f.names.Load() == nil {
		return
	}
	files, err := disk.List(asideDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.changed.Store(true)
		return
	}
	var names []string
	for _, file := range files {
		if strings.HasPrefix(file.Name, "group-") && !strings.HasSuffix(file.Name, ".tmp") {
			names = append(names, asideDir+"/"+file.Name)
		}
	}
	if names == nil {
		f.names.Store(nil)
		return
	}
	f.names.Store(&names)
}

// storesHistories reports whether snapshot records include the terms of earlier entries (raft.Save.History). A new node
// may receive a snapshot before it can know this, so snapshot chunks carry the answer in their Granted field.
func (d *driver) storesHistories() bool {
	allowed := d.host.opt.Ports.Histories
	d.histories = d.histories || allowed != nil && allowed()
	return d.histories
}
