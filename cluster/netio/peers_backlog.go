package netio

import (
	"cmp"
	"net"
	"time"
)

// harmlessBacklog is how many bytes of pub/sub messages may always be queued for a node. Beyond that, see shedBacklog.
const harmlessBacklog = 4 << 20

// stalledWrite is how long a write must have been blocked before its node counts as stalled. It is short, because busy
// publishers queue more than 100 MB per second. The tests raise it.
var stalledWrite = 25 * time.Millisecond

// Even a healthy node needs a while to receive a frame that is longer than largeFrame. While one is queued or being
// written, stalledWrite is multiplied by largeFrameFactor, so that one large message does not disconnect any
// subscribers.
const (
	largeFrame       = 1 << 20
	largeFrameFactor = 10
)

// writeStep is the number of bytes after which a write counts as progress.
const writeStep = 256 << 10

// write writes a batch in steps, and records the start of each. A large batch can take long even for a healthy node, so
// only a step that does not finish indicates a stall.
func (o *outlet) write(conn net.Conn, parts [][]byte) error {
	for {
		n := 0
		for bytes := 0; n < len(parts) && bytes < writeStep; n++ {
			bytes += len(parts[n])
		}
		if err := writeFully(conn, parts[:n]); err != nil || n == len(parts) {
			return err
		}
		parts = parts[n:]
		o.mu.Lock()
		o.writing = time.Now()
		o.mu.Unlock()
	}
}

// noteDial records how long it took to connect, which is a few round trips. A write to a healthy node can block for a
// round trip, so shedBacklog waits that much longer. Only the fastest dial counts, because others may have met a stall.
func (o *outlet) noteDial(took time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.fastestDial = min(cmp.Or(o.fastestDial, took), took)
}

// shedBacklog closes the connection and discards its queue if pub/sub messages pile up for a stalled node while this
// process is running out of memory. That node will notice the gap and disconnect its subscribers, as it does after
// unackedTime. Dropping only new messages would cause the same gap, but free nothing. The caller holds mu.
func (o *outlet) shedBacklog() {
	p := o.link.peers
	if o.waiting.broadcasts <= harmlessBacklog || p.Exhausted == nil || !p.Exhausted() {
		return
	}
	grace := stalledWrite
	if max(o.longest, o.waiting.longest) > largeFrame {
		grace *= largeFrameFactor
	}
	if o.writing.IsZero() || time.Since(o.writing) < grace+o.fastestDial {
		return
	}
	p.log.Warn("out of memory; discarding the pub/sub messages queued for a stalled node, which will disconnect its "+
		"subscribers", "node", nodeName(o.link.node), "bytes", o.waiting.broadcasts)
	o.open = false
	o.waiting = batch{}
	o.abort()
}
