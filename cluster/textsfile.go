package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"duva/cluster/internal/storage/datadir"
	"duva/cluster/topology"
	"duva/persist/vfs"
	"duva/raft"
)

// A member keeps the users and the libraries of its cluster in files. When it starts again, it knows them before its first client comes,
// even if no other node answers.

// The files have the id of the cluster, and the output of topology.AppendTexts.
const (
	usersFile     = datadir.Users
	librariesFile = datadir.Libraries
	doorFile      = datadir.Door
	indexesFile   = datadir.Schemas
	settingsFile  = datadir.Settings
)

type textFile struct {
	name string
	kind topology.Kind
}

var textFiles = []textFile{{usersFile, topology.UsersEntry}, {librariesFile, topology.LibrariesEntry}, {doorFile, topology.DoorEntry}, {indexesFile, topology.IndexesEntry},
	{settingsFile, topology.SettingsEntry}}

// keeping is the state of a file.
type keeping struct {
	version raft.Index // of the texts in the file
	writing bool
	again   time.Duration // the earliest time of the next attempt after an error
}

// keepTexts writes the texts into their files, unless these have them or a write is under way.
func (a *memberActor) keepTexts() {
	for _, f := range textFiles {
		if known, _ := a.of(f.kind); known.Version > known.file.version && !known.file.writing && a.now() >= known.file.again {
			known.file.writing = a.m.textsFile.Tell(fileContent{f.name, f.kind, a.m.self.Load().Repl, known.Texts})
		}
	}
}

// textsAtRest reports whether no file is being written.
func (r *roster) textsAtRest() bool {
	return !r.users.file.writing && !r.libraries.file.writing && !r.door.file.writing && !r.indexes.file.writing &&
		!r.settings.file.writing
}

// textsWriter writes the files, so that the member actor does not wait for the disk.
//
// Mailbox: one message for each file, since the member actor waits for the end of each write.
type textsWriter struct{ m *Member }

type fileContent struct {
	name  string
	kind  topology.Kind
	repl  [20]byte
	texts topology.Texts
}

// Receive implements actor.Receiver.
func (w textsWriter) Receive(c fileContent) {
	disk := w.m.ports.Disk
	if datadir.Secret(c.name) {
		disk = vfs.Private(disk)
	}
	err := vfs.WriteFile(disk, c.name, topology.AppendTexts(c.repl[:], &c.texts))
	w.m.certainly(answered{func(a *memberActor) {
		known, _ := a.of(c.kind)
		known.file.writing = false
		if err != nil {
			a.log.Error("the "+c.name+" of the cluster cannot be written to this node's disk; it tries again", "error", err)
			known.file.again = a.now() + time.Second
			return
		}
		known.file.version = c.texts.Version
		a.keepTexts() // there may be newer ones
	}})
}

// removeTexts deletes the files, if there are any.
func (m *Member) removeTexts() (err error) {
	for _, f := range textFiles {
		if fault := m.ports.Disk.Remove(f.name); !errors.Is(fault, fs.ErrNotExist) {
			err = errors.Join(err, fault)
		}
	}
	return err
}

// readTexts returns the texts in a file. There are none if the file belongs to another cluster than repl.
func readTexts(disk vfs.Disk, repl [20]byte, name string, kind topology.Kind) (topology.Texts, error) {
	b, err := vfs.ReadFile(disk, name, 16<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return topology.Texts{}, nil
	} else if err != nil {
		return topology.Texts{}, err
	}
	if len(b) < len(repl) || [20]byte(b) != repl {
		return topology.Texts{}, nil
	}
	texts, err := topology.ParseTexts(b[len(repl):], kind)
	if err != nil {
		return texts, fmt.Errorf("the file %s: %w", name, err)
	}
	return texts, nil
}
