package netio

import (
	"io/fs"
	"net/netip"
	"syscall"
	"time"
	"unsafe"
)

// The errors of sockets that get an explanation: WSAEADDRINUSE and WSAEADDRNOTAVAIL.
const (
	errAddressInUse  = syscall.Errno(10048)
	errNoSuchAddress = syscall.Errno(10049)
)

// restrict does nothing: the file of a Unix socket inherits the rights of its directory.
func restrict(uintptr, fs.FileMode) {}

// bindOnly does nothing: here a bound socket would keep a server from starting.
func bindOnly(uintptr, netip.AddrPort) error { return nil }

func isIPv6(uintptr) bool { panic("netio: no raw writes on this system") }

var wsaPoll = syscall.NewLazyDLL("ws2_32.dll").NewProc("WSAPoll")

// pollFD is the struct WSAPOLLFD.
type pollFD struct {
	socket         uintptr
	wanted, events uint16
}

// The events of a pollFD: POLLERR, POLLHUP and POLLNVAL, and POLLRDNORM.
const (
	pollEnded = 0x1 | 0x2 | 0x4
	pollInput = 0x100
)

// unreadPause is the time between two looks at a socket with unread input. RawConn.Read of Windows does not wait for more input then, and
// would keep a processor busy.
const unreadPause = 10 * time.Millisecond

// pollEvents returns the present events of a socket.
func pollEvents(fd uintptr) uint16 {
	p := pollFD{socket: fd, wanted: pollInput}
	_, _, _ = wsaPoll.Call(uintptr(unsafe.Pointer(&p)), 1, 0) // after an error there are no events
	return p.events
}

// hungUp reports whether the other end has closed the connection.
func hungUp(fd uintptr) bool {
	events := pollEvents(fd)
	if events == pollInput {
		time.Sleep(unreadPause)
	}
	return events&pollEnded != 0
}

// silent reports whether a socket is open and has no input. It does not wait, and consumes nothing.
func silent(fd uintptr) bool { return pollEvents(fd) == 0 }
