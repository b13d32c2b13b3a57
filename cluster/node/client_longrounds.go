package node

import "duva/cluster/internal/commit"

// This file implements session.Supplier.

const (
	// longInput limits the bytes that rounds read after a call of Filled, so that a round fits into one entry.
	longInput = commit.EntryBytes * 7 / 8

	// longRoundsBytes limits the memory of all long rounds of a node. Beyond it rounds stay short. So it also limits
	// the commands behind which the write of another client may have to wait.
	longRoundsBytes = 4 * commit.EntryBytes
)

// Input is a connection that may have received more than the driver has read.
type Input interface {
	// ReadArrived reads without waiting. It returns 0 if there is no input, and leaves errors to the driver's next read.
	ReadArrived(buffer []byte) int
}

// ReadOn follows Filled if there may be more input. In a cluster, Start then reads it for a long pipeline.
func (c *Client) ReadOn(in Input) { c.source, c.readable = in, longInput }

func (w *work) Readable() int { return int(w.client.readable) }

func (w *work) Read(buffer []byte) int {
	c := w.client
	n := c.source.ReadArrived(buffer)
	if n == 0 {
		c.readable = 0
		return 0
	}
	c.readable -= int32(n)
	c.countRead(n)
	return n
}

// Lend charges the client. But neither keys nor clients are evicted for the sake of a long round.
func (w *work) Lend(bytes int) bool {
	m := &w.node.memory
	limit := m.clientsLimit.Load()
	if limit != 0 && m.ofClients()+m.ofStrangers()+int64(bytes) > limit/2 {
		return false
	}
	if m.longRounds.Add(int64(bytes)) > longRoundsBytes {
		m.longRounds.Add(-int64(bytes))
		return false
	}
	m.storing.Add(int64(bytes))
	w.client.charge(&w.lent, w.lent+bytes)
	return true
}

// repay ends all that Lend has allowed.
func (w *work) repay() {
	if lent := int64(w.lent); lent != 0 {
		w.client.charge(&w.lent, 0)
		w.node.memory.storing.Add(-lent)
		w.node.memory.longRounds.Add(-lent)
	}
}

// sendConvoy sends the first batch of a convoy, which takes the others along.
func (c *Client) sendConvoy(w *work) {
	for i, shard := range w.round.Targets() {
		ask := w.prepare(i, shard, &c.join)
		if i > 0 {
			ask.routes = nil // if it stays behind, it is sent at once
			w.asks[i-1].turn.Then = ask.ordered()
		}
	}
	c.join.Add(1)
	c.post(w, 0)
}
