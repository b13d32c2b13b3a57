package node

import (
	"strings"
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/internal/crossnode/homeevents"
)

// In a sharded cluster each node publishes the keyspace events of the home: see package homeevents. The actor of the
// home's shard reports its progress through the pubsubQueue, so that the reports keep their order with the events.

// homeListeners drives the homeevents.Feed of a member, and implements its ports. The node actor owns it.
type homeListeners struct {
	homeevents.Cluster // nil: the node stands alone
	actor              *nodeActor
	feed               *homeevents.Feed

	wanted atomic.Bool // notify-keyspace-events selects some events

	// The difference of these numbers of events shows that the pubsubQueue has dropped some.
	queued atomic.Uint64
	taken  uint64

	origin homeevents.Position // of the replica's log
}

func (h *homeListeners) start(a *nodeActor) {
	h.Cluster, h.actor = a.node.ports.HomeEvents, a
	h.feed = homeevents.New(h)
}

// mayAsk reports whether the node may take events from other nodes. Until its own log has split, that publishes all.
func (h *homeListeners) mayAsk() bool {
	n := h.actor.node
	return h.wanted.Load() && n.layout.HasHome() && !n.Replicated() && h.actor.broadcaster.audience.Member
}

// inOrder lets the node actor call f after the events that have been queued. Any goroutine may call it.
func (h *homeListeners) inOrder(f func()) { h.actor.node.pubsubQueue.put(task(f)) }

// HearHomeEvents passes on a frame that another node has given to Ports.HomeEvents. The node keeps the frame. Any
// goroutine may call it.
func (n *Node) HearHomeEvents(from [20]byte, frame []byte) {
	h := &n.nodeActor.home
	n.pubsubQueue.offer(task(func() { h.feed.Receive(from, frame) }), len(frame))
}

// configure follows notify-keyspace-events. The caller holds the tokens of all shard actors.
func (h *homeListeners) configure(wanted bool) {
	if h.Cluster == nil || h.wanted.Swap(wanted) == wanted {
		return
	}
	n := h.actor.node
	routes := n.shared.Routes()
	if routes == nil { // the node is starting
		return
	}
	s := n.logOf(n.layout.Shard(0))
	if !wanted {
		s.HearsHome = false
		h.inOrder(h.reset)
		return
	}
	if s.Index() > 0 && (s.Leads() || !routes.Loading) { // otherwise the next entries may be a replay
		h.begin(s, s.Index(), true, (*homeevents.Feed).Continue)
	}
	h.inOrder(h.ask)
}

// begin lets a log note the events after an index, if it is that of the home and does not do so yet. report is
// Feed.Begin or Feed.Continue. The log's actor calls begin and the next four methods.
func (h *homeListeners) begin(s *logState, index uint64, blank bool,
	report func(*homeevents.Feed, homeevents.Position, bool)) {
	layout := h.actor.node.layout
	if s.HearsHome || s.Publishes || !h.wanted.Load() || !layout.HasHome() || layout.FirstSlot(s.Number) != 0 {
		return
	}
	s.HearsHome = true
	origin, queued := h.Origin(s.term), h.queued.Load()
	h.inOrder(func() {
		h.origin, h.taken = origin, queued
		report(h.feed, h.at(index), blank)
		h.ask()
	})
	h.noteLead(s, index)
}

// noteLead reports that the entries after an index are new, if this node leads the home.
func (h *homeListeners) noteLead(s *logState, index uint64) {
	if s.HearsHome && s.Leads() {
		h.inOrder(func() { h.feed.Lead(h.at(index)) })
	}
}

// noteApplied reports the end of a span, whose events have been queued.
func (h *homeListeners) noteApplied(s *logState) {
	if !s.HearsHome {
		return
	}
	index, queued := s.Index(), h.queued.Load()
	h.inOrder(func() {
		if !h.feed.Applying() { // the node has left the cluster of this log
			return
		}
		if h.taken != queued { // other nodes must not take this history for complete
			h.taken = queued
			h.Missed(0)
			h.feed.Continue(h.at(index), false)
		}
		h.feed.Applied(h.at(index))
	})
}

// noteSplit lets the child with the home continue the events of its parent.
func (h *homeListeners) noteSplit(parent, child *logState) {
	child.term, child.HearsHome = parent.term, parent.HearsHome
	if parent.Publishes && parent.Index() > 0 {
		h.begin(child, parent.Index(), false, (*homeevents.Feed).Continue)
	}
}

