//go:build unix

package recovery

import (
	"os"
	"syscall"
)

// handOver gives a file of root to the owner of a recovered directory. That user can read the keys anyway, and usually
// runs the new servers, which could not open a private file of root.
func handOver(file, dir string) {
	if ownerOf(file) == 0 {
		_ = os.Lchown(file, ownerOf(dir), -1) // the report tells the operator to check the owner
	}
}

// ownerOf returns the id of the owner of a file, or -1.
func ownerOf(path string) int {
	info, err := os.Stat(path)
	if err != nil {
		return -1
	}
	return int(info.Sys().(*syscall.Stat_t).Uid)
}
