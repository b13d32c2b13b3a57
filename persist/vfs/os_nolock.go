//go:build !(linux || darwin || freebsd || dragonfly || windows)

package vfs

import (
	"errors"
	"os"
)

// flock fails, because the standard library has no portable lock that ends with its process.
func flock(*os.File) error { return errors.ErrUnsupported }
