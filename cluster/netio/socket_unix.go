//go:build !windows

package netio

import (
	"io/fs"
	"net/netip"
	"syscall"
)

// The errors of sockets that get an explanation. Windows has other numbers for them.
const (
	errAddressInUse  = syscall.EADDRINUSE
	errNoSuchAddress = syscall.EADDRNOTAVAIL
)

// restrict sets the permissions of a Unix socket before it is bound.
func restrict(fd uintptr, perm fs.FileMode) { _ = syscall.Fchmod(int(fd), uint32(perm)) }

// bindOnly gives a socket an address. A socket that does not listen keeps no server from taking the same address.
func bindOnly(fd uintptr, to netip.AddrPort) error {
	if to.Addr().Is4() {
		return syscall.Bind(int(fd), &syscall.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())})
	}
	return syscall.Bind(int(fd), &syscall.SockaddrInet6{Addr: to.Addr().As16(), Port: int(to.Port())})
}

// isIPv6 reports whether a socket has an address of IPv6.
func isIPv6(fd uintptr) bool {
	own, _ := syscall.Getsockname(int(fd))
	_, v6 := own.(*syscall.SockaddrInet6)
	return v6
}

// silent reports whether a socket is open and has no input. It does not wait, and consumes nothing.
func silent(fd uintptr) bool {
	_, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
	return err == syscall.EAGAIN
}
