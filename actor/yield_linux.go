package actor

import (
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"
)

// yielder lets goroutines run whose input or output has just become ready in the kernel.
//
// runtime.Gosched does not do this: while any goroutine can run, the scheduler polls the kernel only every 10 ms, and a
// goroutine that yields between slices of work can always run. A yielder therefore waits for an eventfd that it has
// just made readable. The scheduler must poll the kernel to notice this, and then finds all other ready goroutines too.
// Each write is a new edge, so nobody has to read. The call is raw: an ordinary system call wakes the runtime's monitor thread, which then polls
// every 20 us for a while.
type yielder struct {
	mu   sync.Mutex // one goroutine at a time; the others yield while they wait for the lock
	file *os.File
	raw  syscall.RawConn

	ring func(fd uintptr) bool // ringOnce, stored so that yield allocates nothing
	rung bool
}

func newYielder() *yielder {
	y := &yielder{}
	y.ring = y.ringOnce
	fd, _, errno := syscall.RawSyscall(syscall.SYS_EVENTFD2, 0, syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if errno == 0 {
		y.file = os.NewFile(fd, "yield")
		y.raw, _ = y.file.SyscallConn()
	}
	return y
}

func (y *yielder) yield() {
	if y.raw == nil {
		runtime.Gosched()
		return
	}
	y.mu.Lock()
	defer y.mu.Unlock()
	y.rung = false
	_ = y.raw.Read(y.ring)
}

// close releases the eventfd. Later calls of yield return at once.
func (y *yielder) close() {
	if y.file != nil {
		_ = y.file.Close()
	}
}

// ringOnce is the callback of yield. The poller calls it again when it has seen the write.
func (y *yielder) ringOnce(fd uintptr) (over bool) {
	if y.rung {
		return true
	}
	y.rung = true
	one := uint64(1)
	_, _, errno := syscall.RawSyscall(syscall.SYS_WRITE, fd, uintptr(unsafe.Pointer(&one)), unsafe.Sizeof(one))
	return errno != 0
}

// releaseCore lets the kernel run another thread on this core, by sleeping for the shortest possible time: about 50 us.
// time.Sleep would take a millisecond, and on a busy machine sched_yield would give up a whole time slice.
func releaseCore() {
	shortest := syscall.Timespec{Nsec: 1}
	_, _, _ = syscall.RawSyscall(syscall.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&shortest)), 0, 0)
}
