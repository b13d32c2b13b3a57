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

// Errors of Windows that package syscall does not name.
const (
	errorLockViolation  = syscall.Errno(33)
	errorHandleDiskFull = syscall.Errno(39)
	errorDiskFull       = syscall.Errno(112)
)

// openFile is os.OpenFile, but the file can be renamed and deleted while it is open. A new file inherits the rights of its directory.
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

// rename is os.Rename within a directory. If the file that it replaces is open, only the system call of os.Root succeeds.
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

// portable turns an error about a full disk into one that is ErrNoSpace.
func portable(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok && (p.Err == errorDiskFull || p.Err == errorHandleDiskFull) {
		p.Err = ErrNoSpace
	}
	return err
}

// flock locks one byte far beyond the end of a file, because a lock of Windows keeps others from reading and writing its bytes. A
// directory cannot be locked.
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

// Free returns the space that this user may still take on the disk.
func (d osDisk) Free() (bytes int64, known bool) {
	dir, err := syscall.UTF16PtrFromString(d.top)
	if err != nil {
		return 0, false
	}
	ok, _, _ := getDiskFreeSpace.Call(uintptr(unsafe.Pointer(dir)), uintptr(unsafe.Pointer(&bytes)), 0, 0)
	return bytes, ok != 0
}
