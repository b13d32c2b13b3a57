package node

import (
	"math"
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/crossnode/clienthints"
)

// Redis serves the client that has been blocked longest. In a replicated cluster, each node pops for its own blocked
// clients. The pusher's node would always get there first, so workers on other nodes could starve. To prevent that,
// nodes tell each other about their blocked clients (see blockedHints), and a client yields to older clients on other
// nodes while a key has too few elements for all of them. A yielding client stays in its queues, and is reconsidered by
// each Offer, the pass that hands available elements to blocked clients.

// clusterPosition is a waiter's position among the waiters of all nodes.
type clusterPosition struct {
	hints  *blockedHints // nil if the waiter is not advertised to other nodes
	ticket clienthints.Ticket

	yields   bool               // the last Offer had an element for this client, but left it to others
	yieldsTo clienthints.Ticket // the oldest of those clients
	since    time.Duration      // when this client started yielding to yieldsTo
	overdue  bool               // its timeout has expired; see waiter.timeOut
}

// fair reports whether cluster-wide fairness applies, because other nodes may have waiters for the same keys.
func (s *poppers) fair() bool { return s.hints != nil && s.of.Submits }

// queueOf returns the queue in which a blocking call competes for its key at index key.
func queueOf(c *cache.Call, key int) clienthints.Queue {
	return clienthints.QueueOf(c.DB, uint8(c.Cmd.Awaits()), c.Keys[key].Bytes, c.ConsumerGroup())
}

// advertise tells the other nodes that a client is waiting, unless it does not compete with their clients for elements.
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

// stopAdvertising undoes advertise.
func (w *waiter) stopAdvertising() {
	if w.hints == nil {
		return
	}
	for key := range w.Keys {
		w.hints.board.Leave(queueOf(&w.call, key), w.ticket)
	}
	w.hints.flushSoon()
}

// remoteAhead returns the number of older clients on other nodes that are waiting for a key, and the oldest one's
// ticket.
func (w *waiter) remoteAhead(key int) (clients int, oldest clienthints.Ticket) {
	if w.hints == nil {
		return 0, 0
	}
	return w.hints.board.Ahead(queueOf(&w.call, key), w.ticket)
}

// mustQueue reports whether a new blocking pop must queue even though an element is available, because clients on other
// nodes are waiting for the key. It need not queue if there are plenty of elements.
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

// yield reports whether w must leave a key's elements to older clients on other nodes. The argument before is the
// number of older clients on this node. After yielding to the same client for clienthints.YieldTimeout, w gives up on
// that client's node (see clienthints.Board.Distrust).
func (s *poppers) yield(w *waiter, key, before int) bool {
	ahead, oldest := w.remoteAhead(key)
	if ahead == 0 || w.Reader == nil && (s.on.space.Elements(w.DB, &w.Keys[key])-ahead)/(before+1) >= w.call.Pops() {
		return false
	}
	if w.yields { // already yielding on another key; keep the timer for that key running
		return true
	}
	now := s.on.Elapsed()
	if w.yieldsTo != oldest {
		w.yieldsTo, w.since = oldest, now
	}
	if now-w.since >= clienthints.YieldTimeout {
		s.hints.board.Distrust(queueOf(&w.call, key), oldest, now)
		return s.yield(w, key, before)
	}
	w.yields, s.yielding = true, append(s.yielding, w)
	return true
}

// beginYields makes the next Offer reconsider the clients that yielded in the previous one. It returns them for
// endYields.
func (s *poppers) beginYields() (yielded []*waiter) {
	yielded, s.yielding = s.yielding, nil
	for _, w := range yielded {
		w.yields = false
		s.review(w) // even if w has stopped waiting, so that the clients behind it are considered
	}
	return yielded
}

// endYields runs after an Offer, with the result of beginYields. It times out the overdue clients that are no longer
// yielding.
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

// timeOut ends a wait whose timeout has expired, or defers that until the client stops yielding. Even a busy queue
// cannot delay it for long, because it only yields to older clients.
func (w *waiter) timeOut() {
	w.overdue = true
	if !w.yields {
		w.giveUp()
	}
}

// blockedHints exchanges information about blocked clients with the other nodes of a replicated cluster (see
// clienthints.Board). Hints bypass the log, so losing one may cause unfairness, but never loses an element. The node's
// only shard actor owns the blockedHints.
type blockedHints struct {
	log     *logState
	queued  atomic.Int32 // number of frames in the actor's mailbox
	ticking bool         // a tick is scheduled

	board   *clienthints.Board
	flushed time.Duration // when the board was last flushed
	due     time.Duration // when the scheduled flush is due, or 0 if there is none
}

const mostHints = 64 // maximum number of frames in the shard actor's mailbox; further ones are dropped

func newBlockedHints(log *logState, links clienthints.Links) *blockedHints {
	return &blockedHints{log: log, board: clienthints.NewBoard(links, log.on.Random())}
}

// ReceiveHint delivers a frame that another node sent through Ports.Hints. It is safe for concurrent use.
func (n *Node) ReceiveHint(from [20]byte, frame []byte) {
	if clienthints.IsForReads(frame) {
		n.shards[0].reads.relay.ref.Tell(heardReads{from, frame})
		return
	}
	if shard, ok := clienthints.RecallShard(frame); ok {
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
	h.board.HandleFrame(from, frame, h.log.on.Elapsed())
	if h.due != 0 {
		h.flushSoon()
	}
	h.resume()
}

// resume makes the yielding clients check the board again.
func (h *blockedHints) resume() {
	if len(h.log.yielding) > 0 {
		h.log.Advance()
	}
	h.wake()
}

// wake schedules a tick if the board has work to do.
func (h *blockedHints) wake() {
	if h.ticking || h.board.Idle() {
		return
	}
	h.ticking = true
	// Tick at a multiple of Period, to coincide with the key expiration cycle.
	h.log.after(clienthints.Period-h.log.on.Elapsed()%clienthints.Period, h.tick)
}

func (h *blockedHints) tick() {
	h.ticking = false
	h.board.Tick(h.log.on.Elapsed())
	h.resume()
}

// flushSoon schedules a flush, which announces the board's changes to the other nodes. The flush runs after the actor's
// current message, and at least Board.FlushInterval after the previous flush.
func (h *blockedHints) flushSoon() {
	due := h.flushed + h.board.FlushInterval()
	if h.due != 0 && h.due <= due {
		return
	}
	h.due = due
	h.log.after(max(0, due-h.log.on.Elapsed()), func() {
		if h.due != due { // superseded by an earlier flush
			return
		}
		h.due, h.flushed = 0, h.log.on.Elapsed()
		h.board.Flush()
		h.wake()
	})
}
