package vfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"unsafe"
)

var (
	kernel           = syscall.NewLazyDLL("kernel32.dll")
	lockFile         = kernel.NewProc("LockFile")
	getDiskFreeSpace = kernel.NewProc("GetDiskFreeSpaceExW")
)

// Windows error codes that package syscall does not define.
const (
	errorLockViolation  = syscall.Errno(33)
	errorHandleDiskFull = syscall.Errno(39)
	errorDiskFull       = syscall.Errno(112)
)

// openFile is like os.OpenFile, but the file can be renamed or deleted while it is open. A new file inherits its
// directory's permissions.
func openFile(name string, flags int, _ fs.FileMode) (*os.File, error) {
	access, creation := uint32(syscall.GENERIC_READ), uint32(syscall.OPEN_EXISTING)
	if flags&os.O_RDWR != 0 {
		access |= syscall.GENERIC_WRITE
	}
	switch {
	case flags&os.O_EXCL != 0:
		creation = syscall.CREATE_NEW
	case flags&os.O_TRUNC != 0:
		creation = syscall.CREATE_ALWAYS
	}
	const shared = syscall.FILE_SHARE_READ | syscall.FILE_SHARE_WRITE | syscall.FILE_SHARE_DELETE
	var handle syscall.Handle
	wide, err := syscall.UTF16PtrFromString(name)
	if err == nil {
		handle, err = syscall.CreateFile(wide, access, shared, nil, creation, syscall.FILE_ATTRIBUTE_NORMAL, 0)
	}
	if err != nil {
		return nil, portable(&fs.PathError{Op: "open", Path: name, Err: err})
	}
	return os.NewFile(uintptr(handle), name), nil
}

// rename renames a file within its directory. os.Rename fails if the file being replaced is open, so we fall back to
// os.Root, which uses a different system call.
func rename(from, to string) error {
	err := os.Rename(from, to)
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	dir, failed := os.OpenRoot(filepath.Dir(from))
	if failed != nil {
		return err
	}
	defer dir.Close()
	return dir.Rename(filepath.Base(from), filepath.Base(to))
}

// portable converts the Windows disk-full errors so that they match ErrNoSpace.
func portable(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok && (p.Err == errorDiskFull || p.Err == errorHandleDiskFull) {
		p.Err = ErrNoSpace
	}
	return err
}

// flock locks a single byte far beyond the end of f, because a Windows lock prevents other processes from reading and
// writing the locked range. Directories cannot be locked.
func flock(f *os.File) error {
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return errors.ErrUnsupported
	}
	const offsetHigh = 1 << 30
	ok, _, err := lockFile.Call(f.Fd(), 0, offsetHigh, 1, 0)
	switch {
	case ok != 0:
		return nil
	case err == errorLockViolation:
		return ErrLocked
	}
	return err
}

// Free returns the disk space available to the current user.
func (d osDisk) Free() (bytes int64, known bool) {
	dir, err := syscall.UTF16PtrFromString(d.top)
	if err != nil {
		return 0, false
	}
	ok, _, _ := getDiskFreeSpace.Call(uintptr(unsafe.Pointer(dir)), uintptr(unsafe.Pointer(&bytes)), 0, 0)
	return bytes, ok != 0
}
