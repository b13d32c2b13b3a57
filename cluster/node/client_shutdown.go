package node

import (
	"bytes"

	"duva/actor"
	"duva/resp"
)

// errStopping answers the paused commands of a pipeline whose later commands have run.
const errStopping = "ERR the server is stopping and has not run this command: connect again and repeat it"

// Withdraw ends the session because the server stops, and reports whether the driver may close the connection. The
// driver calls it between rounds, after it has written the output of EmitPushed.
//
// The result is false while a command may have had an effect and has no reply yet, such as a BLPOP whose pop is in a
// log. The driver then continues as for any client that is Postponed, until it is Closing. A blocked client that
// nothing has served gets no reply, as in Redis.
func (c *Client) Withdraw() (closes bool) {
	first := !c.withdrawn
	c.withdrawn = true
	c.sess.Hangup()
	switch {
	case c.Ahead():
		if first {
			c.node.pauses.interrupt(c)
		}
		return false
	case c.awaitsAnswer():
		if first {
			new(actor.Hold).Start(c.endWait, c.node.tokens...)
		}
		return false
	}
	return true
}

// awaitsAnswer reports whether the client is blocked, or its reply is still in the inbox.
func (c *Client) awaitsAnswer() bool { return c.waits && !c.answered }

// endWait ends the wait of a blocked client without a reply, unless it is being served. The caller holds the tokens
// of all actors.
func (c *Client) endWait() {
	switch {
	case c.waiter != nil:
		c.waiter.endUnserved(new(resp.Reply))
	case c.copies != nil:
		c.copies.end(func(*resp.Reply) {})
	case c.far != nil:
		c.far.withdrawn = true
		c.far.end("ERROR")
	}
}

// forClient returns the answer without the error by which the other node confirms Client.endWait.
func (m farAnswer) forClient() farAnswer {
	if m.wait.withdrawn && bytes.HasPrefix(m.answer, []byte("-UNBLOCKED ")) {
		m.answer = nil
	}
	return m
}

// interrupt wakes one waiting client, which checks its next command again.
func (p *pauses) interrupt(c *Client) {
	p.mu.Lock()
	woken := p.take(func(other *Client) bool { return other == c })
	p.mu.Unlock()
	wakeAll(woken)
}
