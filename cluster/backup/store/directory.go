package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"duva/persist/vfs"
)

// directory is a Store in an existing directory. It never creates the directory, because that could hide a volume that
// is not mounted. It uses neither locks nor links, which network file systems may not support.
type directory string

// unfinishedSuffix is appended to a file's name until the file is complete.
const unfinishedSuffix = ".tmp"

func (d directory) path(name string) string { return filepath.Join(string(d), name) }

// Put implements Store.
func (d directory) Put(ctx context.Context, name string, _ int64, write func(io.Writer) error) error {
	f, err := os.OpenFile(d.path(name+unfinishedSuffix), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%w: mount it for writing; under systemd, add it to ReadWritePaths of the unit", err)
	}
	if err != nil {
		return err
	}
	err = cmp.Or(write(&file{ctx: ctx, os: f}), f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), d.path(name))
	}
	if err != nil {
		_ = os.Remove(f.Name()) // if this fails, a later Abort removes the file
		return err
	}
	return vfs.OS(string(d)).SyncDir(".")
}

// PutInParts implements Store. A directory writes files of all sizes in the same way.
func (d directory) PutInParts(ctx context.Context, name string, content []byte) error {
	return d.Put(ctx, name, 0, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// Get implements Store.
func (d directory) Get(ctx context.Context, name string) (io.ReadCloser, int64, error) {
	info, err := os.Stat(d.path(name))
	if err != nil {
		return nil, 0, err
	}
	f, err := os.Open(d.path(name))
	if err != nil {
		return nil, 0, err
	}
	return &file{ctx: ctx, os: f}, info.Size(), nil
}

// List implements Store.
func (d directory) List(context.Context) (names []string, err error) {
	entries, err := os.ReadDir(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		path, _ := filepath.Abs(string(d))
		return nil, fmt.Errorf("there is no directory %s: create or mount it", path)
	}
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// Search implements Store.
func (d directory) Search(ctx context.Context, suffix string) (found string) {
	_ = fs.WalkDir(os.DirFS(string(d)), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && strings.HasSuffix(path, suffix) {
			found = path
			return fs.SkipAll
		}
		return ctx.Err()
	})
	return found
}

// Delete implements Store.
func (d directory) Delete(_ context.Context, name string) error {
	err := os.Remove(d.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Abort implements Store.
func (d directory) Abort(ctx context.Context, match func(string) bool) error {
	names, err := d.List(ctx)
	for _, name := range names {
		final, unfinished := strings.CutSuffix(name, unfinishedSuffix)
		if unfinished && match(final) {
			err = cmp.Or(err, d.Delete(ctx, name))
		}
	}
	return err
}

// syncBytes is how much is written between syncs. One large sync at the end would stall a write-ahead log on the same
// disk.
const syncBytes = 4 << 20

// file is an open file whose reads and writes fail once its context is done.
type file struct {
	ctx      context.Context
	os       *os.File
	unsynced int
}

func (f *file) Read(b []byte) (int, error) {
	n, err := f.os.Read(b)
	return n, cmp.Or(err, f.ctx.Err())
}

func (f *file) Write(b []byte) (int, error) {
	n, err := f.os.Write(b)
	f.unsynced += n
	if err == nil && f.unsynced >= syncBytes {
		f.unsynced, err = 0, f.os.Sync()
	}
	return n, cmp.Or(err, f.ctx.Err())
}

func (f *file) Close() error { return f.os.Close() }
