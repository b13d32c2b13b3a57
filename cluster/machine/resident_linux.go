package machine

import (
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// statm stays open, because opening it would take a large part of the time of INFO.
var statm = sync.OnceValues(func() (int, error) {
	return syscall.Open("/proc/self/statm", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
})

// residentBytes returns the resident memory of this process, or 0 after an error.
func residentBytes() int64 {
	fd, err := statm()
	if err != nil {
		return 0
	}
	var text [24]byte // enough for the first two numbers, of which the second is the resident pages
	// This read never blocks, and a usual system call would wake the monitor thread of the runtime.
	_, _, _ = syscall.RawSyscall6(syscall.SYS_PREAD64, uintptr(fd),
		uintptr(unsafe.Pointer(&text)), uintptr(len(text)), 0, 0, 0)
	return numberAfter(string(text[:]), " ") * int64(os.Getpagesize())
}
