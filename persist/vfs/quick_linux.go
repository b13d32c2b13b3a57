package vfs

import (
	"math/bits"
	"os"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

const (
	quickBytes = 64 << 10              // longer writes are ordinary ones
	quickTime  = 10 * time.Millisecond // a quick write that takes longer stops quick writes for quickRest
	quickRest  = 10 * time.Second
)

// slow is the time of the last quick write that took too long, since started.
var (
	slow    atomic.Int64
	started = time.Now()
)

// writeQuickly writes to allocated space, and reports whether it has written everything. Its system call is raw: the Go
// scheduler does not know of it. An ordinary one wakes a thread of the runtime, which then looks every 20 us for goroutines that
// wait for the system. In a node that writes its log all the time, this took a tenth of the processor time.
//
// No other goroutine runs on this processor meanwhile. That is right for a copy to memory, but on a bad disk the kernel
// may hold up the call. Then ordinary writes follow.
func writeQuickly(f *os.File, p []byte, off int64) bool {
	if bits.UintSize < 64 {
		return false // the offset needs two arguments, whose places depend on the processor
	}
	if len(p) == 0 || len(p) > quickBytes || resting() {
		return false
	}
	fd, began := f.Fd(), time.Since(started)
	n, _, errno := syscall.RawSyscall6(syscall.SYS_PWRITE64, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), uintptr(off), 0, 0)
	restIfSlow(began)
	return errno == 0 && int(n) == len(p)
}

// resting reports whether a raw write has taken too long within the last quickRest.
func resting() bool {
	last := slow.Load()
	return last != 0 && time.Since(started) < time.Duration(last)+quickRest
}

// restIfSlow follows a raw write that has begun at the given time since started.
func restIfSlow(began time.Duration) {
	if now := time.Since(started); now-began > quickTime {
		slow.Store(int64(now))
	}
}
