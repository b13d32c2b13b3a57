package replica

import (
	"errors"
	"fmt"
	"path"

	"duva/persist/vfs"
)

const (
	divergedDir = "outvoted"

	// The disk must have room for so many times all data, and divergedSpare, so that the log never runs short.
	divergedCopies = 3
	divergedSpare  = 256 << 20
)

var errNoRoomForDump = errors.New("not enough disk space")

// divergedDump saves the state of a replica that differs from the majority of its group (raft.View.Odd), before the
// leader's snapshot replaces it. Without it, the repair would destroy the evidence, and the only right data in case
// that the majority is wrong. The replica's last snapshot would not do, because the fault may be younger. Each group
// has one such RDB file, and the next replaces it.
//
// It also writes the files of aside.go. A divergedDump belongs to the snapshotter, which passes it to the driver in the
// end.
type divergedDump struct {
	group *group
	file  *vfs.Replacement // nil before the first part, and after the end
	err   error            // further parts are ignored
	aside *asideOrder      // nil: the replica is outvoted
}

// divergedPart is the next part of a divergedDump.
type divergedPart struct {
	of   *divergedDump
	part Part
	next func()
}

func (*divergedDump) toDriver()      {}
func (*divergedPart) toSnapshotter() {}

// dumpDiverged begins to save the present state, unless an earlier dump is still being written.
func (g *group) dumpDiverged() {
	g.mustDump = false
	if g.health.dumping {
		return
	}
	g.health.dumping = true
	d := &divergedDump{group: g}
	g.dump(d.take)
}

// dumper is a StateMachine whose cuts only Install can read.
type dumper interface {
	// Dump is like Cut, but passes a file that an operator can restore.
	Dump(to func(p Part, next func()))
}

// dump passes on the present state for an operator.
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

// writeDiverged writes a part. After an error it still asks for the others, because the cut ends with the last one.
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
	// The file stays until an operator comes, so the next replica must fit beside it. The files of several groups grow
	// at once, so one check at the beginning would not do.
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
	if d.group.id == 0 { // the meta group has the hashes of the passwords
		disk = vfs.Private(disk)
	}
	d.file, err = vfs.Replace(disk, d.name())
	return err
}

// end lets the repair go on, in a turn of the driver.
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
