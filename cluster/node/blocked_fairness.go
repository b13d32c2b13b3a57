package node

import (
	"math"
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/internal/crossnode/clienthints"
)

// Redis serves the client that has been blocked longest. In a replicated cluster each node pops for its own blocked
// clients, and the node of the pusher would always be first, so workers at other nodes could starve. So the nodes tell
// each other of their blocked clients (see blockedHints), and a client yields to older clients of other nodes while a
// key has too few elements for all of them. It stays in its queues meanwhile, and each Offer looks at it again.

// clusterPosition is the place of a waiter among those of all nodes.
type clusterPosition struct {
	hints  *blockedHints // nil: only this node has waiters for the log
	ticket clienthints.Ticket

	yields   bool               // the last Offer had an element for the client, and has left it to others
	yieldsTo clienthints.Ticket // the oldest of them
	since    time.Duration      // when the client began to yield to that one
	overdue  bool               // its timeout has passed meanwhile; it must not get nil for a key that has elements
}

// fair reports whether other nodes may have waiters for the same keys.
func (s *poppers) fair() bool { return s.hints != nil && s.of.Submits }

// queueOf returns the queue in which a blocking call competes for one of its keys.
func queueOf(c *cache.Call, key int) clienthints.Queue {
	return clienthints.QueueOf(c.DB, uint8(c.Cmd.Awaits()), c.Keys[key].Bytes, c.ConsumerGroup())
}

// advertise tells the other nodes that a client waits, unless it takes nothing from their clients.
func (s *poppers) advertise(w *waiter) {
	if !s.fair() || w.call.Cmd.Flags&cache.Write == 0 || w.Remind != nil {
		return
	}
	now, _ := s.on.node.clocks()
	w.clusterPosition = clusterPosition{hints: s.hints, ticket: s.hints.board.Draw(now.UnixMicro())}
	for key := range w.Keys {
		s.hints.board.Join(queueOf(&w.call, key), w.ticket)
	}
	s.hints.flushSoon()
}

// stopAdvertising reverses advertise.
func (w *waiter) stopAdvertising() {
	if w.hints == nil {
		return
	}
	for key := range w.Keys {
		w.hints.board.Leave(queueOf(&w.call, key), w.ticket)
	}
	w.hints.flushSoon()
}

// remoteAhead returns the number of older clients that wait for a key at other nodes, and the oldest ticket.
func (w *waiter) remoteAhead(key int) (clients int, oldest clienthints.Ticket) {
	if w.hints == nil {
		return 0, 0
	}
	return w.hints.board.Ahead(queueOf(&w.call, key), w.ticket)
}

// mustQueue reports whether a new blocking pop has to queue although it would find an element, because clients of
// other nodes wait for the key. With plenty of elements it need not.
func (s *poppers) mustQueue(c *cache.Call, now cache.Millis) bool {
	if !s.fair() || c.Reads() {
		return false
	}
	for key := range c.Awaited() {
		kind, exists := s.on.space.KindOf(c.DB, &c.Keys[key], now)
		if exists {
			ahead, _ := s.hints.board.Ahead(queueOf(c, key), math.MaxInt64)
			spare := s.on.space.Elements(c.DB, &c.Keys[key]) - ahead
			return kind == c.Cmd.Awaits() && ahead > 0 && spare/mostPops < c.Pops()
		}
	}
	return false
}

// yield reports whether a waiter leaves the elements of a key to older clients of other nodes. before is the number of
// older clients at this node.
func (s *poppers) yield(w *waiter, key, before int) bool {
	ahead, oldest := w.remoteAhead(key)
	if ahead == 0 || w.Reader == nil && (s.on.space.Elements(w.DB, &w.Keys[key])-ahead)/(before+1) >= w.call.Pops() {
		return false
	}
	if w.yields { // for another of its keys, whose older client it watches
		return true
	}
	now := s.on.Elapsed()
	if w.yieldsTo != oldest {
		w.yieldsTo, w.since = oldest, now
	}
	if now-w.since >= clienthints.Patience {
		s.hints.board.Distrust(queueOf(&w.call, key), oldest, now)
		return s.yield(w, key, before)
	}
	w.yields, s.yielding = true, append(s.yielding, w)
	return true
}

// beginYields prepares an Offer to the clients that have yielded in the last one, and returns them for endYields.
func (s *poppers) beginYields() (yielded []*waiter) {
	yielded, s.yielding = s.yielding, nil
	for _, w := range yielded {
		w.yields = false
		s.review(w) // also if it has left, for the clients behind it
	}
	return yielded
}

// endYields follows that Offer.
func endYields(yielded []*waiter) {
	for _, w := range yielded {
		if w.yields {
			continue
		}
		w.yieldsTo = 0
		if w.overdue && w.client.waiter == w {
			w.giveUp()
		}
	}
}

// timeOut ends the wait after its timeout, or as soon as the client no longer yields. A busy queue cannot keep it for
// long, because it yields only to older clients.
func (w *waiter) timeOut() {
	w.overdue = true
	if !w.yields {
		w.giveUp()
	}
}

// blockedHints tells the other nodes of a replicated cluster which clients are blocked here, and learns theirs: see
// clienthints.Board. The hints bypass the log, so a lost one costs an unfair turn and never an element. It belongs to
// the only shard actor.
type blockedHints struct {
	log     *logState
	queued  atomic.Int32 // frames in the actor's mailbox
	ticking bool         // a tick is on its way

	board   *clienthints.Board
	flushed time.Duration // the time of its last flush
	due     time.Duration // the earliest time of the flush that is on its way; 0: there is none
}

const mostHints = 64 // frames that wait for the shard actor; further ones are dropped

func newBlockedHints(log *logState, links clienthints.Links) *blockedHints {
	return &blockedHints{log: log, board: clienthints.NewBoard(links, log.on.Random())}
}

// HearHint passes on a frame that another node has given to Ports.Hints. Any goroutine may call it.
func (n *Node) HearHint(from [20]byte, frame []byte) {
	if clienthints.OfReads(frame) {
		n.shards[0].reads.relay.ref.Tell(heardReads{from, frame})
		return
	}
	if shard, ok := clienthints.OfRecall(frame); ok {
		n.offerRecall(shard, from, frame)
		return
	}
	h := n.logOf(0).hints
	if h == nil {
		return
	}
	if h.queued.Add(1) > mostHints || !n.shardRefs[0].Tell(task(func() { h.hear(from, frame) })) {
		h.queued.Add(-1)
	}
}

func (h *blockedHints) hear(from clienthints.NodeID, frame []byte) {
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
func (h *blockedHints) resume() {
	if len(h.log.yielding) > 0 {
		h.log.Advance()
	}
	h.wake()
}

// wake starts the ticks if there is work for them.
func (h *blockedHints) wake() {
	if h.ticking || h.board.Idle() {
		return
	}
	h.ticking = true
	h.log.after(clienthints.Period-h.log.on.Elapsed()%clienthints.Period, h.tick) // together with the sweeps
}

func (h *blockedHints) tick() {
	h.ticking = false
	h.board.Tick(h.log.on.Elapsed())
	h.resume()
}

// flushSoon announces the changes of the board after the present turn and the board's rest.
func (h *blockedHints) flushSoon() {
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
