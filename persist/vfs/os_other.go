//go:build !linux

package vfs

import (
	"io/fs"
	"os"
	"syscall"
)

func datasync(f *os.File) error { return f.Sync() }

func writeQuickly(*os.File, []byte, int64) bool { return false }

func zeroDirectly(_ *os.File, at, _ int64) int64 { return at }

func (osFile) writeDirectly([]byte, int64) (errno syscall.Errno, ok bool) { return 0, false }

// reserve does nothing: the zeros that Allocate writes take the space.
func reserve(*os.File, int64, int64) (reserved bool, err error) { return false, nil }

// copyAccess gives an open file the permissions of another file.
func copyAccess(f *os.File, from fs.FileInfo) { _ = f.Chmod(from.Mode().Perm()) }

// sameGroup reports true, because copyAccess does not keep a group on this system.
func sameGroup(_, _ fs.FileInfo) bool { return true }

// hasOwnGroup reports true, for the same reason.
func hasOwnGroup(fs.FileInfo) bool { return true }
