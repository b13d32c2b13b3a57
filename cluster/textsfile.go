package cluster

import (
	"errors"
	"io/fs"

	"duva/cluster/member/shareddefs"
	"duva/cluster/topology"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// A member keeps the users and the libraries of its cluster in files. When it starts again, it knows them before its first client comes,
// even if no other node answers.

// keepTexts writes the texts into their files, unless these have them or a write is under way.
func (a *memberActor) keepTexts() {
	for kind := range shareddefs.Kinds {
		if !a.texts.WriteDue(kind, a.now()) {
			continue
		}
		if a.m.textsFile.Tell(fileContent{kind, a.m.self.Load().Repl, *a.texts.Of(kind)}) {
			a.texts.WriteBegun(kind)
		}
	}
}

// textsWriter writes the files, so that the member actor does not wait for the disk.
//
// Mailbox: one message for each file, since the member actor waits for the end of each write.
type textsWriter struct{ m *Member }

type fileContent struct {
	kind  shareddefs.Kind
	repl  [20]byte
	texts topology.Texts
}

// Receive implements actor.Receiver.
func (w textsWriter) Receive(c fileContent) {
	disk, name := w.m.ports.Disk, c.kind.File()
	if datadir.Secret(name) {
		disk = vfs.Private(disk)
	}
	err := vfs.WriteFile(disk, name, shareddefs.EncodeFile(c.repl, &c.texts))
	w.m.certainly(answered{func(a *memberActor) {
		if err != nil {
			a.log.Error("cannot save the cluster's "+name+" on this node; will retry", "error", err)
			a.texts.WriteFailed(c.kind, a.now())
			return
		}
		a.texts.Written(c.kind, c.texts.Version)
		a.keepTexts() // there may be newer ones
	}})
}

// removeTexts deletes the files, if there are any.
func (m *Member) removeTexts() (err error) {
	for kind := range shareddefs.Kinds {
		if fault := m.ports.Disk.Remove(kind.File()); !errors.Is(fault, fs.ErrNotExist) {
			err = errors.Join(err, fault)
		}
	}
	return err
}

// readTexts returns the texts in a file. There are none if the file belongs to another cluster than repl.
func readTexts(disk vfs.Disk, repl [20]byte, kind shareddefs.Kind) (topology.Texts, error) {
	b, err := vfs.ReadFile(disk, kind.File(), 16<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return topology.Texts{}, nil
	} else if err != nil {
		return topology.Texts{}, err
	}
	return shareddefs.ParseFile(kind, repl, b)
}

// readAllTexts returns a topology that has only the texts in the files.
func readAllTexts(disk vfs.Disk, repl [20]byte) (*topology.Topology, error) {
	all := new(topology.Topology)
	for kind := range shareddefs.Kinds {
		stored, err := readTexts(disk, repl, kind)
		if err != nil {
			return nil, err
		}
		*kind.In(all) = stored
	}
	return all, nil
}
