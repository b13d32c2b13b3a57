//go:build !(linux || darwin || freebsd || dragonfly || windows)

package vfs

import (
	"errors"
	"os"
)

// flock always fails, because the standard library has no portable lock that is released when the process exits.
func flock(*os.File) error { return errors.ErrUnsupported }
