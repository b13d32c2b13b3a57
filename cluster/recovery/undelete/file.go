package undelete

import (
	"io/fs"
	"path/filepath"
	"slices"
	"sync"

	"duva/persist/vfs"
)

// file is a protected file.
type file struct {
	name string

	mu      sync.RWMutex // held shared by handle operations, and exclusively while copying
	content vfs.File     // keeps the contents after a deletion; nil once the server no longer needs the file
	handles []*handle
}

// displaced reports whether f's name is missing or refers to a different file. The caller must hold mu.
func (f *file) displaced(dir *dataDir) bool {
	content, needed := f.content.(inode)
	return needed && elsewhere(content, filepath.Join(dir.locate().path, f.name))
}

// open opens the file by its name.
func (f *file) open(dir *dataDir, mode vfs.Mode) (vfs.File, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.displaced(dir) {
		return nil, &fs.PathError{Op: "open", Path: f.name, Err: fs.ErrNotExist}
	}
	opened, err := dir.Open(f.name, mode)
	if err != nil {
		return nil, err
	}
	return f.adopt(opened, mode), nil
}

// adopt wraps opened in a handle that follows the file to its copies. The caller must hold mu, unless f isn't shared
// yet.
func (f *file) adopt(opened vfs.File, mode vfs.Mode) *handle {
	h := &handle{of: f, mode: mode, opened: opened}
	f.handles = append(f.handles, h)
	return h
}

// release lets the OS free a deleted file once its handles are closed. f may be nil.
func (f *file) release() {
	if f != nil {
		_ = f.detach().Close() // nothing was written
	}
}

// detach stops protecting f, and returns its descriptor.
func (f *file) detach() (content vfs.File) {
	f.mu.Lock()
	defer f.mu.Unlock()
	content, f.content = f.content, nil
	return content
}

// handle implements vfs.File, and supports vfs.Reserve and vfs.WriteSynced.
type handle struct {
	of     *file
	mode   vfs.Mode
	opened vfs.File
}

// hold returns the current underlying file, which is not replaced until done is called.
func (h *handle) hold() vfs.File {
	h.of.mu.RLock()
	return h.opened
}

func (h *handle) done() { h.of.mu.RUnlock() }

func (h *handle) ReadAt(p []byte, off int64) (int, error) {
	defer h.done()
	return h.hold().ReadAt(p, off)
}

func (h *handle) WriteAt(p []byte, off int64) (int, error) {
	defer h.done()
	return h.hold().WriteAt(p, off)
}

func (h *handle) WriteSynced(p []byte, off int64) error {
	defer h.done()
	return vfs.WriteSynced(h.hold(), p, off)
}

func (h *handle) Allocate(size int64) error {
	defer h.done()
	return h.hold().Allocate(size)
}

func (h *handle) Reserve(size int64) error {
	defer h.done()
	return vfs.Reserve(h.hold(), size)
}

func (h *handle) Truncate(size int64) error {
	defer h.done()
	return h.hold().Truncate(size)
}

func (h *handle) Sync() error {
	defer h.done()
	return h.hold().Sync()
}

func (h *handle) Size() (int64, error) {
	defer h.done()
	return h.hold().Size()
}

func (h *handle) Close() error {
	f := h.of
	f.mu.Lock()
	defer f.mu.Unlock()
	f.handles = slices.DeleteFunc(f.handles, func(other *handle) bool { return other == h })
	return h.opened.Close()
}
