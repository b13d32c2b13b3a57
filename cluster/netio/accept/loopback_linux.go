package accept

import (
	"context"
	"errors"
	"net"
	"syscall"
)

// reusePort is SO_REUSEPORT, which package syscall does not define on amd64.
const reusePort = 15

// ListenOnLoopback takes a TCP listener l on a wildcard address, and returns a second listener that receives new
// loopback connections instead of l until it is closed. For any other kind of listener, it returns nil.
func ListenOnLoopback(l net.Listener) (net.Listener, error) {
	tcp, ok := l.(*net.TCPListener)
	if !ok {
		return nil, nil
	}
	address := *tcp.Addr().(*net.TCPAddr)
	switch {
	case !address.IP.IsUnspecified():
		return nil, nil
	case address.IP.To4() != nil:
		address.IP = net.IPv4(127, 0, 0, 1)
	default:
		address.IP = net.IPv6loopback
	}
	first, err := tcp.SyscallConn()
	if err == nil {
		err = sharePort(first, 1)
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = sharePort(first, 0) }() // SO_REUSEPORT is needed only for the Listen below

	options := net.ListenConfig{
		KeepAlive: -1, // the server sets tcp-keepalive
		Control:   func(_, _ string, second syscall.RawConn) error { return sharePort(second, 1) },
	}
	options.SetMultipathTCP(false)
	return options.Listen(context.Background(), "tcp", address.String())
}

func sharePort(socket syscall.RawConn, on int) (err error) {
	closed := socket.Control(func(fd uintptr) {
		err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, reusePort, on)
	})
	return errors.Join(closed, err)
}
