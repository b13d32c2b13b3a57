//go:build !windows

package netio

import (
	"io/fs"
	"net/netip"
	"syscall"
)

// The socket errors that get a helpful message. Windows uses different numbers for them.
const (
	errAddressInUse  = syscall.EADDRINUSE
	errNoSuchAddress = syscall.EADDRNOTAVAIL
)

// restrict sets the permissions of a Unix socket before it is bound.
func restrict(fd uintptr, perm fs.FileMode) { _ = syscall.Fchmod(int(fd), uint32(perm)) }

// bindOnly binds a socket without listening on it. On Linux, such a socket does not prevent a server from binding the
// same address.
func bindOnly(fd uintptr, to netip.AddrPort) error {
	if to.Addr().Is4() {
		return syscall.Bind(int(fd), &syscall.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())})
	}
	return syscall.Bind(int(fd), &syscall.SockaddrInet6{Addr: to.Addr().As16(), Port: int(to.Port())})
}

// isIPv6 reports whether a socket has an IPv6 address.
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
