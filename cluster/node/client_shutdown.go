package node

import (
	"bytes"

	"duva/actor"
	"duva/resp"
)

// errStopping is the reply to the paused commands of a pipeline whose later commands have already run.
const errStopping = "ERR the server is stopping and has not run this command: connect again and repeat it"

// Withdraw ends the session because the server is stopping, and reports whether the connection's driver may close it.
// The driver calls it between rounds, after writing the output of EmitPushed.
//
// It returns false while a command may have taken effect but has no reply yet, such as a BLPOP whose pop is already in
// a log. The driver then treats the client like any other Postponed client, until it is Closing. As in Redis, a blocked
// client that has not been served gets no reply.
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

// endWait unblocks the client without a reply, unless it is already being served. The caller must hold the tokens of
// all actors.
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

// forClient returns the answer to pass to the client. If Client.endWait has ended the wait, the other node answers with
// an UNBLOCKED error, which the client must not see.
func (m farAnswer) forClient() farAnswer {
	if m.wait.withdrawn && bytes.HasPrefix(m.answer, []byte("-UNBLOCKED ")) {
		m.answer = nil
	}
	return m
}

// interrupt wakes the paused client c, which then checks its next command again.
func (p *pauses) interrupt(c *Client) {
	p.mu.Lock()
	woken := p.take(func(other *Client) bool { return other == c })
	p.mu.Unlock()
	wakeAll(woken)
}
