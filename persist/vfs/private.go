package vfs

import (
	"io/fs"
	"os"
)

// Private returns a view of disk for files that contain secrets. Files created through it with OpenNew (and therefore
// with Replace or WriteFile) have mode 0600 from the start, regardless of the umask. On Windows, they inherit their
// directory's permissions instead.
//
// On Linux, the file still inherits the owner and group of OpenNew's model file. The group keeps its permissions if
// they were evidently set on purpose: that is, if the model's group differs from the default for new files, or if the
// model is not accessible to other users.
func Private(disk Disk) Disk { return privateDisk{disk} }

type privateDisk struct{ Disk }

// privateMark is prefixed to the model's name to mark a file as private. This way the flag passes through any Disk that
// wraps the OS disk. No operating system allows this character in a file name.
const privateMark = "\x00"

func (d privateDisk) OpenNew(name, model string) (File, error) {
	return d.Disk.OpenNew(name, privateMark+model)
}

// makePrivate sets the permissions of a new private file. model may be nil.
func makePrivate(f *os.File, model fs.FileInfo) {
	if model == nil {
		_ = f.Chmod(0o600) // if this fails, the mode is still 0600 or stricter
		return
	}
	mode := fs.FileMode(0o600)
	created, err := f.Stat()
	if model.Mode()&0o007 == 0 || err == nil && !sameGroup(created, model) {
		mode |= model.Mode() & 0o060
	}
	copyAccess(f, withMode{model, mode})
}

// withMode overrides the mode of a FileInfo.
type withMode struct {
	fs.FileInfo
	mode fs.FileMode
}

func (w withMode) Mode() fs.FileMode { return w.mode }
