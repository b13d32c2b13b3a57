//go:build !linux

package machine

// residentBytes returns 0, because only Linux has the figure in /proc.
func residentBytes() int64 { return 0 }
