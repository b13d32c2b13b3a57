package netio

import (
	"io"

	"duva/cluster/netio/turn"
)

// This file serves the subscribers and the blocked clients of a loop. Their messages gather in their inboxes, so each
// gets one write in a turn. The replies to the commands that have caused the messages leave behind them:
//
//	run PUBLISH and RPUSH, hold their replies --> write the messages --> write the held replies

// tell writes the messages of the node, and ends the connection if the node has cut off the client or the server stops.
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
	case !c.send(): // at once, because the commands behind the blocking one may take long
		return turn.Special
	}
	return turn.Resumed
}

const (
	manyCalled   = 64 // clients, whose writes take longer than all pauses of gather
	gatherPauses = 4  // after so many the messages leave, even if further ones keep arriving
)

// gather waits for further publishers if the turn has caused messages to many clients, so that all share the writes.
// It ends after the first pause without a message, and returns the number of clients that it has served.
func (l *loop) gather() (clients int) {
	woken := l.woken
	for range gatherPauses {
		now := l.srv.node.Woken()
		if now == woken || l.called() < manyCalled {
			break
		}
		woken = now
		l.sharing.Send() // later commands need a later time
		l.pause()
		clients += l.serve(l.events[:pollFD(l.poll, l.events[:])])
	}
	return clients
}

// called returns the number of clients that the node has called.
func (l *loop) called() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.calls)
}

// watch replaces a read while the client is blocked: see conn.left. A client that has only closed its sending side
// still gets a reply that is in its inbox.
func (l *loop) watch(c *conn) turn.Event {
	if hungUp(uintptr(c.member.seat.fd)) && !c.client.Called() {
		c.err = io.EOF
		return turn.Ended
	}
	return turn.Deferred
}

// hold keeps the replies of a client until the end of the turn if messages may have to precede them, and reports
// whether it does. Beyond turnEvents clients it keeps no more.
func (l *loop) hold(c *conn) bool {
	if l.srv.node.Woken() == l.woken || len(l.held) == turnEvents || c.out.reply == nil || c.out.reply.Len() == 0 ||
		c.client.Closing() || c.client.Sync().Asked {
		return false
	}
	l.held = append(l.held, c)
	return true
}

// writeHeld writes the replies that hold has kept.
func (l *loop) writeHeld() {
	for _, c := range l.held {
		l.step(c, l.sendSoon(c))
	}
	clear(l.held)
	l.held = l.held[:0]
	l.writeReplies()
}

// sendSoon writes the output of a client, or leaves it for writeReplies.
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
