//go:build unix

package recovery

import (
	"os"
	"syscall"
)

// handOver transfers a root-owned file to the owner of a recovered directory. That user can already read the keys, and
// usually runs the new servers, which could not open a file that is private to root.
func handOver(file, dir string) {
	if ownerOf(file) == 0 {
		_ = os.Lchown(file, ownerOf(dir), -1) // the report tells the operator to check the owner
	}
}

// ownerOf returns the UID of a file's owner, or -1.
func ownerOf(path string) int {
	info, err := os.Stat(path)
	if err != nil {
		return -1
	}
	return int(info.Sys().(*syscall.Stat_t).Uid)
}
