package replica

import (
	"errors"
	"hash/crc32"
	"log/slog"
	"path"

	"duva/persist/vfs"
	"duva/raft"
)

// taking is a snapshot file that is written from the parts of a cut.
type taking struct {
	snapTask
	file  *vfs.Replacement // nil before the first part, and after an error
	begun bool
	sum   uint32 // CRC-32C of the bytes so far
	bytes int64
	err   error // the file failed: further parts are ignored

	progress snapProgress
}

// snapPart is the next part of a cut.
type snapPart struct {
	of   *taking
	part Part
	next func()
}

// fail ends the file under construction.
func (t *taking) fail(err error) {
	if t.err == nil {
		t.err = err
	}
	if t.file != nil {
		t.file.Abort() // the next snapshot overwrites its remains
		t.file = nil
	}
}

// part adds the next part of a cut to its file. After an error it still asks for further parts, because the state
// machine ends its cut with the last one.
func (s *snapshotter) part(p *snapPart) {
	t := p.of
	if s.ended {
		t.fail(errStopped)
	}
	if t.err == nil {
		if err := s.write(t, &p.part); err != nil {
			t.fail(err)
		}
	}
	switch {
	case !p.part.Last && p.part.Err == nil:
		p.next()
	case t.err != nil:
		s.host.cutFailed.Store(t.err != errStopped)
		s.failed(&t.snapTask, t.err)
	default:
		s.taken(t, p.part.State)
	}
}

// write writes a part to the file. The first part creates it.
func (s *snapshotter) write(t *taking, p *Part) error {
	if p.Err != nil {
		return p.Err
	}
	if !t.begun {
		f := s.fileOf(t.group.id)
		if t.epoch < f.epoch {
			return errStopped
		}
		f.own.stop()
		f.own.taking = t
		name := nameOf(t.group.id, &t.order.Ref)
		if err := s.host.opt.Ports.Disk.MakeDir(path.Dir(name)); err != nil {
			return err
		}
		file, err := vfs.Replace(s.host.opt.Ports.Disk, name)
		if err != nil {
			return err
		}
		t.file, t.begun = file, true
		t.progress = snapProgress{name, s.host.sys.Elapsed()}
	}
	n, err := t.file.Write(p.Data)
	t.sum = crc32.Update(t.sum, castagnoli, p.Data[:n])
	t.bytes += int64(n)
	s.host.cutBytes.Add(int64(n))
	t.progress.log(s.host, "still writing a snapshot", slog.Int64("bytes", t.bytes))
	return err
}

// taken completes the file of a cut.
func (s *snapshotter) taken(t *taking, state uint64) {
	if err := t.file.Commit(); err != nil {
		t.fail(err)
		s.host.cutFailed.Store(true)
		s.failed(&t.snapTask, err)
		return
	}
	t.file = nil
	f, name, ref := s.fileOf(t.group.id), nameOf(t.group.id, &t.order.Ref), t.order.Ref
	ref.Bytes, ref.State = uint64(t.bytes), state
	ref.Chunks = uint32(max(1, (t.bytes+int64(s.host.opt.ChunkBytes)-1)/int64(s.host.opt.ChunkBytes)))
	f.own = work{}
	s.readBack(&f.own, name, &ref, t.sum, func(chunks []uint32, err error) {
		if s.host.cutFailed.Store(err != nil && err != errStopped); err != nil {
			s.failed(&t.snapTask, errors.Join(err, s.host.opt.Ports.Disk.Remove(name)))
			return
		}
		f.ref, f.chunks, f.failing = ref, chunks, false
		t.tell(raft.SnapEvent{Kind: raft.SnapTaken, Ref: ref})
	})
}
