package netio

import (
	"net"
	"time"
)

// lingerPeriod is the interval at which linger polls a socket that has unacknowledged replies.
const lingerPeriod = 5 * time.Millisecond

// linger waits, during shutdown, until the client has received all replies or hung up, or until Shutdown closes the
// socket. If the socket were closed earlier, any further input would trigger a TCP reset, which would discard those
// replies. It waits only on Linux.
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
