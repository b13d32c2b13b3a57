//go:build !linux

package vfs

import "os"

// openDirect returns nil, because we use direct I/O only on Linux.
func openDirect(*os.File, int) *os.File { return nil }
