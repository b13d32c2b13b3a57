//go:build !linux && !windows

package netio

import "syscall"

// hungUp reports whether the other end has closed the connection. It cannot detect that while there is unread input;
// see conn.watchByReading.
func hungUp(fd uintptr) bool {
	n, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
	return err == nil && n == 0 || err == syscall.ECONNRESET
}
