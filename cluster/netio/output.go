package netio

import (
	"errors"
	"net"
	"os"
	"sync"
	"syscall"

	"duva/cluster/node"
	"duva/resp"
)

// pooledOutput is the largest output buffer that the pool keeps. A round adds at most session.Sizes.Emit,
// and one piece smaller than that, before the buffer is written.
const pooledOutput = resp.PieceBytes

// replies is the pool of output buffers. A connection has one only while it has something to write.
var replies = sync.Pool{New: func() any { return &resp.Reply{Buf: make([]byte, 0, 16<<10)} }}

// output writes a connection's replies. After an error the connection is lost, and output drops all further
// replies.
type output struct {
	nc     net.Conn
	fd     uintptr      // for raw writes; valid only while raw is true
	raw    bool         // the callback of the RawConn is running
	sealed bool         // nc is a TLS connection
	limit  func()       // sets the deadline of the next write
	of     *conn        // reads ahead while a write blocks; nil: nobody does
	client *node.Client // counts the written bytes for CLIENT LIST and INFO
	reply  *resp.Reply  // data to write; nil: none
	sent   int          // bytes of a reply with parts that a loop has written
	wrote  bool         // some bytes were written since the last read
	err    error
}

// get returns the buffer for replies.
func (o *output) get() *resp.Reply {
	if o.reply == nil {
		o.reply = replies.Get().(*resp.Reply)
	}
	return o.reply
}

// flush writes the buffered replies. On the raw path it involves the poller only when the socket's buffer
// is full.
func (o *output) flush() {
	if o.reply == nil || o.reply.Len() == 0 {
		return
	}
	if o.reply.HasParts() {
		o.gather()
	} else {
		o.write(o.reply.Buf)
	}
	o.reply.Reset()
	o.client.Waiting(0, 0)
}

// wait prepares a write that may block until the client reads. It reports whether the connection reads ahead meanwhile.
func (o *output) wait() (reads bool) {
	if o.reply != nil { // nil: the message about a panic, which does not belong to a round
		// The reply refers to memory of the round, or to values in the cache, which occupy no extra memory.
		referred := o.reply.Len() - len(o.reply.Buf)
		o.client.Waiting(o.reply.Len(), cap(o.reply.Buf)+max(min(referred, pooledOutput), o.client.Unwritten()))
	}
	o.limit()
	return o.of != nil && o.of.beginAhead()
}

func (o *output) write(p []byte) {
	for o.raw && o.err == nil && len(p) > 0 {
		n, errno := writeFD(o.fd, p)
		if errno == syscall.EINTR {
			continue
		}
		if errno != 0 {
			break // EAGAIN: write below, and wait; other errors occur there again
		}
		o.written(n)
		p = p[n:]
	}
	for o.err == nil && len(p) > 0 {
		reads := o.wait()
		piece := p
		if o.sealed {
			piece = p[:min(len(p), tlsPiece)]
		}
		n, err := o.nc.Write(piece)
		p = p[n:]
		o.took(n, err, reads)
	}
}

// try writes the buffered messages as far as the socket takes them at once, and returns true if it takes all. Otherwise the rest
// remains for flush.
func (o *output) try(fd uintptr) (all bool) {
	p := o.reply.Buf
	for len(p) > 0 {
		n, errno := writeFD(fd, p)
		if errno == syscall.EINTR {
			continue
		}
		if errno != 0 {
			o.reply.Buf = o.reply.Buf[:copy(o.reply.Buf, p)]
			return false
		}
		o.written(n)
		p = p[n:]
	}
	o.reply.Reset()
	o.release()
	return true
}

// took records the result of a write. A timeout is an error only if the client has taken nothing at all.
func (o *output) took(n int, err error, reads bool) {
	if reads {
		o.of.endAhead()
	}
	o.written(n)
	if n == 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		o.err = err
	}
}

// written counts n bytes that the connection has taken.
func (o *output) written(n int) {
	o.wrote = o.wrote || n > 0
	o.client.Written(n)
}

// gather writes replies together with the values that they refer to, with writev if possible.
func (o *output) gather() {
	var room [16][]byte
	segments := net.Buffers(o.unsent(room[:0]))
	o.sent = 0
	if o.sealed {
		for _, segment := range segments {
			o.write(segment)
		}
		return
	}
	for o.err == nil && len(segments) > 0 {
		reads := o.wait()
		n, err := segments.WriteTo(o.nc) // removes the written part
		o.took(int(n), err, reads)
	}
}

// unsent appends the parts of the reply that are still to be written to an empty list. There must be some.
func (o *output) unsent(list [][]byte) [][]byte {
	list = o.reply.Segments(list)
	skip := o.sent
	for ; skip >= len(list[0]); list = list[1:] {
		skip -= len(list[0])
	}
	list[0] = list[0][skip:]
	return list
}

// release frees the buffer before a wait.
func (o *output) release() {
	if o.reply == nil {
		return
	}
	if cap(o.reply.Buf) <= pooledOutput {
		o.reply.Reset()
		replies.Put(o.reply)
	}
	o.reply, o.sent = nil, 0
}
