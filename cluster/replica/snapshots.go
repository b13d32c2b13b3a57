package replica

import (
	"errors"
	"hash/crc32"
	"io"
	"path"

	"duva/actor"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// snapMessage is a message to the snapshotter: *snapTask, *snapPart, *divergedPart, *check or ending.
type snapMessage interface{ toSnapshotter() }

// snapTask is one step of taking, sending, receiving or installing a snapshot.
type snapTask struct {
	group *group
	epoch uint64 // of the group, copied to the answer
	kind  snapKind
	order raft.SnapOrder
}

func (*snapPart) toSnapshotter() {}
func (*check) toSnapshotter()    {}
func (ending) toSnapshotter()    {}
func (*snapTask) toSnapshotter() {}

type snapKind uint8

const (
	snapSend    snapKind = iota + 1 // read a chunk for a peer
	snapStore                       // write a chunk that a leader sent
	snapFinish                      // verify a received file and give it its final name
	snapInstall                     // verify a file and open it for the state machine
	snapForget                      // forget the files of a replica that is gone; the log deletes them
)

// snapshotter owns the snapshot files. It writes each file under a temporary name, syncs and renames it, syncs the
// directory, and reads the file back. The file counts only after the group's next Save names it, and the log deletes
// files that no record names. A crash at any point therefore leaves the previous snapshot.
//
// Limits.SnapTasks bounds its mailbox: a few tasks of a group concern its own file, and the others send chunks to peers.
// The parts of cuts and the slices of checks come by timers, so that they find room in a full mailbox: there is one at a
// time for each cut and check. Its turns wait for the disk, for one part or slice at most. An error fails the snapshot,
// but does not stop the node.
type snapshotter struct {
	host  *Host
	files map[raft.Group]*snapFile
	ended bool
}

// snapFile describes the snapshot files of a group.
type snapFile struct {
	epoch   uint64       // the newest epoch of the group in a task: a cut of an earlier one is not needed any more
	ref     raft.SnapRef // the newest complete file; Index 0: none
	chunks  []uint32     // CRC-32C of each chunk, computed when the file was verified
	own     work         // on a file of this replica
	failing bool         // a failure was logged, and no snapshot has been taken since

	coming   raft.SnapRef
	incoming *vfs.Replacement // a file that a leader sends; nil: none
	next     uint32           // the next chunk of incoming
	received work             // on a complete file that a leader has sent
}

// work is a cut or a check under way. A new one for the same purpose ends the last one.
type work struct {
	taking *taking
	check  *check
}

// stop ends the work. A cut still delivers its parts, which are ignored.
func (w *work) stop() {
	if t := w.taking; t != nil {
		t.fail(errStopped)
	}
	if c := w.check; c != nil && c.file != nil {
		c.end(errStopped)
	}
	*w = work{}
}

var (
	errStopped = errors.New("the snapshot is not needed any more")
	errNewer   = errors.New("a newer snapshot has replaced this one") // the raft machine then sends the newer one
)

// snapReader reads a snapshot file, or a stream, from its beginning.
type snapReader struct {
	io.Reader
	file io.Closer
}

// Close closes the file. It does nothing if r is nil.
func (r *snapReader) Close() {
	if r != nil {
		r.file.Close()
	}
}

// giveSnap sends a task to the snapshotter. If the mailbox is full, the task fails.
func (h *Host) giveSnap(t *snapTask) {
	if !h.snaps.Tell(t) && !h.sys.Stopped() {
		t.failed()
	}
}

// tellSnaps sends a message that finds room in a full mailbox, because a timer brings it.
func (h *Host) tellSnaps(m snapMessage) { actor.After(h.sys, 0, h.snaps, m) }

// failed reports to the group that the task failed.
func (t *snapTask) failed() {
	e := raft.SnapEvent{Kind: raft.SnapFailed, Ref: t.order.Ref}
	if t.kind == snapSend {
		e.Peer = t.order.Out.To
	}
	t.tell(e)
}

func (t *snapTask) tell(e raft.SnapEvent) { t.group.driver.tell(&snapNews{t.group, t.epoch, e}) }

func sameFile(a, b *raft.SnapRef) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Sum == b.Sum && a.Bytes == b.Bytes && a.Chunks == b.Chunks && a.State == b.State
}

// Receive implements actor.Receiver.
func (s *snapshotter) Receive(m snapMessage) {
	switch m := m.(type) {
	case *snapPart:
		s.part(m)
	case *divergedPart:
		s.writeDiverged(m)
	case *check:
		s.proceed(m)
	case *snapTask:
		if !s.ended {
			s.failed(m, s.do(m))
		}
	case ending:
		s.ended = true
		for _, f := range s.files {
			f.drop()
		}
		actor.After(s.host.sys, 0, s.host.log, logMessage(m))
	}
}

func (s *snapshotter) do(t *snapTask) error {
	f := s.fileOf(t.group.id)
	f.epoch = max(f.epoch, t.epoch)
	switch t.kind {
	case snapSend:
		return s.send(f, t)
	case snapStore:
		return s.store(f, t)
	case snapFinish:
		return s.finish(f, t)
	case snapInstall:
		s.install(f, t)
	case snapForget:
		f.drop()
		*f = snapFile{epoch: t.epoch}
	}
	return nil
}

func (s *snapshotter) fileOf(id raft.Group) *snapFile {
	f := s.files[id]
	if f == nil {
		f = &snapFile{}
		s.files[id] = f
	}
	return f
}

