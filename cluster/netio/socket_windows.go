package netio

import (
	"io/fs"
	"net/netip"
	"syscall"
	"time"
	"unsafe"
)

// The socket errors that get a helpful message: WSAEADDRINUSE and WSAEADDRNOTAVAIL.
const (
	errAddressInUse  = syscall.Errno(10048)
	errNoSuchAddress = syscall.Errno(10049)
)

// restrict does nothing, because on Windows a Unix socket's file inherits its directory's permissions.
func restrict(uintptr, fs.FileMode) {}

// bindOnly does nothing, because on Windows a bound socket would prevent a server from starting.
func bindOnly(uintptr, netip.AddrPort) error { return nil }

func isIPv6(uintptr) bool { panic("netio: no raw writes on this system") }

var wsaPoll = syscall.NewLazyDLL("ws2_32.dll").NewProc("WSAPoll")

// pollFD is the struct WSAPOLLFD.
type pollFD struct {
	socket         uintptr
	wanted, events uint16
}

// Event flags for pollFD. pollEnded is POLLERR, POLLHUP and POLLNVAL, and pollInput is POLLRDNORM.
const (
	pollEnded = 0x1 | 0x2 | 0x4
	pollInput = 0x100
)

// unreadPause is the polling interval for a socket with unread input. On Windows, RawConn.Read does not wait for more
// input in that state, so without a pause it would spin.
const unreadPause = 10 * time.Millisecond

// pollEvents returns a socket's current events.
func pollEvents(fd uintptr) uint16 {
	p := pollFD{socket: fd, wanted: pollInput}
	_, _, _ = wsaPoll.Call(uintptr(unsafe.Pointer(&p)), 1, 0) // on error, no events are set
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
