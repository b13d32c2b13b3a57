package node

import "time"

// probePeriod is how often a long read checks that its client is still connected. Most reads end before the first
// check, and so cost no system call.
const probePeriod = 100 * time.Millisecond

// departure decides whether the client of a long read has left.
//
// Until the server writes to it, a closed TCP connection looks like one whose client has only shut down its sending
// side, as nc and socat do. But the timing differs. Those tools end their input right after the request, whereas a
// client that gives up has first waited for the reply. So if the input has already ended at the first probe, the read
// may continue for a while.
type departure struct {
	nextProbe time.Duration // by actor.System.Elapsed
	lenientTo time.Duration // until then, the end of input is taken for a half-close
}

// left reports whether the client has left. It calls ended, which reports the end of input, if a probe is due.
func (d *departure) left(now time.Duration, ended func() bool) bool {
	if now < d.nextProbe {
		return false
	}
	d.nextProbe = now + probePeriod
	if !ended() {
		d.lenientTo = 0
		return false
	}
	return now >= d.lenientTo
}

// OnProbe sets the function that reports whether the client has closed its connection, or only its sending side. The
// node actor calls it while the driver waits for a long query, and Emit may call it too. halfClosed is how long a read
// may run if the client did so right after its request. OnProbe must be called before the client's first round.
func (c *Client) OnProbe(hungUp func() bool, halfClosed time.Duration) {
	c.hungUp, c.halfClosed = hungUp, halfClosed
}

// newDeparture returns the departure for a read that begins now.
func (c *Client) newDeparture() departure {
	now := c.node.sys.Elapsed()
	d := departure{nextProbe: now + probePeriod}
	if !c.sess.Relays() { // another node never half-closes
		d.lenientTo = now + c.halfClosed
	}
	return d
}

// hasLeft reports whether a long read must be given up.
func (c *Client) hasLeft(d *departure) bool {
	return c.DisconnectReason() != "" || c.hungUp != nil && d.left(c.node.sys.Elapsed(), c.hungUp)
}
