//go:build !windows

package machine

import (
	"encoding/hex"
	"runtime"
	"strings"
	"syscall"
	"time"
)

func cpuTime() (user, system time.Duration) {
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) != nil {
		return 0, 0
	}
	return time.Duration(usage.Utime.Nano()), time.Duration(usage.Stime.Nano())
}

// freeBytes returns the free space on the file system that contains the working directory.
func freeBytes() int64 {
	var disk syscall.Statfs_t
	if syscall.Statfs(".", &disk) != nil {
		return 0
	}
	return int64(disk.Bavail) * int64(disk.Bsize)
}

// bootID returns the UUID that the kernel generated at boot.
func bootID() (id [16]byte) {
	text := strings.ReplaceAll(strings.TrimSpace(bootUUID()), "-", "")
	_, _ = hex.Decode(id[:], []byte(text[:min(len(text), 2*len(id))])) // all zeros if unknown
	return id
}

// File descriptors that are not available to clients. reservedFiles covers the listeners, the log and the poller. In
// addition, there may be one event loop per processor, and each needs filesPerLoop.
const (
	reservedFiles = 32
	filesPerLoop  = 3
)

// MaxClients returns the number of clients that fit within the open file limit. The Go runtime has already raised the
// soft limit to the hard limit.
func MaxClients() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	return max(1, int(min(limit.Cur, 1<<20))-reservedFiles-filesPerLoop*runtime.GOMAXPROCS(0))
}
