//go:build !windows

package daemon

import "syscall"

// access returns an error unless this user may read a file or directory, and also write it if written is set.
func access(name string, written bool) error {
	const read, write = 4, 2 // R_OK and W_OK
	if written {
		return syscall.Access(name, read|write)
	}
	return syscall.Access(name, read)
}
