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

// tlsRecords lets an event loop serve a TLS client. crypto/tls expects a blocking connection, but a loop that blocked
// on one client would stall all the others. So tlsRecords sits between crypto/tls and the socket.
//
// While the client has its own goroutine, tlsRecords passes everything through to the socket. While a loop serves the
// client, it uses the raw descriptor and never blocks. A read then fails with errWouldBlock, which crypto/tls can
// recover from, and a write buffers whatever the socket does not accept.
type tlsRecords struct {
	socket atomic.Pointer[net.Conn] // closed while a loop serves the client; other goroutines may set deadlines

	// These fields are owned by whichever loop or goroutine is serving the client.
	fd       int    // -1 while the client has its own goroutine
	empty    bool   // the last read drained the socket
	mustRead bool   // readSealed has no plaintext yet, so read from the socket even if empty is set
	unsent   []byte // the rest of a partial write; a goroutine takes the client over from its loop to send it
	cutter   recordCutter

	room  int             // largest read that crypto/tls has requested, which is its record buffer size
	grown func(bytes int) // called with each new value of room; nil during the handshake
}

// use switches to blocking I/O on socket.
func (c *tlsRecords) use(socket net.Conn) {
	c.fd = -1
	c.socket.Store(&socket)
}

func (c *tlsRecords) conn() net.Conn { return *c.socket.Load() }

// errWouldBlock is a temporary error, so crypto/tls lets a later read resume a partially received record.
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
	if !c.empty || c.mustRead {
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
		if n, errno := writeFD(uintptr(c.fd), p); errno == 0 { // any error other than a full socket will recur later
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

// tlsTransport wraps a socket for use underneath a client's TLS connection.
func tlsTransport(socket net.Conn) net.Conn {
	c := &tlsRecords{}
	c.use(socket)
	return c
}

// socketOf unwraps a connection returned by tlsTransport.
func socketOf(nc net.Conn) net.Conn {
	if c, ok := nc.(*tlsRecords); ok {
		return c.conn()
	}
	return nc
}

// watchRecordBuffer calls report with the size of a TLS connection's record buffer, both now and whenever it grows.
func watchRecordBuffer(t *tls.Conn, report func(bytes int)) {
	c, ok := t.NetConn().(*tlsRecords)
	if !ok { // a connection relayed by another node
		report(usualRecordBuffer)
		return
	}
	c.grown = report
	report(c.room)
}

// readSealed reads plaintext from a TLS client that a loop is serving, until the buffer is full or the socket is
// drained. more is false in the latter case.
func (m *member) readSealed(buffer []byte) (n int, more bool, err error) {
	m.records.empty = false // input may have arrived since the last call
	for n < len(buffer) && err == nil {
		var read int
		m.records.mustRead = n == 0
		read, err = m.sealed.Read(buffer[n:])
		n += read
	}
	switch {
	case err == errWouldBlock:
		return n, false, nil
	case n > 0:
		return n, true, nil // the next read returns the error again
	case err == io.ErrUnexpectedEOF:
		return 0, false, io.EOF // the client closed without a close_notify
	}
	return 0, false, err
}

// writeSealed writes replies to a TLS client that a loop is serving. It returns false if the client must leave the loop
// to send the rest.
func (c *conn) writeSealed(replies []byte) (all bool) {
	n, err := c.member.sealed.Write(replies)
	c.client.Written(n)
	c.out.err = err
	return err == nil && len(c.member.records.unsent) == 0
}

// sendUnsent sends the records that the socket did not accept while a loop was serving the client.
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
