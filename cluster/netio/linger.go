package netio

import (
	"net"
	"time"
)

// lingerPeriod is the time between two looks at a socket whose client has yet to acknowledge replies.
const lingerPeriod = 5 * time.Millisecond

// linger waits until the client of a stopping server has received all replies, has hung up, or Shutdown has closed the
// socket. If the socket were closed before, further input would cause a reset, which discards these replies.
func (c *conn) linger() {
	tcp, ok := transport(c.nc).(*net.TCPConn)
	if !ok {
		return
	}
	raw, err := tcp.SyscallConn()
	for err == nil {
		waits := false
		err = raw.Control(func(fd uintptr) { waits = sending(fd) })
		if !waits {
			return
		}
		time.Sleep(lingerPeriod)
	}
}
