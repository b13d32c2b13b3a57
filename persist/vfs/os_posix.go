//go:build !windows

package vfs

import (
	"io/fs"
	"os"
)

// These functions differ on Windows.

func openFile(name string, flags int, perm fs.FileMode) (*os.File, error) {
	return os.OpenFile(name, flags, perm)
}

func rename(from, to string) error { return os.Rename(from, to) }
func portable(err error) error     { return err }