// noteReplaced reports that a replica is removed, or skips entries.
func (h *homeListeners) noteReplaced(s *logState) {
	if s.HearsHome {
		s.HearsHome = false
		h.inOrder(func() {
			h.feed.End()
			h.ask()
		})
	}
}

// isLogged reports whether all replicas of the home note an event. Any goroutine may call it.
func (h *homeListeners) isLogged(e *cache.Event) bool {
	layout := h.actor.node.layout
	if e.Message != cache.NoMessage || e.Logged.Index == 0 || e.Name == "keymiss" { // a log has no reads
		return false
	}
	return layout.HasHome() && !layout.Spreads([]byte(e.Key))
}

// noteQueued counts an event that is passed to the pubsubQueue.
func (h *homeListeners) noteQueued(e *cache.Event) {
	if h.isLogged(e) {
		h.queued.Add(1)
	}
}

// take passes an event to the Feed, and reports whether it belongs there.
func (h *homeListeners) take(e *cache.Event) bool {
	if !h.feed.Applying() || !h.isLogged(e) {
		return false
	}
	h.taken++
	h.feed.Add(homeevents.Event{At: h.at(e.Logged.Index), DB: e.DB, Name: e.Name, Key: e.Key, Fields: e.Fields})
	return true
}

func (h *homeListeners) at(index uint64) homeevents.Position {
	return h.origin + homeevents.Position(index)
}

func (h *homeListeners) reset() { h.feed = homeevents.New(h) }

func (h *homeListeners) ask() {
	if h.mayAsk() {
		h.feed.Ask()
	}
}

func (h *homeListeners) tick() {
	h.actor.node.memory.sampled.events.Store(int64(h.feed.Bytes()))
	if h.mayAsk() {
		h.feed.Tick()
	}
}

// Peers implements homeevents.Ports.
func (h *homeListeners) Peers() (ids []homeevents.NodeID) {
	for _, p := range h.actor.broadcaster.audience.Peers {
		if p.Heard && h.Knows(p.ID) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// Publish implements homeevents.Ports.
func (h *homeListeners) Publish(e homeevents.Event) {
	h.actor.publishEvent(&cache.Event{DB: e.DB, Name: e.Name, Key: e.Key, Fields: e.Fields})
}

// Elapsed implements homeevents.Ports.
func (h *homeListeners) Elapsed() time.Duration { return h.actor.node.sys.Elapsed() }

// moment is a reading of the monotonic clock and of the wall clock.
type moment struct {
	elapsed time.Duration
	millis  int64
}

func (n *Node) moment() moment { return moment{n.sys.Elapsed(), n.sys.NowMillis()} }

// since returns the longest time that may have passed after an earlier moment. The monotonic clock stops in a suspend,
// and the wall clock may be set back.
func (m moment) since(earlier moment) time.Duration {
	return max(m.elapsed-earlier.elapsed, time.Duration(m.millis-earlier.millis)*time.Millisecond)
}

// Missed implements homeevents.Ports.
func (h *homeListeners) Missed(quiet time.Duration) {
	now := h.actor.node.moment()
	for kind := range channelKinds {
		for _, ch := range h.actor.channels.of[kind].list {
			if !carriesEvents(kind, ch.name) || namesSpreadKeys(h.actor.node.layout, kind, ch.name) {
				continue
			}
			for _, s := range ch.subscribers {
				if now.since(s.began) >= quiet {
					s.disconnect("this node cannot get some keyspace events of the home")
				}
			}
		}
	}
}

// namesSpreadKeys reports whether a subscription to events names a spread key, or a prefix of spread-keys.
func namesSpreadKeys(layout *cache.Layout, kind channelKind, name string) bool {
	family, _, _ := strings.Cut(name, "@")
	_, key, _ := strings.Cut(name, "__:")
	switch family {
	case "__keyspace", "__subkeyspace":
	case "__subkeyspaceitem":
		key, _, _ = strings.Cut(key, "\n")
	case "__subkeyspaceevent":
		_, key, _ = strings.Cut(key, "|")
	default:
		return false
	}
	if wildcard := strings.IndexAny(key, `*?[\`); kind == patterns && wildcard >= 0 {
		key = strings.TrimPrefix(key[:wildcard], "{") // the wildcard may be inside a hash tag
	}
	return layout.Spreads([]byte(key))
}
