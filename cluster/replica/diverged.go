package replica

import (
	"errors"
	"fmt"
	"path"

	"duva/persist/vfs"
)

const (
	divergedDir = "outvoted"

	// An outvoted replica is only dumped if there is free space for divergedCopies times the size of all data, plus
	// divergedSpare, so that the log doesn't run short. Set-aside files need less; see divergedDump.create.
	divergedCopies = 3
	divergedSpare  = 256 << 20
)

var errNoRoomForDump = errors.New("not enough disk space")

// divergedDump saves the state of a replica that differs from the majority of its group (raft.View.Odd) before the
// leader's snapshot replaces it. Otherwise the repair would destroy the evidence and, if the majority is wrong, the
// only correct data. The replica's last snapshot is not enough, because the divergence may be more recent. Each group
// has one such file (an RDB file for a shard), which the next dump overwrites.
//
// It also writes the set-aside files; see aside.go. The snapshotter owns a divergedDump, and hands it to the driver
// when it is finished.
type divergedDump struct {
	group *group
	file  *vfs.Replacement // nil before the first part, and after an error
	err   error            // once set, the remaining parts are ignored
	aside *asideOrder      // nil when dumping an outvoted replica
}

// divergedPart is the next part of a divergedDump.
type divergedPart struct {
	of   *divergedDump
	part Part
	next func()
}

func (*divergedDump) toDriver()      {}
func (*divergedPart) toSnapshotter() {}

// dumpDiverged starts saving the current state, unless an earlier dump is still being written.
func (g *group) dumpDiverged() {
	g.mustDump = false
	if g.health.dumping {
		return
	}
	g.health.dumping = true
	d := &divergedDump{group: g}
	g.dump(d.take)
}

// dumper is a StateMachine whose snapshots can only be read by Install.
type dumper interface {
	// Dump is like Cut, but produces a file that an operator can restore.
	Dump(to func(p Part, next func()))
}

// dump streams the current state, using Dump if the state is a dumper, and otherwise Cut.
func (g *group) dump(to func(p Part, next func())) {
	if d, ok := g.state.(dumper); ok {
		d.Dump(to)
	} else {
		g.state.Cut(to)
	}
}

// take passes the next part to the snapshotter.
func (d *divergedDump) take(p Part, next func()) {
	d.group.driver.host.tellSnaps(&divergedPart{d, p, next})
}

func (d *divergedDump) name() string {
	if d.aside != nil {
		return d.aside.name
	}
	return fmt.Sprintf("%s/group-%d.rdb", divergedDir, d.group.id)
}

// writeDiverged writes one part. After an error, it still requests the remaining parts, because the state machine only
// releases its snapshot after the last one.
func (s *snapshotter) writeDiverged(p *divergedPart) {
	d := p.of
	if s.ended {
		d.err = errStopped
	}
	if d.err == nil {
		d.err = d.write(s.host, &p.part)
	}
	if d.err != nil && d.file != nil {
		d.err, d.file = errors.Join(d.err, d.file.Abort()), nil
	}
	if p.part.Last || p.part.Err != nil {
		s.host.driver.tell(d)
	} else {
		p.next()
	}
}

func (d *divergedDump) write(h *Host, p *Part) error {
	if p.Err != nil {
		return p.Err
	}
	if d.file == nil {
		if err := d.create(h); err != nil {
			return err
		}
	}
	// The file stays until an operator deletes it, so the replacement replica must fit alongside it. Several groups'
	// files can grow at once, so checking only at the start would not be enough.
	if free, known := vfs.Free(h.opt.Ports.Disk); known && free-int64(len(p.Data)) < h.logNeeds.Load() {
		return errNoRoomForDump
	}
	if _, err := d.file.Write(p.Data); err != nil || !p.Last {
		return err
	}
	return d.file.Commit()
}

func (d *divergedDump) create(h *Host) (err error) {
	ports, needed, copies := &h.opt.Ports, int64(divergedSpare), int64(divergedCopies)
	if d.aside != nil {
		needed, copies = asideSpare, 1
	}
	if ports.Data != nil {
		needed += copies * ports.Data()
	}
	free, known := vfs.Free(ports.Disk)
	if known && free < needed || d.aside == nil && !h.HasRoomToSplit() {
		return errNoRoomForDump
	}
	if err := ports.Disk.MakeDir(path.Dir(d.name())); err != nil {
		return err
	}
	disk := ports.Disk
	if d.group.id == 0 { // the meta group holds password hashes
		disk = vfs.Private(disk)
	}
	d.file, err = vfs.Replace(disk, d.name())
	return err
}

// end handles a finished dump on the driver, so that the replica can be repaired or replaced.
func (d *divergedDump) end() {
	g, log := d.group, d.group.driver.host.opt.Ports.Log
	if d.aside != nil {
		g.endAside(d.aside, d.err)
		return
	}
	g.health.dumping = false
	if d.err != nil {
		log.Warn("cannot save the outvoted replica's keys", "group", g.id, "error", d.err)
		return
	}
	log.Info("saved the outvoted replica's keys in dir; delete the file when you no longer need it",
		"group", g.id, "file", d.name())
}
