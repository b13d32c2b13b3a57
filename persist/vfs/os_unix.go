//go:build linux || darwin || freebsd || dragonfly

package vfs

import (
	"os"
	"syscall"
)

// again retries a system call for as long as it fails with EINTR.
func again(call func() error) error {
	for {
		if err := call(); err != syscall.EINTR {
			return err
		}
	}
}

func flock(f *os.File) error {
	err := again(func() error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) })
	if err == syscall.EWOULDBLOCK {
		return ErrLocked
	}
	return err
}

// Free returns the free space of the file system, without the part that is reserved for root. The result is unknown on
// file systems that report no size, such as ramfs.
func (d osDisk) Free() (bytes int64, known bool) {
	var s syscall.Statfs_t
	if again(func() error { return syscall.Statfs(d.top, &s) }) != nil || s.Blocks == 0 {
		return 0, false
	}
	return int64(min(max(0, float64(s.Bavail)*float64(s.Bsize)), 1<<60)), true
}
