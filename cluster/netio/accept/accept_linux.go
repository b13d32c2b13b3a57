package accept

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"
	"unsafe"
)

// Socket accepts connections from a listener. Only one goroutine may use a Socket, but others may use or close the
// listener concurrently.
type Socket struct {
	Raw syscall.RawConn // the listener's socket

	probes    net.KeepAliveConfig // keep-alive settings from the last call
	set       bool                // the listener has these settings
	inherited bool                // every connection in the backlog has inherited them
}

// Conn is a new connection. Its descriptor is non-blocking, and the caller must close it.
type Conn struct {
	FD            int
	Remote, Local string // formatted as by package net
}

// Accept returns the next connection, with TCP_NODELAY and the given keep-alive settings. It returns syscall.EAGAIN if
// none is waiting.
func (s *Socket) Accept(probes net.KeepAliveConfig) (c Conn, err error) {
	closed := s.Raw.Control(func(listener uintptr) { c, err = s.accept(listener, probes) })
	if closed != nil {
		return Conn{}, closed
	}
	return c, err
}

// accept uses raw system calls, which do not wake the Go scheduler. That is safe because they cannot block.
func (s *Socket) accept(listener uintptr, probes net.KeepAliveConfig) (Conn, error) {
	if !s.set || probes != s.probes {
		s.probes, s.inherited = probes, false
		s.set = setOptions(int(listener), probes) == nil
	}
	var remote, local syscall.RawSockaddrInet6 // also large enough for RawSockaddrInet4
	size := uint32(unsafe.Sizeof(remote))
	fd, _, errno := syscall.RawSyscall6(syscall.SYS_ACCEPT4, listener, uintptr(unsafe.Pointer(&remote)),
		uintptr(unsafe.Pointer(&size)), syscall.SOCK_NONBLOCK|syscall.SOCK_CLOEXEC, 0, 0)
	if errno != 0 {
		s.inherited = errno == syscall.EAGAIN
		return Conn{}, errno
	}
	if !s.inherited {
		_ = setOptions(int(fd), probes) // the connection works without these options
	}
	_, _, _ = syscall.RawSyscall(syscall.SYS_GETSOCKNAME, fd, uintptr(unsafe.Pointer(&local)),
		uintptr(unsafe.Pointer(&size)))
	return Conn{FD: int(fd), Remote: address(&remote), Local: address(&local)}, nil
}

func setOptions(fd int, probes net.KeepAliveConfig) error {
	tcp := func(option, value int) error { return syscall.SetsockoptInt(fd, syscall.IPPROTO_TCP, option, value) }
	probe := func(on int) error { return syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, on) }
	if !probes.Enable {
		return errors.Join(tcp(syscall.TCP_NODELAY, 1), probe(0))
	}
	return errors.Join(tcp(syscall.TCP_NODELAY, 1), probe(1), tcp(syscall.TCP_KEEPCNT, probes.Count),
		tcp(syscall.TCP_KEEPIDLE, seconds(probes.Idle)), tcp(syscall.TCP_KEEPINTVL, seconds(probes.Interval)))
}

// seconds converts d to seconds, rounding up.
func seconds(d time.Duration) int { return int((d + time.Second - 1) / time.Second) }

// address formats an IPv4 or IPv6 socket address.
func address(a *syscall.RawSockaddrInet6) string {
	ip := netip.AddrFrom16(a.Addr).Unmap()
	if a.Family == syscall.AF_INET {
		ip = netip.AddrFrom4((*syscall.RawSockaddrInet4)(unsafe.Pointer(a)).Addr)
	} else if a.Scope_id != 0 {
		if link, err := net.InterfaceByIndex(int(a.Scope_id)); err == nil {
			ip = ip.WithZone(link.Name)
		}
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16((*[2]byte)(unsafe.Pointer(&a.Port))[:])).String()
}
