package burst

import (
	"syscall"
	"unsafe"
)

const (
	// Most is the maximum number of transfers in one call to Read or Write.
	Most = 32

	// minTransfers is the smallest batch for which io_submit is worthwhile, because fetching its results takes a second
	// system call.
	minTransfers = 3
)

// Transfer is one read or write on a non-blocking socket.
type Transfer struct {
	FD    int
	Bytes []byte

	// N and Errno hold the result.
	N     int
	Errno syscall.Errno
}

// Queue performs transfers for a single goroutine. The zero value is ready to use.
type Queue struct {
	tried   bool    // io_setup has been attempted
	context uintptr // the AIO context, or 0 if there is none
	calls   int
	pinned  []Transfer // set during a call to force the buffers onto the heap, because the kernel gets raw addresses

	orders  [Most]order
	list    [Most]*order
	results [Most]result
}

// order and result are struct iocb and struct io_event of linux/aio_abi.h.
type (
	order struct {
		index      uint64
		_          uint64
		opcode     opcode
		_          int16
		fd         uint32
		buf, bytes uint64
		_          [3]uint64
	}
	result struct {
		index, _ uint64
		n, _     int64
	}
)

type opcode uint16

const (
	opRead opcode = iota
	opWrite
)

// Read reads once from each socket.
func (q *Queue) Read(all []Transfer) { q.run(opRead, all) }

// Write writes once to each socket. A broken connection may raise SIGPIPE, which Go ignores.
func (q *Queue) Write(all []Transfer) { q.run(opWrite, all) }

// Close frees the Queue's kernel resources. That takes tens of milliseconds, so it happens in the background.
func (q *Queue) Close() {
	if context := q.context; context != 0 {
		go func() { _, _, _ = syscall.Syscall(syscall.SYS_IO_DESTROY, context, 0, 0) }()
	}
	q.tried, q.context = true, 0
}

func (q *Queue) run(op opcode, all []Transfer) {
	if len(all) >= minTransfers && q.usable() {
		all = all[q.submit(op, all):]
	}
	for i := range all {
		q.single(op, &all[i])
	}
}

// single performs one transfer with its own system call. Transfers use raw system calls, which bypass the Go scheduler,
// because they cannot block.
func (q *Queue) single(op opcode, t *Transfer) {
	call, flags := uintptr(syscall.SYS_RECVFROM), uintptr(0)
	if op == opWrite {
		call, flags = syscall.SYS_SENDTO, syscall.MSG_NOSIGNAL
	}
	n, _, errno := syscall.RawSyscall6(call, uintptr(t.FD), uintptr(unsafe.Pointer(unsafe.SliceData(t.Bytes))),
		uintptr(len(t.Bytes)), flags, 0, 0)
	t.N, t.Errno = max(0, int(n)), errno
	q.calls++
}

// usable reports whether the Queue has an AIO context. The first call tries to create one.
func (q *Queue) usable() bool {
	if !q.tried {
		q.tried = true
		_, _, errno := syscall.Syscall(syscall.SYS_IO_SETUP, Most, uintptr(unsafe.Pointer(&q.context)), 0)
		if errno != 0 || !q.servesSockets() {
			q.Close()
		}
	}
	return q.context != 0
}

// servesSockets tests the context on a socket pair, because sandboxes that emulate Linux may support AIO only for
// files.
func (q *Queue) servesSockets() bool {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer syscall.Close(pair[0])
	defer syscall.Close(pair[1])
	t := []Transfer{{FD: pair[0], Bytes: []byte{1}}, {FD: pair[1], Bytes: []byte{0}}}
	return q.submit(opWrite, t[:1]) == 1 && t[0].N == 1 && q.submit(opRead, t[1:]) == 1 && t[1].N == 1
}

// submit performs as many of the transfers as the kernel accepts, starting with the first, and returns their number.
func (q *Queue) submit(op opcode, all []Transfer) int {
	q.pinned = all
	defer func() { q.pinned = nil }()
	for i := range all {
		t, o := &all[i], &q.orders[i]
		o.index, o.opcode, o.fd = uint64(i), op, uint32(t.FD)
		o.buf, o.bytes = uint64(uintptr(unsafe.Pointer(unsafe.SliceData(t.Bytes)))), uint64(len(t.Bytes))
		q.list[i] = o
	}
	q.calls++
	n, _, errno := syscall.RawSyscall(syscall.SYS_IO_SUBMIT, q.context, uintptr(len(all)),
		uintptr(unsafe.Pointer(&q.list)))
	if errno != 0 {
		return 0
	}
	q.collect(all[:n])
	return int(n)
}

// collect fetches the results of submitted transfers. If it cannot, the transfers fail with EIO.
func (q *Queue) collect(all []Transfer) {
	for i := range all {
		all[i].N, all[i].Errno = 0, syscall.EIO
	}
	for left := uintptr(len(all)); left > 0; {
		q.calls++
		n, _, errno := syscall.RawSyscall6(syscall.SYS_IO_GETEVENTS, q.context, left, left,
			uintptr(unsafe.Pointer(&q.results)), 0, 0)
		if errno == syscall.EINTR {
			continue
		}
		if errno != 0 {
			q.Close()
			return
		}
		for _, r := range q.results[:n] {
			all[r.index].N, all[r.index].Errno = int(max(0, r.n)), syscall.Errno(max(0, -r.n))
		}
		left -= n
	}
}
