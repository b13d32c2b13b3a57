package netio

import (
	"net"
	"syscall"
)

// quickAck makes the kernel stop delaying TCP acknowledgments on the connection below TLS, until the server next
// replies. It ignores errors, because it only saves time.
func quickAck(nc net.Conn) {
	nc = socketOf(nc)
	if c, ok := nc.(*boundedConn); ok {
		nc = c.Conn
	}
	socket, ok := nc.(syscall.Conn)
	if !ok {
		return
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 1)
		})
	}
}
