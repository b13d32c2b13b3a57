//go:build amd64 || arm64

package prefetch

import "unsafe"

// lines prefetches the 64-byte cache lines that hold the n bytes at p, and at least one line.
//
//go:noescape
func lines(p unsafe.Pointer, n uintptr)
