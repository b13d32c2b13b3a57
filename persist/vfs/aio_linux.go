package vfs

import (
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// syncer syncs files with the kernel's asynchronous input and output (io_submit). A goroutine in fdatasync occupies a
// processor of the Go scheduler until a thread of the runtime takes it away. While syncs follow each other, that thread
// looks every 20 us, which took a sixth of a node's processor time. A goroutine that waits for a syncer is parked like one
// that waits for a connection: the kernel signals the end of the sync on an eventfd, which the runtime's poller watches.
type syncer struct {
	mu      sync.Mutex // one sync at a time
	began   bool
	context uintptr
	event   *os.File        // the eventfd
	ended   syscall.RawConn // of event; nil: the system does not allow io_submit
	number  uint32          // of event
	order   iocb
	proceed func(uintptr) bool // s.step
	refused bool               // io_submit has not taken the order
	result  int64
	staged  [stagedBytes + directBlock]byte

	pending atomic.Bool // the kernel has the order. event and number do not change from the first order on
}

// theSyncer serves all files of the process. While it is busy, further callers use fdatasync.
var theSyncer syncer

// iocb and ioEvent are struct iocb and struct io_event of linux/aio_abi.h. The order of key and rwFlags depends on the
// byte order, but both are 0.
type iocb struct {
	data         uint64
	key, rwFlags uint32
	opcode       uint16
	priority     int16
	file         uint32
	buf, bytes   uint64
	offset       int64
	_            uint64
	flags, event uint32
}

type ioEvent struct {
	data, object uint64
	result, more int64
}

const (
	opPwrite     = 1 // IOCB_CMD_PWRITE
	opFdatasync  = 3 // IOCB_CMD_FDSYNC
	signalsEvent = 1 // IOCB_FLAG_RESFD
)

// begin prepares the syncer at its first use.
func (s *syncer) begin() {
	s.began = true
	fd, _, errno := syscall.RawSyscall(syscall.SYS_EVENTFD2, 0, syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if errno != 0 {
		return
	}
	file := os.NewFile(fd, "synced")
	if _, _, errno = syscall.RawSyscall(syscall.SYS_IO_SETUP, 1, uintptr(unsafe.Pointer(&s.context)), 0); errno != 0 {
		_ = file.Close()
		return
	}
	s.event, s.number, s.proceed = file, uint32(fd), s.step
	s.ended, _ = file.SyscallConn()
}

// sync syncs the data of a file. It returns false if the caller has to do it itself: io_submit is not allowed, does not
// know this order (before Linux 4.18), or the syncer is busy.
func (s *syncer) sync(fd uintptr) (errno syscall.Errno, ok bool) {
	if !s.mu.TryLock() {
		return 0, false
	}
	defer s.mu.Unlock()
	result, ok := s.run(iocb{opcode: opFdatasync, file: uint32(fd)})
	return syscall.Errno(-result), ok
}

// run gives an order to the kernel, and waits for its result. It returns false if the kernel does not take the order. The caller holds mu.
func (s *syncer) run(order iocb) (result int64, ok bool) {
	if !s.began {
		s.begin()
	}
	if s.ended == nil {
		return 0, false
	}
	order.flags, order.event = signalsEvent, s.number
	s.order, s.result = order, 0
	err := s.ended.Read(s.proceed)
	for ; err == os.ErrDeadlineExceeded; err = s.ended.Read(s.proceed) { // see WakeSync
		_ = s.event.SetReadDeadline(time.Time{})
	}
	if err != nil {
		return -int64(syscall.EIO), true // nobody closes the eventfd, so this does not happen
	}
	return s.result, !s.refused
}

// step submits the order, or else looks for its result. It reports whether the wait is over. The order leaves within RawConn.Read, because
// that forgets all earlier signals of the eventfd.
func (s *syncer) step(uintptr) (over bool) {
	if !s.pending.Load() {
		orders, began := [1]*iocb{&s.order}, time.Since(started)
		n, _, errno := syscall.RawSyscall(syscall.SYS_IO_SUBMIT, s.context, 1, uintptr(unsafe.Pointer(&orders)))
		restIfSlow(began)
		s.refused = errno != 0 || n != 1
		s.pending.Store(!s.refused)
		return s.refused
	}
	var e ioEvent
	n, _, _ := syscall.RawSyscall6(syscall.SYS_IO_GETEVENTS, s.context, 0, 1, uintptr(unsafe.Pointer(&e)), uintptr(unsafe.Pointer(new(syscall.Timespec))), 0)
	s.result = e.result
	s.pending.Store(n != 1)
	return n == 1
}

// PendingSync reports whether a goroutine waits for a sync whose end an eventfd signals, and returns that descriptor, which never changes.
// The goroutine continues when the Go scheduler polls. A caller that keeps the scheduler from doing so, because it waits in an epoll of its
// own, should watch the descriptor edge-triggered, never read it, and call WakeSync at each signal.
func PendingSync() (fd int, ok bool) {
	if !theSyncer.pending.Load() {
		return -1, false
	}
	return int(theSyncer.number), true
}

// WakeSync makes the goroutine of PendingSync ready to run, without a system call. It does no harm if the sync has not ended.
func WakeSync() {
	if theSyncer.pending.Load() {
		_ = theSyncer.event.SetReadDeadline(started)
	}
}
