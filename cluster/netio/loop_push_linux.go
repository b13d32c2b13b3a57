package netio

import (
	"io"

	"duva/cluster/netio/turn"
)

// This file serves a loop's subscribers and blocked clients. Messages for them accumulate in their inboxes, so each
// client needs only one write per turn (one pass of the event loop). The replies to the commands that caused the
// messages are written after the messages:
//
//	run PUBLISH and RPUSH, hold their replies --> write the messages --> write the held replies

// tell writes the messages in a client's inbox. It ends the connection if the node has disconnected the client, or the
// server is stopping.
func (l *loop) tell(c *conn) turn.Event {
	l.told++
	c.member.buffers = true
	cut := c.client.EmitPushed(c.out.get())
	switch {
	case cut != "":
		c.send()
		c.err = cutOff(cut)
		return turn.Ended
	case c.client.Backlog() > 0:
		return turn.Special
	case l.srv.stopping.Load():
		if !c.send() || !c.client.Withdraw() || sending(uintptr(c.member.seat.fd)) {
			return turn.Special
		}
		c.err = io.EOF
		return turn.Ended
	case !c.client.Resume(false):
		return l.sendSoon(c)
	case !c.send(): // send now, because the commands after the blocking one may be slow
		return turn.Special
	}
	return turn.Resumed
}

const (
	gatherClients = 64 // writing to this many clients takes longer than all of gather's pauses
	gatherPauses  = 4  // after this many pauses, messages are sent even if more keep arriving
)

// gather waits briefly for more publishers if this turn produced messages for many clients, so that their messages
// share the same writes. It stops after the first pause that brings no message, and returns the number of clients that
// it served.
func (l *loop) gather() (clients int) {
	woken := l.woken
	for range gatherPauses {
		now := l.srv.node.Woken()
		if now == woken || l.called() < gatherClients {
			break
		}
		woken = now
		// Start the collected commands now, because those that arrive after the pause need a newer timestamp.
		l.sharing.Send()
		l.pause()
		clients += l.serve(l.events[:pollFD(l.poll, l.events[:])])
	}
	return clients
}

// called returns the number of clients that the node has asked the loop to attend to.
func (l *loop) called() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.calls)
}

// watch checks a blocked client for a hangup instead of reading from it (see conn.left). A client that has only
// half-closed the connection still gets a reply that is already in its inbox.
func (l *loop) watch(c *conn) turn.Event {
	if hungUp(uintptr(c.member.seat.fd)) && !c.client.Called() {
		c.err = io.EOF
		return turn.Ended
	}
	return turn.Deferred
}

// hold defers a client's replies to the end of the turn if messages may have to be written first, and reports whether
// it did. It holds the replies of at most turnEvents clients.
func (l *loop) hold(c *conn) bool {
	if l.srv.node.Woken() == l.woken || len(l.held) == turnEvents || c.out.reply == nil || c.out.reply.Len() == 0 ||
		c.client.Closing() || c.client.Sync().Asked {
		return false
	}
	l.held = append(l.held, c)
	return true
}

// writeHeld writes the replies that hold deferred.
func (l *loop) writeHeld() {
	for _, c := range l.held {
		l.step(c, l.sendSoon(c))
	}
	clear(l.held)
	l.held = l.held[:0]
	l.writeReplies()
}

// sendSoon writes a client's output, or queues it for writeReplies.
func (l *loop) sendSoon(c *conn) turn.Event {
	switch out := c.out.reply; {
	case out.Len() > 0 && out.Len() <= burstReply && !out.HasParts() && c.member.sealed == nil:
		l.queue(c, out.Buf)
		c.out.release()
		return turn.Waits
	case !c.send():
		return turn.Special
	}
	return l.answered(c)
}
