package vfs

import (
	"io/fs"
	"os"
)

// Private returns a view of a disk for files with secrets. OpenNew, and so Replace and WriteFile, give a file the mode
// 0600 there, from its creation on and whatever the umask.
//
// The file still gets the owner and the group of its model. That group keeps its permissions if a person has evidently
// chosen them: if a new file would have another group, or if the model is closed to other users.
func Private(disk Disk) Disk { return privateDisk{disk} }

type privateDisk struct{ Disk }

// privateMark begins the model of a private file, and so passes through all disks that wrap that of OS. No system
// allows it in a name.
const privateMark = "\x00"

func (d privateDisk) OpenNew(name, model string) (File, error) {
	return d.Disk.OpenNew(name, privateMark+model)
}

// makePrivate sets the access of a new private file. model is nil if there is none.
func makePrivate(f *os.File, model fs.FileInfo) {
	if model == nil {
		_ = f.Chmod(0o600) // if this fails, the umask has left even less
		return
	}
	mode := fs.FileMode(0o600)
	created, err := f.Stat()
	if model.Mode()&0o007 == 0 || err == nil && !sameGroup(created, model) {
		mode |= model.Mode() & 0o060
	}
	copyAccess(f, withMode{model, mode})
}

// withMode describes a file as if it had another mode.
type withMode struct {
	fs.FileInfo
	mode fs.FileMode
}

func (w withMode) Mode() fs.FileMode { return w.mode }
