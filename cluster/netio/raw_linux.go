package netio

import (
	"encoding/binary"
	"net/netip"
	"strconv"
	"syscall"
	"time"
	"unsafe"
)

// haveRaw reports whether recvFD and writeFD work on this system.
const haveRaw = true

// tcpInq is TCP_INQ of linux/tcp.h. With this option every recvmsg returns the number of bytes that are
// left to read, in a control message.
const tcpInq = 36

// tellRest turns tcpInq on. Linux before 4.18 does not have it; then recvFD always returns more = true.
func tellRest(fd uintptr) {
	_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpInq, 1)
}

// recvFD reads from a non-blocking socket. more is always true for Unix sockets; for TCP it is false if nothing is left to
// read. The end of the stream counts as more (tcp_inq_hint in the kernel's tcp.c), so the caller notices a client that sends
// and closes before the first read. A reset does not count. So if more is false, the caller must write successfully before it may wait for the poller's next edge: only that proves that there was no reset.
//
// The system call is raw, that is, the Go scheduler does not know of it. This saves a fifth of its time. It
// is safe only because the call cannot block.
func recvFD(fd uintptr, p []byte) (n int, more bool, errno syscall.Errno) {
	const dataAt = (syscall.SizeofCmsghdr + 7) &^ 7
	var control [dataAt + 8]byte
	iov := syscall.Iovec{Base: unsafe.SliceData(p)}
	iov.SetLen(len(p))
	msg := syscall.Msghdr{Iov: &iov, Iovlen: 1, Control: &control[0]}
	msg.SetControllen(len(control))
	r, _, errno := syscall.RawSyscall(syscall.SYS_RECVMSG, fd, uintptr(unsafe.Pointer(&msg)), 0)
	if errno != 0 {
		return 0, true, errno
	}
	h := (*syscall.Cmsghdr)(unsafe.Pointer(&control[0]))
	told := msg.Controllen >= dataAt+4 && h.Level == syscall.IPPROTO_TCP && h.Type == tcpInq
	return int(r), !told || binary.NativeEndian.Uint32(control[dataAt:]) != 0, 0
}

// writeFD writes to a non-blocking socket. sendto takes less time than write, and MSG_NOSIGNAL avoids a SIGPIPE.
func writeFD(fd uintptr, p []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall6(syscall.SYS_SENDTO, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), syscall.MSG_NOSIGNAL, 0, 0)
	return int(n), errno
}

// writeParts is writeFD for the first parts of a list, which is not empty.
func writeParts(fd uintptr, parts [][]byte) (int, syscall.Errno) {
	if len(parts) == 1 {
		return writeFD(fd, parts[0])
	}
	var iov [128]syscall.Iovec
	used := min(len(parts), len(iov))
	for i, p := range parts[:used] {
		iov[i].Base = unsafe.SliceData(p)
		iov[i].SetLen(len(p))
	}
	msg := syscall.Msghdr{Iov: &iov[0]}
	setCount(&msg.Iovlen, used)
	n, _, errno := syscall.RawSyscall(syscall.SYS_SENDMSG, fd, uintptr(unsafe.Pointer(&msg)), syscall.MSG_NOSIGNAL)
	return int(n), errno
}

// setCount sets a field whose type depends on the processor.
func setCount[T uint32 | uint64](field *T, n int) { *field = T(n) }

// recvPacketFD reads a packet from a non-blocking UDP socket. The call is raw for another reason than that of recvFD: an
// ordinary system call wakes a thread of the Go scheduler, which then polls every 20 us for a while. In an idle node that
// took a fifth of the processor time.
func recvPacketFD(fd uintptr, p []byte) (n int, from netip.AddrPort, errno syscall.Errno) {
	var a syscall.RawSockaddrInet6 // longer than RawSockaddrInet4
	size := uint32(unsafe.Sizeof(a))
	r, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), 0, uintptr(unsafe.Pointer(&a)), uintptr(unsafe.Pointer(&size)))
	if errno != 0 {
		return 0, from, errno
	}
	port := networkOrder(a.Port)
	if a.Family == syscall.AF_INET {
		return int(r), netip.AddrPortFrom(netip.AddrFrom4((*syscall.RawSockaddrInet4)(unsafe.Pointer(&a)).Addr), port), 0
	}
	ip := netip.AddrFrom16(a.Addr)
	if a.Scope_id != 0 {
		ip = ip.WithZone(strconv.FormatUint(uint64(a.Scope_id), 10))
	}
	return int(r), netip.AddrPortFrom(ip, port), 0
}

