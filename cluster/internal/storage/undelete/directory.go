package undelete

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"sync"

	"duva/persist/vfs"
)

// home is the vfs.Disk of one directory, under whatever path that has. It does not touch another directory that takes
// the path, because that may belong to another server.
type home struct {
	diskAt func(dir string) vfs.Disk
	log    *slog.Logger

	mu     sync.Mutex
	path   string
	disk   vfs.Disk // at path
	dir    *os.File // open, so that no other directory gets its inode; nil: any directory at path will do
	barred bool     // another server has files in dir
}

// homelessError is the failure of an operation while the server has no directory. Old files are missing, and there is
// no room for new ones, so the log waits as it does on a full disk.
type homelessError struct{ path string }

func (e homelessError) Error() string {
	return "the directory " + e.path + " was deleted or replaced: see HEALTH FINDINGS"
}

func (homelessError) Unwrap() []error { return []error{fs.ErrNotExist, vfs.ErrNoSpace} }

// inode is an open file or directory of the operating system.
type inode interface{ Stat() (fs.FileInfo, error) }

// elsewhere reports whether a path leads to nothing, or to another file. Other failures prove neither.
func elsewhere(opened inode, path string) bool {
	there, err := os.Stat(path)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	own, err := opened.Stat()
	return err == nil && !os.SameFile(own, there)
}

// settle binds h to the directory that is now at a path. A process that has worked in the last one moves along.
func (h *home) settle(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.dir != nil {
		if !elsewhere(h.dir, ".") {
			_ = dir.Chdir() // otherwise a move looks like a deletion
		}
		_ = h.dir.Close() // nothing was written
	}
	if path != h.path {
		h.path, h.disk = path, h.diskAt(path)
	}
	h.dir, h.barred = dir, false
	return nil
}

// leave unbinds h from an intact directory. A lost one stays lost, so that nobody deletes the log in its place.
func (h *home) leave() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.dir != nil && !h.barred && !elsewhere(h.dir, h.path) {
		_ = h.dir.Close() // nothing was written
		h.dir = nil
	}
}

// bar makes all operations fail until settle.
func (h *home) bar() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.barred = true
}

// place is the last known path of a directory.
type place struct {
	path         string
	disk         vfs.Disk
	gone, barred bool
}

// locate finds the directory. The server works in it, so the system knows its path after a move.
func (h *home) locate() place {
	h.mu.Lock()
	defer h.mu.Unlock()
	gone := h.dir != nil && elsewhere(h.dir, h.path)
	if gone {
		if path, err := os.Getwd(); err == nil && !elsewhere(h.dir, path) {
			h.log.Warn("the directory was moved, and the server follows it: change dir before the next start",
				"from", h.path, "to", path)
			h.path, h.disk, gone = path, h.diskAt(path), false
		}
	}
	return place{h.path, h.disk, gone, h.barred}
}

// do runs an operation in the directory, and repeats it if a move has made it fail.
func (h *home) do(operation func(vfs.Disk) error) error {
	for n := 1; ; n++ {
		at := h.locate()
		if at.gone || at.barred {
			return homelessError{at.path}
		}
		err := operation(at.disk)
		if n == attempts || !errors.Is(err, fs.ErrNotExist) || h.locate().path == at.path {
			return err
		}
	}
}

// get is do for an operation with a result.
func get[T any](h *home, operation func(vfs.Disk) (T, error)) (result T, err error) {
	err = h.do(func(disk vfs.Disk) error {
		result, err = operation(disk)
		return err
	})
	return result, err
}

func (h *home) Open(name string, mode vfs.Mode) (vfs.File, error) {
	return get(h, func(disk vfs.Disk) (vfs.File, error) { return disk.Open(name, mode) })
}

func (h *home) OpenNew(name, model string) (vfs.File, error) {
	return get(h, func(disk vfs.Disk) (vfs.File, error) { return disk.OpenNew(name, model) })
}

func (h *home) List(dir string) ([]vfs.Info, error) {
	return get(h, func(disk vfs.Disk) ([]vfs.Info, error) { return disk.List(dir) })
}

func (h *home) Stat(name string) (vfs.Info, error) {
	return get(h, func(disk vfs.Disk) (vfs.Info, error) { return disk.Stat(name) })
}

func (h *home) Lock(name string) (func() error, error) {
	return get(h, func(disk vfs.Disk) (func() error, error) { return disk.Lock(name) })
}

func (h *home) RemoveAbandoned(name string) error {
	return h.do(func(disk vfs.Disk) error { return disk.RemoveAbandoned(name) })
}

func (h *home) Rename(from, to string) error {
	return h.do(func(disk vfs.Disk) error { return disk.Rename(from, to) })
}

func (h *home) Remove(name string) error {
	return h.do(func(disk vfs.Disk) error { return disk.Remove(name) })
}

func (h *home) MakeDir(dir string) error {
	return h.do(func(disk vfs.Disk) error { return disk.MakeDir(dir) })
}

func (h *home) SyncDir(dir string) error {
	return h.do(func(disk vfs.Disk) error { return disk.SyncDir(dir) })
}

func (h *home) Free() (int64, bool) { return vfs.Free(h.locate().disk) }
