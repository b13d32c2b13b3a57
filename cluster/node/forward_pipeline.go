package node

import (
	"slices"
	"time"

	"duva/cluster/session"
	"duva/cluster/session/pieces"
	"duva/resp"
)

// answerPieceBytes is the size of each buffer for a long answer. It is slightly more than a Line reads at a time.
const answerPieceBytes = 72 << 10

// forwardInPieces is like Line.Forward, for commands whose replies may be too long for one buffer. The pieces count
// toward the node's memory until the reply callback returns, so that the node can make room for them by dropping cached
// scripts and slow subscribers.
func (n *Node) forwardInPieces(line Line, proto int8, commands []byte, replies int,
	reply func(answer *pieces.Replies, sent bool, err error)) {
	answer := new(struct {
		pieces.Replies
		counted int64
	})
	var received func(piece []byte, sent bool, err error)
	received = func(piece []byte, sent bool, err error) {
		answer.Add(piece)
		if err == nil && answer.Complete() < replies {
			answer.counted += answerPieceBytes
			all := n.memory.forwarded.Add(answerPieceBytes)
			n.watchInboxes(all-answerPieceBytes, all)
			line.Receive(make([]byte, 0, answerPieceBytes), received)
			return
		}
		reply(&answer.Replies, sent, err)
		if answer.counted > 0 {
			n.memory.forwarded.Add(-answer.counted)
		}
	}
	line.Send(proto, commands, replies, received)
}

// forwarder sends a pipeline's commands to the node that leads their shards, and brings back the replies. Forwarding
// them one by one would cost a round trip each. Instead, all of a round's commands for one leader (a session.Leg)
// travel together on one connection, and the round's forwarders run concurrently.
//
// A forwarder only requests the next piece of the replies when the session needs it. Otherwise a client that does not
// read could exhaust this node's memory.
type forwarder struct {
	client *Client
	leg    *session.Leg
	pipe   Line          // nil if no leader is known
	asked  time.Duration // when the last piece was requested
	sent   bool
	err    error // the reason why no more pieces will arrive
}

// startForwarders starts the parts of a Spread round that run on other nodes, except those that have already started.
func (c *Client) startForwarders(w *work) {
	legs, begun := w.round.Legs(), len(w.forwarders)
	w.forwarders = slices.Grow(w.forwarders, len(legs))[:len(legs)]
	for i, leg := range legs[begun:] {
		to := &w.forwarders[begun+i]
		*to = forwarder{client: c, leg: leg, asked: c.node.sys.Elapsed()}
		to.pipe = c.node.ports.Cluster.Line(leg.Shard())
		if to.pipe == nil {
			to.err = errNobody
			continue
		}
		commands, n, proto := leg.Commands(&c.sess)
		c.join.Add(1)
		to.pipe.Send(proto, c.withPast(commands), n, to.received)
	}
}

func (to *forwarder) received(piece []byte, sent bool, err error) {
	to.sent, to.err = sent, err
	to.leg.Absorb(piece, to.client.node.sys.Elapsed()-to.asked)
	to.client.join.Done()
}

// resumeForwarder is called when the round's next reply must come from leg. It emits the replies received so far, and
// requests more if necessary.
func (c *Client) resumeForwarder(w *work, leg *session.Leg, out *resp.Reply) {
	to := &w.forwarders[slices.Index(w.round.Legs(), leg)]
	buffer, starved := c.sess.Spill(leg, out)
	switch {
	case !starved:
	case to.err == nil:
		to.asked = c.node.sys.Elapsed()
		c.join.Add(1)
		to.pipe.Receive(buffer, to.received)
	case leg.Fail(to.sent):
		c.Disconnect(errUnknown + to.err.Error())
	}
}

// closeForwarders releases the connections of a finished round.
func (w *work) closeForwarders() {
	for i := range w.forwarders {
		if p := w.forwarders[i].pipe; p != nil {
			p.Close()
		}
	}
	w.forwarders = w.forwarders[:0]
}
