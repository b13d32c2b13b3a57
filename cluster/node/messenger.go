package node

import "duva/actor"

// messenger is an actor that writes the messages of clients whose drivers wait for input, without waking these drivers. The
// messages for each client pass through one messenger only.
//
//	turn of PUBLISH or RPUSH --TellNext--> messenger --> socket
//
// A messenger usually runs on the goroutine that has just run the turn, so a message to a single client wakes no thread of the
// process. If there are many clients, the messengers run on all processors.
type messenger struct{}

// messengerMailbox bounds the clients that wait for a messenger. The drivers of further clients are woken.
const messengerMailbox = 16 << 10

// Receive implements actor.Receiver.
func (messenger) Receive(c *Client) {
	c.inbox.mu.Lock()
	write, wake := c.inbox.write, c.inbox.wake
	c.inbox.mu.Unlock()
	if write != nil && write() || wake == nil {
		return
	}
	wake()
}

func (n *Node) startMessengers(cores int) {
	for range cores {
		n.messengers = append(n.messengers, actor.Spawn(n.sys, "messenger", messengerMailbox, messenger{}))
	}
}

// OnMessage sets a function that writes the messages of the inbox while the driver waits for input. It runs in turns, so it must not
// block. If the driver does not wait, the function does nothing, and the driver must look at Called before it waits again. It
// returns false if the driver has to be woken. Without such a function the driver is woken for each message.
func (c *Client) OnMessage(write func() bool) {
	c.inbox.mu.Lock()
	c.inbox.write = write
	c.inbox.mu.Unlock()
}

// Blocked reports whether the client is Postponed only until its inbox has the reply to a command such as BLPOP.
func (c *Client) Blocked() bool { return c.awaitsAnswer() && !c.stopped && !c.sess.Postponed() }

// briefSubscriptions is the memory of as many subscriptions as Client.Close ends in about a millisecond.
const briefSubscriptions = 256 << 10

// OnlySubscribes reports whether the client Listens only to a moderate number of ordinary channels, so that its driver
// may gather the messages. Invalidations need OnMessage, which writes them before the reply to the writer.
func (c *Client) OnlySubscribes() bool {
	subs := c.public.subs.Load()
	return subs != nil && subs.bytes.Load() <= briefSubscriptions && !subs.invalidated.Load() &&
		c.public.tracker.Load() == nil && !c.monitors && !c.sess.Monitoring()
}

// Answered reports whether EmitPushed has emitted the value for which the client waited. Then the driver must call Start, although
// there may be no new input.
func (c *Client) Answered() bool { return c.waits && c.answered }

// Resume ends the wait of a client for a value if EmitPushed has emitted the reply. unread reports whether the connection may have
// unread input. Resume returns true if the driver has to continue with further commands.
func (c *Client) Resume(unread bool) (more bool) {
	if !c.answered {
		return false
	}
	if unread || c.stopped || c.withdrawn || c.sess.Pending() {
		return true
	}
	c.waits, c.answered, c.plain = false, false, c.sess.Plain()
	return false
}

// send changes the inbox and has its messages written. The caller is in a turn.
func (c *Client) send(change func(*inbox)) {
	in := &c.inbox
	in.mu.Lock()
	change(in)
	called := in.full.Swap(true)
	write, wake := in.write != nil && in.reason == "", in.wake
	in.mu.Unlock()
	switch {
	case write && called: // the messenger or the driver has not emptied the inbox yet, and will find this message too
	case write && c.node.messengers[int(c.ID())%len(c.node.messengers)].TellNext(c):
	case wake != nil:
		wake()
	}
}
