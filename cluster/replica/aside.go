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

// A replica may have the only copy of some entries when its group replaces it. The machine then orders its state to be
// set aside: see raft.Options.Guards. The log is shared by all groups, so its files cannot move. The state goes into a
// file of its own instead, which only an operator deletes.

const (
	asideDir = "set-aside"

	// asideSpare is the least room that such a file must leave for the log.
	asideSpare = 64 << 20

	heldMessage = "cannot set aside a replica that may have writes missing from the cluster, so it will not be " +
		"replaced: see HEALTH FINDINGS"
)

// Exporter is a StateMachine whose cuts are no RDB files.
type Exporter interface {
	// Export is like Cut, but passes JSON that an operator can read.
	Export(to func(p Part, next func()))
}

// asideOrder is a raft.SnapAside under way.
type asideOrder struct {
	name string
	news snapNews
}

// setAside carries out the order of the machine, whose index the state has reached.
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

// endAside reports the result to the machine, which repeats the order after an error.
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

// stranded reports whether the cluster may have forgotten this replica, on a node that has set others aside. Nobody
// contradicts the child of a forgotten split, or a group that has moved to forgotten nodes, so these stay in the log.
func (g *group) stranded() bool {
	d, v := g.driver, &g.view
	if d.host.aside.names.Load() == nil || v.Self == 0 || v.Role == raft.Halted {
		return false
	}
	return v.Leader == 0 || d.groups[0].view.Self == 0 // a member has a replica of the meta group
}

// asideFiles has the names of the files in asideDir, for any goroutine.
type asideFiles struct {
	names   atomic.Pointer[[]string] // nil: there are none
	changed atomic.Bool              // there may be further ones
}

// list updates the names, if there are any or may be. The log actor calls it each second.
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

// storesHistories reports whether the records of snapshots get a history. A new node may receive a snapshot before it
// can know that, so the chunks tell it with their field Granted.
func (d *driver) storesHistories() bool {
	allowed := d.host.opt.Ports.Histories
	d.histories = d.histories || allowed != nil && allowed()
	return d.histories
}
