package netio

import (
	"io"
	"syscall"

	"duva/cluster/netio/burst"
	"duva/cluster/netio/turn"
	"duva/cluster/node"
)

// bursts holds the buffers with which a loop reads short commands from many clients in one system call, and writes
// their replies in another. Otherwise every unpipelined command would cost two system calls.
type bursts struct {
	queue  burst.Queue
	reads  [burst.Most]burst.Transfer // each gets a buffer of inputBytes on first use
	writes [burst.Most]burst.Transfer // each keeps a buffer of at most twice burstReply
	unread []burst.Transfer           // completed reads not yet consumed, in event order
	unsent int                        // number of queued writes
}

// burstReply is the size of the largest reply that is queued to be written with others. A larger one is written
// immediately.
const burstReply = 4 << 10

// readAhead reads, in one burst, the input of the ready clients that are idle and may join a shared round, in which
// commands from many clients run together. events must have at most burst.Most elements.
func (l *loop) readAhead(events []syscall.EpollEvent) {
	b, n := &l.bursts, 0
	for _, e := range events {
		c := l.conns[e.Fd]
		if c == nil || !c.member.turn.Rests() || c.member.sealed != nil || !l.sharing.Takes(c.client) {
			continue
		}
		t := &b.reads[n]
		if t.FD = int(e.Fd); t.Bytes == nil {
			t.Bytes = make([]byte, inputBytes)
		}
		t.Bytes = c.client.LimitRead(t.Bytes[:inputBytes])
		n++
	}
	b.unread = b.reads[:n]
	b.queue.Read(b.unread)
}

// take returns the read that readAhead did for a socket, or nil.
func (b *bursts) take(fd int) (t *burst.Transfer) {
	if len(b.unread) > 0 && b.unread[0].FD == fd {
		t, b.unread = &b.unread[0], b.unread[1:]
	}
	return t
}

// receive does one read. If the client may share a round, the input is in the loop's memory. Otherwise it is in the
// client's own buffer.
func (l *loop) receive(c *conn) (input []byte, shares, more bool, err error) {
	m := &c.member
	if t := l.bursts.take(m.seat.fd); t != nil && t.Errno != syscall.EINTR {
		n, more, err := readResult(t.N, t.Errno, len(t.Bytes))
		return t.Bytes[:n], true, more, err
	}
	input, shares = l.input[:], l.sharing.Takes(c.client)
	if !shares {
		input, m.buffers = c.client.Buffer(), true
	}
	n, more, err := m.read(c.client.LimitRead(input))
	return input[:n], shares, more, err
}

// readResult interprets the result of a read into a buffer of the given size, and reports whether more input may be
// available.
func readResult(n int, errno syscall.Errno, size int) (_ int, more bool, err error) {
	switch {
	case errno == syscall.EAGAIN:
		return 0, false, nil
	case errno != 0:
		return 0, false, errno
	case n == 0:
		return 0, false, io.EOF
	}
	return n, n == size, nil
}

// share runs the shared rounds, and writes the replies of those that have completed.
func (l *loop) share() {
	l.sharing.Send()
	for {
		fd, outcome, out := l.sharing.Next(l.output[:0])
		if outcome == node.Waiting {
			if !l.writeReplies() {
				return
			}
			continue
		}
		if l.output = out; cap(out) > pooledOutput {
			l.output = nil
		}
		c := l.conns[fd]
		if c == nil { // possible after a panic
			continue
		}
		c.member.shares = false
		if outcome == node.Alone {
			l.writeReplies() // flush first, because the command may be slow
			l.step(c, turn.Done)
			continue
		}
		l.reply(c, out)
	}
}

// reply writes a client's reply from a shared round, or queues a copy for writeReplies.
func (l *loop) reply(c *conn, out []byte) {
	switch {
	case c.member.sealed != nil:
		if c.writeSealed(out) {
			l.step(c, l.answered(c))
		} else {
			l.step(c, turn.Special)
		}
	case len(out) > burstReply:
		n, errno := writeFD(uintptr(c.member.seat.fd), out)
		l.step(c, l.written(c, out, n, errno))
	default:
		l.queue(c, out)
	}
}

// queue copies a client's output for writeReplies. If the queue is full, it flushes it first.
func (l *loop) queue(c *conn, out []byte) {
	b := &l.bursts
	if b.unsent == burst.Most {
		l.writeReplies()
	}
	t := &b.writes[b.unsent]
	t.FD, t.Bytes = c.member.seat.fd, append(t.Bytes[:0], out...)
	b.unsent++
}

// writeReplies writes the queued replies, and reports whether there were any.
func (l *loop) writeReplies() bool {
	b := &l.bursts
	all := b.writes[:b.unsent]
	b.unsent = 0
	b.queue.Write(all)
	for i := range all {
		t := &all[i]
		c := l.conns[t.FD]
		l.step(c, l.written(c, t.Bytes, t.N, t.Errno))
	}
	return len(all) > 0
}

// written handles the result of writing a client's reply, and returns the client's next event.
func (l *loop) written(c *conn, out []byte, n int, errno syscall.Errno) turn.Event {
	switch errno {
	case 0:
		c.client.Written(n)
	case syscall.EIO: // the client may or may not have received the reply
		c.err = errno
		return turn.Ended
	default:
		n = 0 // the socket is probably full; any other error will recur on the next write
	}
	if n < len(out) {
		c.out.get().Raw(out[n:])
		return turn.Special
	}
	return l.answered(c)
}
