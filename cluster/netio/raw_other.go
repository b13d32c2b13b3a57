//go:build !linux

package netio

import (
	"net/netip"
	"syscall"
)

// haveRaw is false: on this system all connections use net.Conn.
const haveRaw = false

func tellRest(uintptr) {}

func sending(uintptr) bool { return false }

func recvFD(uintptr, []byte) (int, bool, syscall.Errno) { panic("netio: no raw reads on this system") }
func writeFD(uintptr, []byte) (int, syscall.Errno)      { panic("netio: no raw writes on this system") }

func duplicate(syscall.RawConn) int { panic("netio: no raw reads on this system") }

func recvPacketFD(uintptr, []byte) (int, netip.AddrPort, syscall.Errno) {
	panic("netio: no raw reads on this system")
}
func sendPacketFD(uintptr, bool, netip.AddrPort, []byte) {
	panic("netio: no raw writes on this system")
}

func writeParts(uintptr, [][]byte) (int, syscall.Errno) { panic("netio: no raw writes on this system") }
