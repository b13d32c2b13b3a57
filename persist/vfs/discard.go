package vfs

import (
	"io"
	"io/fs"
)

// Discard is a disk that is always empty. All writes to it succeed, and have no effect.
var Discard Disk = discard{}

type discard struct{}

func (discard) Open(name string, mode Mode) (File, error) {
	if mode != Create {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return discard{}, nil
}

func (discard) Stat(name string) (Info, error) {
	return Info{}, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

func (discard) OpenNew(_, _ string) (File, error)      { return discard{}, nil }
func (discard) RemoveAbandoned(string) error           { return nil }
func (discard) Rename(_, _ string) error               { return nil }
func (discard) Remove(string) error                    { return nil }
func (discard) List(string) ([]Info, error)            { return nil, nil }
func (discard) MakeDir(string) error                   { return nil }
func (discard) SyncDir(string) error                   { return nil }
func (d discard) Lock(string) (func() error, error)    { return d.Close, nil }
func (discard) ReadAt([]byte, int64) (int, error)      { return 0, io.EOF }
func (discard) WriteAt(p []byte, _ int64) (int, error) { return len(p), nil }
func (discard) Allocate(int64) error                   { return nil }
func (discard) Truncate(int64) error                   { return nil }
func (discard) Sync() error                            { return nil }
func (discard) Size() (int64, error)                   { return 0, nil }
func (discard) Close() error                           { return nil }
