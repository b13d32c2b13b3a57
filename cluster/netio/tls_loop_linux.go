package netio

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// tlsRecords lets an event loop serve a TLS client. crypto/tls expects a connection that blocks, and a loop that
// blocked for one client would stall all others. So tlsRecords lies between crypto/tls and the socket.
//
// While the client has a goroutine, it is the client's socket. While a loop serves the client, it uses a descriptor and
// never blocks: a read fails with errWouldBlock, which crypto/tls survives, and a write keeps what the socket refuses.
type tlsRecords struct {
	socket atomic.Pointer[net.Conn] // closed while a loop serves the client. Other goroutines may set its deadlines

	// These belong to the driver of the client.
	fd     int    // -1: the client has a goroutine
	empty  bool   // the last read has found the end of the input
	hungry bool   // readSealed has no text yet, so a read asks the socket even if it was empty
	unsent []byte // the rest of one write. The client leaves its loop to send it
	cutter recordCutter

	room  int             // the most that crypto/tls has asked for, which is the size of its buffer for records
	grown func(bytes int) // gets each new value of room; nil during the handshake
}

// use makes the records use a socket, and block.
func (c *tlsRecords) use(socket net.Conn) {
	c.fd = -1
	c.socket.Store(&socket)
}

func (c *tlsRecords) conn() net.Conn { return *c.socket.Load() }

// errWouldBlock is temporary, so that a later read may continue with a record of which only a part has arrived.
var errWouldBlock error = syscall.EAGAIN

func (c *tlsRecords) Read(p []byte) (int, error) {
	if len(p) > c.room {
		c.room = len(p)
		if c.grown != nil {
			c.grown(c.room)
		}
	}
	if c.cutter.waiting != nil {
		return c.cutter.resume(p), nil
	}
	n, err := c.readSocket(p)
	return c.cutter.cut(p[:n]), err
}

func (c *tlsRecords) readSocket(p []byte) (int, error) {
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

func (c *tlsRecords) Write(p []byte) (int, error) {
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

func (c *tlsRecords) Close() error                       { return c.conn().Close() }
func (c *tlsRecords) LocalAddr() net.Addr                { return c.conn().LocalAddr() }
func (c *tlsRecords) RemoteAddr() net.Addr               { return c.conn().RemoteAddr() }
func (c *tlsRecords) SetDeadline(t time.Time) error      { return c.conn().SetDeadline(t) }
func (c *tlsRecords) SetReadDeadline(t time.Time) error  { return c.conn().SetReadDeadline(t) }
func (c *tlsRecords) SetWriteDeadline(t time.Time) error { return c.conn().SetWriteDeadline(t) }

// tlsTransport returns the connection over which a TLS client speaks.
func tlsTransport(socket net.Conn) net.Conn {
	c := &tlsRecords{}
	c.use(socket)
	return c
}

// socketOf is the opposite of tlsTransport.
func socketOf(nc net.Conn) net.Conn {
	if c, ok := nc.(*tlsRecords); ok {
		return c.conn()
	}
	return nc
}

// watchRecordBuffer reports the size of the buffer into which a connection reads its records, now and when it grows.
func watchRecordBuffer(t *tls.Conn, report func(bytes int)) {
	c, ok := t.NetConn().(*tlsRecords)
	if !ok { // a relay from another node
		report(usualRecordBuffer)
		return
	}
	c.grown = report
	report(c.room)
}

// readSealed reads the plain text of a TLS client in a loop until the buffer is full or the socket is empty. more is false in the second case.
func (m *member) readSealed(buffer []byte) (n int, more bool, err error) {
	m.records.empty = false // input may have arrived since the last call
	for n < len(buffer) && err == nil {
		var read int
		m.records.hungry = n == 0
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
	return err == nil && len(c.member.records.unsent) == 0
}

// sendUnsent sends the records that the socket has refused while the client was in a loop.
func (c *conn) sendUnsent() {
	records := c.member.records
	for c.out.err == nil && len(records.unsent) > 0 {
		reads := c.out.wait()
		n, err := records.conn().Write(records.unsent)
		if records.unsent = records.unsent[n:]; reads {
			c.endAhead()
		}
		if n == 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			c.out.err = err
		}
	}
	records.unsent = nil
}