// failed reports an error of a task, if there is one.
func (s *snapshotter) failed(t *snapTask, err error) {
	if err == nil {
		return
	}
	if err == errNewer {
		t.failed()
		return
	}
	f := s.files[t.group.id]
	if err != errStopped && (f == nil || !f.failing) {
		s.host.opt.Ports.Log.Warn("cannot write a snapshot; will retry",
			"group", t.group.id, "index", t.order.Ref.Index, "error", err)
	}
	if f != nil {
		f.failing = true
	}
	t.failed()
}

// drop ends all work on files of the group.
func (f *snapFile) drop() {
	f.abort()
	f.own.stop()
	f.received.stop()
}

// abort ends the file that a leader sends.
func (f *snapFile) abort() {
	if f.incoming != nil {
		f.incoming.Abort() // the next received file overwrites its remains
		f.incoming = nil
	}
}

func nameOf(g raft.Group, r *raft.SnapRef) string {
	return persist.SnapName(persist.Group(g), uint64(r.Index), uint64(r.Term))
}

// incomingName returns the temporary name of a file that a leader sends.
func incomingName(g raft.Group) string {
	return path.Dir(persist.SnapName(persist.Group(g), 0, 0)) + "/incoming"
}

// send reads a chunk for a peer. If the chunk has changed since the file was verified, the file is damaged.
func (s *snapshotter) send(f *snapFile, t *snapTask) error {
	r, chunk := &t.order.Ref, t.order.Chunk
	if t.order.Out.Message.Kind == raft.MsgAppend { // a probe, which only has to follow the chunks
		t.group.driver.tell(&chunkRead{t.group, t.epoch, t.order.Out})
		return nil
	}
	if !sameFile(&f.ref, r) || chunk >= r.Chunks {
		return errNewer
	}
	file, err := s.host.opt.Ports.Disk.Open(nameOf(t.group.id, r), vfs.Read)
	if err != nil {
		return err
	}
	defer file.Close()
	from, to := chunkOf(r, chunk)
	p := make([]byte, to-from)
	if _, err := file.ReadAt(p, int64(from)); err != nil && err != io.EOF {
		return err
	}
	if crc32.Checksum(p, castagnoli) != f.chunks[chunk] {
		t.group.driver.tell(&damage{t.group, t.epoch})
		return nil
	}
	out := t.order.Out
	out.Message.Data = p
	t.group.driver.tell(&chunkRead{t.group, t.epoch, out})
	return nil
}

// store writes the next chunk of a file that a leader sends. Chunk 0 begins a new file.
func (s *snapshotter) store(f *snapFile, t *snapTask) error {
	r, chunk := &t.order.Ref, t.order.Chunk
	name := incomingName(t.group.id)
	if chunk == 0 {
		f.abort()
		if err := s.host.opt.Ports.Disk.MakeDir(path.Dir(name)); err != nil {
			return err
		}
		d, err := vfs.Replace(s.host.opt.Ports.Disk, name)
		if err != nil {
			return err
		}
		f.incoming, f.coming, f.next = d, *r, 0
	}
	from, to := chunkOf(r, chunk)
	if f.incoming == nil || !sameFile(&f.coming, r) || chunk != f.next || uint64(len(t.order.Data)) != to-from {
		return errSnapshot
	}
	if _, err := f.incoming.Write(t.order.Data); err != nil {
		f.abort()
		return err
	}
	f.next++
	t.tell(raft.SnapEvent{Kind: raft.SnapStored, Ref: *r, Chunk: chunk})
	return nil
}

// finish verifies a received file and gives it its final name.
func (s *snapshotter) finish(f *snapFile, t *snapTask) error {
	r, disk := &t.order.Ref, s.host.opt.Ports.Disk
	if f.incoming == nil || !sameFile(&f.coming, r) || f.next != r.Chunks {
		return errSnapshot
	}
	d, from, to := f.incoming, incomingName(t.group.id), nameOf(t.group.id, r)
	f.incoming = nil
	if err := d.Commit(); err != nil {
		return errors.Join(err, d.Abort())
	}
	s.verify(&f.received, from, r, func(chunks []uint32, err error) {
		if err == nil {
			err = disk.Rename(from, to)
		}
		if err == nil {
			err = disk.SyncDir(path.Dir(to))
		}
		if err != nil { // no record names the file yet: the next one replaces it, or the next start deletes it
			s.failed(t, err)
			return
		}
		f.ref, f.chunks = *r, chunks
		t.tell(raft.SnapEvent{Kind: raft.SnapComplete, Ref: *r})
	})
	return nil
}

// install opens a file for the state machine. It verifies the file first, unless finish has just done so.
func (s *snapshotter) install(f *snapFile, t *snapTask) {
	r := &t.order.Ref
	name := nameOf(t.group.id, r)
	open := func(chunks []uint32, err error) {
		content := &snapContent{group: t.group, epoch: t.epoch, ref: *r}
		if err == errStopped {
			return
		}
		if err == nil {
			var file vfs.File
			if file, err = s.host.opt.Ports.Disk.Open(name, vfs.Read); err == nil {
				f.ref, f.chunks = *r, chunks
				content.file = &snapReader{io.NewSectionReader(file, 0, int64(r.Bytes)), file}
			}
		}
		if err != nil {
			s.host.opt.Ports.Log.Error("a snapshot file is damaged", "group", t.group.id, "file", name, "error", err)
		}
		t.group.driver.tell(content)
	}
	if sameFile(&f.ref, r) {
		f.own.stop()
		open(f.chunks, nil)
		return
	}
	s.verify(&f.own, name, r, open)
}