// sendPacketFD sends a packet over a non-blocking UDP socket. v6 reports whether it is a socket for IPv6, which needs all
// addresses in that form. to has no zone.
func sendPacketFD(fd uintptr, v6 bool, to netip.AddrPort, p []byte) {
	a6 := syscall.RawSockaddrInet6{Family: syscall.AF_INET6, Port: networkOrder(to.Port()), Addr: to.Addr().As16()}
	a, size := unsafe.Pointer(&a6), unsafe.Sizeof(a6)
	if !v6 {
		a4 := syscall.RawSockaddrInet4{Family: syscall.AF_INET, Port: a6.Port, Addr: to.Addr().Unmap().As4()}
		a, size = unsafe.Pointer(&a4), unsafe.Sizeof(a4)
	}
	_, _, _ = syscall.RawSyscall6(syscall.SYS_SENDTO, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), syscall.MSG_NOSIGNAL, uintptr(a), size)
}

// networkOrder changes a port between the byte order of this machine and that of the network.
func networkOrder(port uint16) uint16 {
	var b [2]byte
	binary.BigEndian.PutUint16(b[:], port)
	return binary.NativeEndian.Uint16(b[:])
}

// hungUp reports whether the other end has closed the connection or its sending side. It also notices this
// behind unread input.
func hungUp(fd uintptr) bool {
	const (
		pollErr   = 0x8
		pollHup   = 0x10
		pollRDHup = 0x2000
	)
	poll := struct {
		fd              int32
		events, revents int16
	}{fd: int32(fd), events: pollRDHup}
	n, _, errno := syscall.RawSyscall6(syscall.SYS_PPOLL, uintptr(unsafe.Pointer(&poll)), 1, uintptr(unsafe.Pointer(new(syscall.Timespec))), 0, 0, 0)
	return errno == 0 && n > 0 && poll.revents&(pollErr|pollHup|pollRDHup) != 0
}

// edges are the events for which a loop waits, each of which is reported once.
const edges = syscall.EPOLLIN | syscall.EPOLLRDHUP | 1<<31 // EPOLLET, which package syscall defines as a negative number

// pollFD returns the number of events that wait in an epoll descriptor, at most len(events).
func pollFD(fd int, events []syscall.EpollEvent) int {
	first, most := unsafe.SliceData(events), uintptr(len(events))
	n, _, errno := syscall.RawSyscall6(syscall.SYS_EPOLL_PWAIT, uintptr(fd), uintptr(unsafe.Pointer(first)), most, 0, 0, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}

// readFD reads from a non-blocking socket. It takes less time than recvFD.
func readFD(fd uintptr, p []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), 0, 0, 0)
	return int(n), errno
}

// closeFD closes a socket. The call is raw, like that of recvPacketFD.
func closeFD(fd int) { _, _, _ = syscall.RawSyscall(syscall.SYS_CLOSE, uintptr(fd), 0, 0) }

// eventFD makes an eventfd.
func eventFD() (int, error) {
	fd, _, errno := syscall.RawSyscall(syscall.SYS_EVENTFD2, 0, syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if errno != 0 {
		return -1, errno
	}
	return int(fd), nil
}

// ringFD makes an eventfd readable.
func ringFD(fd int) {
	one := uint64(1)
	_, _, _ = syscall.RawSyscall(syscall.SYS_WRITE, uintptr(fd), uintptr(unsafe.Pointer(&one)), unsafe.Sizeof(one))
}

// sharpenTimers makes all further pauses of the present thread end on time.
func sharpenTimers() {
	const prSetTimerslack = 29
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, prSetTimerslack, 1, 0) // else the kernel adds 50 us
}

// pause blocks the thread for some microseconds. The call is raw, so the goroutine keeps its processor.
func pause(length time.Duration) {
	t := syscall.NsecToTimespec(int64(length))
	_, _, _ = syscall.RawSyscall(syscall.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&t)), 0, 0)
}

// duplicate returns another descriptor for a socket, or -1.
func duplicate(socket syscall.RawConn) (fd int) {
	fd = -1
	_ = socket.Control(func(own uintptr) {
		if copied, _, errno := syscall.RawSyscall(syscall.SYS_FCNTL, own, syscall.F_DUPFD_CLOEXEC, 0); errno == 0 {
			fd = int(copied)
		}
	})
	return fd
}

// sending reports whether a TCP socket has bytes that the other end has not acknowledged, and may still want.
func sending(fd uintptr) bool {
	var bytes int32
	_, _, errno := syscall.RawSyscall(syscall.SYS_IOCTL, fd, syscall.TIOCOUTQ, uintptr(unsafe.Pointer(&bytes)))
	return errno == 0 && bytes > 0 && !hungUp(fd)
}
