package undelete

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"sync"

	"duva/persist/vfs"
)

// dataDir is a vfs.Disk that stays bound to one directory, even if the directory is moved. While bound, it doesn't
// touch a different directory that appears at the same path, because that one may belong to another server.
type dataDir struct {
	diskAt func(dir string) vfs.Disk
	log    *slog.Logger

	mu     sync.Mutex
	path   string
	disk   vfs.Disk // the disk rooted at path
	dir    *os.File // kept open so that its inode isn't reused; if nil, any directory at path is accepted
	barred bool     // Disk.reclaim failed, for example because dir holds another server's log
}

// noDirectoryError is returned while the server has no directory. It matches both "file not found" and "no space", so
// the log waits as it would on a full disk.
type noDirectoryError struct{ path string }

func (e noDirectoryError) Error() string {
	return "the directory " + e.path + " was deleted or replaced: see HEALTH FINDINGS"
}

func (noDirectoryError) Unwrap() []error { return []error{fs.ErrNotExist, vfs.ErrNoSpace} }

// inode is an open operating system file or directory.
type inode interface{ Stat() (fs.FileInfo, error) }

// elsewhere reports whether path no longer leads to the open file, because it is missing or refers to a different file.
// If Stat fails for any other reason, which proves neither, it returns false.
func elsewhere(opened inode, path string) bool {
	there, err := os.Stat(path)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	own, err := opened.Stat()
	return err == nil && !os.SameFile(own, there)
}

// bind binds d to the directory that is now at path. If the old directory was the process's working directory, the
// process changes to the new one.
func (d *dataDir) bind(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.dir != nil {
		if !elsewhere(d.dir, ".") {
			_ = dir.Chdir() // locate needs the working directory to tell a move from a deletion
		}
		_ = d.dir.Close() // nothing was written
	}
	if path != d.path {
		d.path, d.disk = path, d.diskAt(path)
	}
	d.dir, d.barred = dir, false
	return nil
}

// leave unbinds d if its directory is intact. If the directory was lost, d stays bound and its operations keep failing,
// so that the server cannot delete another log that has appeared at the same path.
func (d *dataDir) leave() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.dir != nil && !d.barred && !elsewhere(d.dir, d.path) {
		_ = d.dir.Close() // nothing was written
		d.dir = nil
	}
}

// bar makes all operations fail until the next bind.
func (d *dataDir) bar() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.barred = true
}

// place is the last known location of a directory.
type place struct {
	path         string
	disk         vfs.Disk
	gone, barred bool
}

// locate finds the directory. It is the server's working directory, so the OS knows its new path after a move.
func (d *dataDir) locate() place {
	d.mu.Lock()
	defer d.mu.Unlock()
	gone := d.dir != nil && elsewhere(d.dir, d.path)
	if gone {
		if path, err := os.Getwd(); err == nil && !elsewhere(d.dir, path) {
			d.log.Warn("the data directory was moved, and the server is using the new path: update dir before "+
				"restarting",
				"from", d.path, "to", path)
			d.path, d.disk, gone = path, d.diskAt(path), false
		}
	}
	return place{d.path, d.disk, gone, d.barred}
}

// do runs an operation in the directory, and retries it if it failed because the directory was moved.
func (d *dataDir) do(operation func(vfs.Disk) error) error {
	for n := 1; ; n++ {
		at := d.locate()
		if at.gone || at.barred {
			return noDirectoryError{at.path}
		}
		err := operation(at.disk)
		if n == attempts || !errors.Is(err, fs.ErrNotExist) || d.locate().path == at.path {
			return err
		}
	}
}

// get is like do, for an operation that returns a result.
func (d *dataDir) get[T any](operation func(vfs.Disk) (T, error)) (result T, err error) {
	err = d.do(func(disk vfs.Disk) error {
		result, err = operation(disk)
		return err
	})
	return result, err
}

func (d *dataDir) Open(name string, mode vfs.Mode) (vfs.File, error) {
	return d.get(func(disk vfs.Disk) (vfs.File, error) { return disk.Open(name, mode) })
}

func (d *dataDir) OpenNew(name, model string) (vfs.File, error) {
	return d.get(func(disk vfs.Disk) (vfs.File, error) { return disk.OpenNew(name, model) })
}

func (d *dataDir) List(dir string) ([]vfs.Info, error) {
	return d.get(func(disk vfs.Disk) ([]vfs.Info, error) { return disk.List(dir) })
}

func (d *dataDir) Stat(name string) (vfs.Info, error) {
	return d.get(func(disk vfs.Disk) (vfs.Info, error) { return disk.Stat(name) })
}

func (d *dataDir) Lock(name string) (func() error, error) {
	return d.get(func(disk vfs.Disk) (func() error, error) { return disk.Lock(name) })
}

func (d *dataDir) RemoveAbandoned(name string) error {
	return d.do(func(disk vfs.Disk) error { return disk.RemoveAbandoned(name) })
}

func (d *dataDir) Rename(from, to string) error {
	return d.do(func(disk vfs.Disk) error { return disk.Rename(from, to) })
}

func (d *dataDir) Remove(name string) error {
	return d.do(func(disk vfs.Disk) error { return disk.Remove(name) })
}

func (d *dataDir) MakeDir(dir string) error {
	return d.do(func(disk vfs.Disk) error { return disk.MakeDir(dir) })
}

func (d *dataDir) SyncDir(dir string) error {
	return d.do(func(disk vfs.Disk) error { return disk.SyncDir(dir) })
}

func (d *dataDir) Free() (int64, bool) { return vfs.Free(d.locate().disk) }
