package netio

import (
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// carrier carries the records of a TLS client. While the client has a goroutine, it is the client's socket. While a loop serves the client, it
// uses a descriptor and never blocks: a read fails with errWouldBlock, which crypto/tls survives, and a write keeps what the socket refuses.
type carrier struct {
	socket atomic.Pointer[net.Conn] // closed while a loop serves the client. Other goroutines may set its deadlines

	// These belong to the driver of the client.
	fd     int    // -1: the client has a goroutine
	empty  bool   // the last read has found the end of the input
	hungry bool   // readSealed has no text yet, so a read asks the socket even if it was empty
	unsent []byte // the rest of one write. The client leaves its loop to send it
}

// use makes the carrier use a socket, and block.
func (c *carrier) use(socket net.Conn) {
	c.fd = -1
	c.socket.Store(&socket)
}

func (c *carrier) conn() net.Conn { return *c.socket.Load() }

// errWouldBlock is temporary, so that a later read may continue with a record of which only a part has arrived.
var errWouldBlock error = syscall.EAGAIN

func (c *carrier) Read(p []byte) (int, error) {
	if c.fd < 0 {
		return c.conn().Read(p)
	}
	if !c.empty || c.hungry {
		n, more, err := readSome(c.fd, p)
		if c.empty = !more; n > 0 || err != nil {
			return n, err
		}
	}
	return 0, errWouldBlock
}

func (c *carrier) Write(p []byte) (int, error) {
	if c.fd < 0 {
		return c.conn().Write(p)
	}
	taken := 0
	if len(c.unsent) == 0 {
		if n, errno := writeFD(uintptr(c.fd), p); errno == 0 { // any other error than a full socket occurs again
			taken = n
		}
	}
	c.unsent = append(c.unsent, p[taken:]...)
	return len(p), nil
}

func (c *carrier) Close() error                       { return c.conn().Close() }
func (c *carrier) LocalAddr() net.Addr                { return c.conn().LocalAddr() }
func (c *carrier) RemoteAddr() net.Addr               { return c.conn().RemoteAddr() }
func (c *carrier) SetDeadline(t time.Time) error      { return c.conn().SetDeadline(t) }
func (c *carrier) SetReadDeadline(t time.Time) error  { return c.conn().SetReadDeadline(t) }
func (c *carrier) SetWriteDeadline(t time.Time) error { return c.conn().SetWriteDeadline(t) }

// carry returns the connection over which a TLS client speaks.
func carry(socket net.Conn) net.Conn {
	c := &carrier{}
	c.use(socket)
	return c
}

// socketOf is the opposite of carry.
func socketOf(nc net.Conn) net.Conn {
	if c, ok := nc.(*carrier); ok {
		return c.conn()
	}
	return nc
}

// readSealed reads the plain text of a TLS client in a loop until the buffer is full or the socket is empty. more is false in the second case.
func (m *member) readSealed(buffer []byte) (n int, more bool, err error) {
	m.carrier.empty = false // input may have arrived since the last call
	for n < len(buffer) && err == nil {
		var read int
		m.carrier.hungry = n == 0
		read, err = m.sealed.Read(buffer[n:])
		n += read
	}
	switch {
	case err == errWouldBlock:
		return n, false, nil
	case n > 0:
		return n, true, nil // the next read returns the error again
	case err == io.ErrUnexpectedEOF:
		return 0, false, io.EOF // the client has closed without a close_notify
	}
	return 0, false, err
}

// writeSealed writes replies of a TLS client in a loop. It returns false if the client has to leave the loop to send the rest.
func (c *conn) writeSealed(replies []byte) (all bool) {
	n, err := c.member.sealed.Write(replies)
	c.client.Written(n)
	c.out.err = err
	return err == nil && len(c.member.carrier.unsent) == 0
}

// sendUnsent sends the records that the socket has refused while the client was in a loop.
func (c *conn) sendUnsent() {
	car := c.member.carrier
	for c.out.err == nil && len(car.unsent) > 0 {
		reads := c.out.wait()
		n, err := car.conn().Write(car.unsent)
		if car.unsent = car.unsent[n:]; reads {
			c.endAhead()
		}
		if n == 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			c.out.err = err
		}
	}
	car.unsent = nil
}
