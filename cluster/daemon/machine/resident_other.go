//go:build !linux

package machine

// residentBytes returns 0, because the resident set size is only read from /proc on Linux.
func residentBytes() int64 { return 0 }
