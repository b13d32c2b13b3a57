package vfs

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// datasync syncs a file. Every acknowledged write waits for it, so it must not allocate: it repeats the call without a
// closure.
func datasync(f *os.File) error {
	if errno, ok := theSyncer.sync(f.Fd()); ok {
		if errno != 0 {
			return errno
		}
		return nil
	}
	for {
		if err := syscall.Fdatasync(int(f.Fd())); err != syscall.EINTR {
			return err
		}
	}
}

// reserve reserves space for size bytes, if possible in one piece. It reports whether the file system supports that.
func reserve(f *os.File, off, size int64) (reserved bool, err error) {
	err = again(func() error { return syscall.Fallocate(int(f.Fd()), 0, off, size) })
	if errors.Is(err, errors.ErrUnsupported) {
		return false, nil
	}
	return err == nil, err
}

// copyAccess gives an open file the owner, group and permissions of another file, as far as the system allows. Only
// root may change the owner. If the group cannot be changed, the new group gets no access.
func copyAccess(f *os.File, from fs.FileInfo) {
	mode := from.Mode().Perm()
	if s, ok := from.Sys().(*syscall.Stat_t); ok {
		if f.Chown(-1, int(s.Gid)) != nil {
			mode &^= 0o070
		}
		_ = f.Chown(int(s.Uid), -1)
	}
	_ = f.Chmod(mode) // if this fails, only the owner has access
}

// sameGroup reports whether two files belong to the same group.
func sameGroup(a, b fs.FileInfo) bool {
	return a.Sys().(*syscall.Stat_t).Gid == b.Sys().(*syscall.Stat_t).Gid
}

// hasOwnGroup reports whether a file belongs to the group of this process.
func hasOwnGroup(info fs.FileInfo) bool { return int(info.Sys().(*syscall.Stat_t).Gid) == os.Getegid() }
