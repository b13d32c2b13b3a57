//go:build !linux

package netio

import "net"

// quickAck does nothing, because only Linux has TCP_QUICKACK.
func quickAck(net.Conn) {}
