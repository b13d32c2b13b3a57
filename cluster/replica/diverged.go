package replica

import (
	"errors"
	"fmt"

	"duva/persist/vfs"
)

// An odd replica writes its state aside before it is rebuilt, as evidence, and in case that the majority is wrong. Its
// last snapshot would not do, because the fault may be younger. Each group has one such file, and the next replaces it.

const (
	asideDir = "outvoted"

	// The disk must have room for so many times all data, and asideSpare, so that the log never runs short.
	asideCopies = 3
	asideSpare  = 256 << 20
)

var errNoRoomAside = errors.New("the disk has too little room")

// aside is such a file. It belongs to the snapshotter, which passes it to the driver in the end.
type aside struct {
	group *group
	file  *vfs.Replacement // nil before the first part, and after the end
	err   error            // further parts are ignored
}

// asidePart is the next part of an aside.
type asidePart struct {
	of   *aside
	part Part
	next func()
}

func (*aside) toDriver()          {}
func (*asidePart) toSnapshotter() {}

// keepAside begins to write the present state aside, unless an earlier one is still being written.
func (g *group) keepAside() {
	g.mustKeep = false
	if g.health.keeping {
		return
	}
	g.health.keeping = true
	a := &aside{group: g}
	g.state.Cut(func(p Part, next func()) { g.driver.host.tellSnaps(&asidePart{a, p, next}) })
}

func (a *aside) name() string { return fmt.Sprintf("%s/group-%d.rdb", asideDir, a.group.id) }

// writeAside writes a part. After an error it still asks for the others, because the cut ends with the last one.
func (s *snapshotter) writeAside(p *asidePart) {
	a := p.of
	if s.ended {
		a.err = errStopped
	}
	if a.err == nil {
		a.err = a.write(s.host, &p.part)
	}
	if a.err != nil && a.file != nil {
		a.err, a.file = errors.Join(a.err, a.file.Abort()), nil
	}
	if p.part.Last || p.part.Err != nil {
		s.host.driver.tell(a)
	} else {
		p.next()
	}
}

func (a *aside) write(h *Host, p *Part) error {
	if p.Err != nil {
		return p.Err
	}
	if a.file == nil {
		if err := a.create(h); err != nil {
			return err
		}
	}
	if _, err := a.file.Write(p.Data); err != nil || !p.Last {
		return err
	}
	return a.file.Commit()
}

func (a *aside) create(h *Host) (err error) {
	ports, needed := &h.opt.Ports, int64(asideSpare)
	if ports.Data != nil {
		needed += asideCopies * ports.Data()
	}
	free, known := vfs.Free(ports.Disk)
	if known && free < needed || !h.HasRoomToSplit() {
		return errNoRoomAside
	}
	if err := ports.Disk.MakeDir(asideDir); err != nil {
		return err
	}
	a.file, err = vfs.Replace(ports.Disk, a.name())
	return err
}

// end lets the repair go on, in a turn of the driver.
func (a *aside) end() {
	g, log := a.group, a.group.driver.host.opt.Ports.Log
	g.health.keeping = false
	if a.err != nil {
		log.Warn("the content of the outvoted replica cannot be kept", "group", g.id, "error", a.err)
		return
	}
	log.Info("the content of the outvoted replica is kept in dir until you delete it", "group", g.id, "file", a.name())
}
