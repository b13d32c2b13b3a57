package node

import (
	"sync/atomic"
	"time"

	"duva/cluster/internal/crossnode/clienthints"
)

// hinter tells the other nodes of a replicated cluster of blocked clients: see clienthints.Board. It belongs to the only
// shard actor.
type hinter struct {
	log     *logState
	queued  atomic.Int32 // frames in the actor's mailbox
	ticking bool         // a tick is on its way

	board   *clienthints.Board
	flushed time.Duration // the time of its last flush
	due     time.Duration // the earliest time of the flush that is on its way; 0: there is none
}

const mostHints = 64 // frames that wait for the shard actor; further ones are dropped

func newHinter(log *logState, links clienthints.Links) *hinter {
	return &hinter{log: log, board: clienthints.NewBoard(links, log.on.Random())}
}

// HearHint passes on a frame that another node has given to Ports.Hints. Any goroutine may call it.
func (n *Node) HearHint(from [20]byte, frame []byte) {
	if clienthints.OfReads(frame) {
		n.shards[0].reads.relay.ref.Tell(heardReads{from, frame})
		return
	}
	h := n.logOf(0).hinter
	if h == nil {
		return
	}
	if h.queued.Add(1) > mostHints || !n.shardRefs[0].Tell(task(func() { h.hear(from, frame) })) {
		h.queued.Add(-1)
	}
}

func (h *hinter) hear(from clienthints.NodeID, frame []byte) {
	h.queued.Add(-1)
	if h.log.Sealed() {
		return
	}
	h.board.Hear(from, frame, h.log.on.Elapsed())
	if h.due != 0 {
		h.flushSoon()
	}
	h.resume()
}

// resume lets the clients that yield look at the board again.
func (h *hinter) resume() {
	if len(h.log.yielding) > 0 {
		h.log.Advance()
	}
	h.wake()
}

// wake starts the ticks if there is work for them.
func (h *hinter) wake() {
	if h.ticking || h.board.Idle() {
		return
	}
	h.ticking = true
	h.log.after(clienthints.Period-h.log.on.Elapsed()%clienthints.Period, h.tick) // together with the sweeps
}

func (h *hinter) tick() {
	h.ticking = false
	h.board.Tick(h.log.on.Elapsed())
	h.resume()
}

// flushSoon announces the changes of the board after the present turn and the board's rest.
func (h *hinter) flushSoon() {
	due := h.flushed + h.board.Rest()
	if h.due != 0 && h.due <= due {
		return
	}
	h.due = due
	h.log.after(max(0, due-h.log.on.Elapsed()), func() {
		if h.due != due { // an earlier flush has replaced this one
			return
		}
		h.due, h.flushed = 0, h.log.on.Elapsed()
		h.board.Flush()
		h.wake()
	})
}
