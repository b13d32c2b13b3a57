package node

import (
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/internal/hints"
	"duva/config"
)

// hinter exchanges hints with the other nodes of a replicated cluster: see package hints. It belongs to the only shard
// actor.
type hinter struct {
	log     *logState
	queued  atomic.Int32 // frames in the actor's mailbox
	ticking bool         // a tick is on its way

	reads *hints.Reads
	spare []byte // memory for the next list of reads

	board    *hints.Board
	flushing bool          // a flush of the board is on its way
	flushed  time.Duration // the time of the last one
}

const (
	mostHints = 64               // frames that wait for the shard actor; further ones are dropped
	flushRest = time.Millisecond // between two flushes of the board, so that busy workers share a frame
)

func newHinter(log *logState, links hints.Links) *hinter {
	return &hinter{log: log, reads: hints.NewReads(links), board: hints.NewBoard(links, log.on.Random())}
}

// HearHint passes on a frame that another node has given to Ports.Hints. Any goroutine may call it.
func (n *Node) HearHint(from [20]byte, frame []byte) {
	h := n.logOf(0).hinter
	if h.queued.Add(1) > mostHints || !n.shardRefs[0].Tell(task(func() { h.hear(from, frame) })) {
		h.queued.Add(-1)
	}
}

func (h *hinter) hear(from hints.NodeID, frame []byte) {
	h.queued.Add(-1)
	if h.log.Sealed() {
		return
	}
	s, now := h.log, h.log.on.Elapsed()
	s.on.space.HearReads(s.Time(), h.reads.Hear(from, frame, now))
	h.board.Hear(from, frame, now)
	h.resume()
}

// resume lets the clients that yield look at the board again.
func (h *hinter) resume() {
	if len(h.log.yielding) > 0 {
		h.log.Advance()
	}
	h.wake()
}

// wake starts the ticks if there is work for them. h may be nil.
func (h *hinter) wake() {
	if h == nil || h.ticking || h.board.Idle() && !h.sharesReads() {
		return
	}
	h.ticking = true
	h.log.after(hints.Period-h.log.on.Elapsed()%hints.Period, h.tick) // together with the sweeps
}

func (h *hinter) tick() {
	s, now := h.log, h.log.on.Elapsed()
	h.ticking = false
	if !h.sharesReads() {
		h.spare = nil
	} else if h.spare == nil {
		h.spare = make([]byte, 0, hints.MostReadBytes)
	}
	h.spare = s.on.space.TakeReads(s.Time(), h.spare)
	h.reads.Send(h.spare, now)
	h.board.Tick(now)
	h.resume()
}

// sharesReads reports whether other nodes decide by the reads of this one: each node evicts for its own writes, and the
// leader refreshes the keys of origins that are in use. It does not depend on maxmemory, which any node may lower.
func (h *hinter) sharesReads() bool {
	if h.log.Sealed() { // the leaders of its children see the reads themselves
		return false
	}
	cfg := h.log.on.node.Config()
	order := evictionOf(cfg).Order
	byUse := order == cache.LeastRecent || order == cache.LeastFrequent
	return byUse && cfg.MaxMemoryPolicy != config.NoEviction || len(cfg.Origins) > 0
}

// flushSoon announces the changes of the board after the present turn.
func (h *hinter) flushSoon() {
	if h.flushing {
		return
	}
	h.flushing = true
	h.log.after(max(0, h.flushed+flushRest-h.log.on.Elapsed()), func() {
		h.flushing, h.flushed = false, h.log.on.Elapsed()
		h.board.Flush()
		h.wake()
	})
}
