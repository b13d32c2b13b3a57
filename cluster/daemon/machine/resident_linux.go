package machine

import (
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// statm is kept open, because reopening it would account for much of the time that INFO takes.
var statm = sync.OnceValues(func() (int, error) {
	return syscall.Open("/proc/self/statm", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
})

// residentBytes returns the process's resident set size, or 0 on error.
func residentBytes() int64 {
	fd, err := statm()
	if err != nil {
		return 0
	}
	var text [24]byte // enough for the first two numbers; the second is the resident page count
	// Use a raw system call: this read never blocks, and a regular one would wake the runtime's sysmon thread.
	_, _, _ = syscall.RawSyscall6(syscall.SYS_PREAD64, uintptr(fd),
		uintptr(unsafe.Pointer(&text)), uintptr(len(text)), 0, 0, 0)
	return numberAfter(string(text[:]), " ") * int64(os.Getpagesize())
}
