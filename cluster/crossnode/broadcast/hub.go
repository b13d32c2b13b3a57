package broadcast

import (
	"encoding/binary"
	"slices"
	"time"
)

// NodeID identifies a cluster member.
type NodeID = [20]byte

// Message is a published message.
type Message struct {
	Channel, Text []byte
	Shard         bool // the channel is a shard channel

	// Place is set only if a log entry published the message. After is then the place of the previous message in that
	// log or in the parent shard's log, or zero if this is the first message.
	Place, After Place

	// Stream and Number identify the message within its sender's stream. In a log copy (the copy that a replica
	// produces by applying the entry), Number is instead the last number sent before the entry, and both may be unset;
	// see SetPast.
	Stream, Number uint64
	Causes         []Cause

	// Sent is the earliest time at which the publishing client could have run its next command or, for a log copy, the
	// time at which the log delivered it. It is zero for a local message that has no causes.
	Sent   time.Duration
	logged bool // this is a log copy
}

func (m *Message) placed() bool { return m.Place != Place{} }

// MaxBytes is the maximum combined length of a channel name and a message that can be sent between nodes.
const MaxBytes = 64 << 20

// Peer is another member, as this node sees it.
type Peer struct {
	ID    NodeID
	Link  uint64 // identifies the current connection to the peer; 0 if there is none
	Heard bool   // the peer is connected and sent a heartbeat recently, so publishers may wait for it
	Dead  bool   // there is no link, and the failure detector, which also asks other members, considers it dead
}

// Audience describes the receivers of a node's messages.
type Audience struct {
	Self   NodeID
	Peers  []Peer // the other members that support this protocol
	Member bool   // this node is a member, so the others send their messages to it

	Removed bool // this node was removed from the cluster
	Epochs  bool // the cluster has reached level.Epochs, so probes may include heads
}

// Equal reports whether a and b are the same.
func (a Audience) Equal(b Audience) bool {
	return a.Self == b.Self && a.Member == b.Member && a.Removed == b.Removed && a.Epochs == b.Epochs &&
		slices.Equal(a.Peers, b.Peers)
}

// Ports carries out a Hub's decisions. Its methods must not call back into the Hub, except to call Hub.Follow,
// Hub.Relay, or the Hub methods that Subscribers refers to.
type Ports interface {
	// Send sends an immutable frame. Frames to one node may be lost, but usually arrive in order.
	Send(to NodeID, frame []byte)
	// Deliver passes a message to this node's subscribers, and returns how many there are.
	Deliver(m Message) int
	// Relayed receives a message sent with Hub.Relay.
	Relayed(m Message)
	// Passed and Coming call the Merger methods of the same names.
	Passed(p Place) bool
	Coming(p Place) bool
	// Heads returns the heads to send with a probe, and HeardHead receives each of a peer's. See Merger.Heads.
	Heads() []Head
	HeardHead(h Head)
	// Missed reports that some messages from another node will never be delivered. It is called before any later
	// message is delivered. The argument holds, for each shard, the place of the last message that the node has sent.
	Missed(last []Place)
	// Follow waits for causes with Merger.Await, and then calls Hub.Follow and done.
	Follow(causes []Cause, done func())
}

// Hub sends and receives the Pub/Sub messages of one process. A connection between two nodes can break and lose
// messages while subscribers stay connected and never notice. A Hub therefore numbers its messages, resends those that
// a peer is missing, and reports any gap that it cannot fill. All times are relative to the start of the process.
type Hub struct {
	ports Ports
	sender
	sources []source // ordered from least to most recently heard
}

// source is the receiver's state for another process's stream.
type source struct {
	stream uint64
	node   NodeID // the node that sends the stream's probes
	number uint64 // the last message that was delivered or skipped
	older  bool   // the stream predates this process, and nothing has been delivered or skipped yet
	clock  remoteClock
}

// maxSources limits the streams that a Hub remembers. At the limit, it forgets the stream that has been silent the
// longest, whose process has probably exited.
const maxSources = 1024

// New returns a Hub without peers. stream is a random number.
func New(stream uint64, ports Ports) *Hub { return &Hub{ports: ports, stream: stream} }

// Receive handles a frame from another Hub. It may retain body, and it ignores malformed frames.
func (h *Hub) Receive(from NodeID, body []byte, now time.Duration) {
	f, ok := parse(body)
	switch {
	case !ok:
	case f.kind == message:
		h.receiveMessage(from, f, body, now)
	case f.kind == relay:
		h.ports.Relayed(f.message(now))
	case f.kind == probe:
		h.receiveProbe(from, f, now)
	case f.kind == receipt && f.stream == h.stream:
		h.receiveReceipt(from, f, now)
	case f.kind == handover:
		h.receiveHandover(from, f, now)
	case f.kind == takeover && f.stream == h.stream:
		h.receiveTakeover(from, f)
	}
}

// Received returns the number of the last message in a stream that was delivered or skipped. For the Hub's own stream,
// it returns the number of the last message sent.
func (h *Hub) Received(stream uint64) uint64 {
	if stream == h.stream {
		return h.last
	}
	for _, s := range slices.Backward(h.sources) {
		if s.stream == stream {
			return s.number
		}
	}
	return 0
}

// Lives reports whether a stream may belong to a running peer, so that its missing messages can still arrive.
func (h *Hub) Lives(stream uint64) bool {
	known := slices.ContainsFunc(h.sources, func(s source) bool { return s.stream == stream })
	return slices.ContainsFunc(h.receivers, func(r receiver) bool {
		return !r.Dead && (r.stream == stream || r.stream == 0 || !known && !r.Heard)
	})
}

// Hears reports whether a stream is known to belong to a peer that is not considered dead.
func (h *Hub) Hears(stream uint64) bool {
	return slices.ContainsFunc(h.receivers, func(r receiver) bool { return !r.Dead && r.stream == stream })
}

// Ask makes subsequent ticks probe every peer until it answers. It returns the argument for Drained.
func (h *Hub) Ask(now time.Duration) time.Duration {
	h.asked = now
	return now
}

// Drained reports whether this node has all messages that live peers had sent when Ask was called. It returns false if
// more than half of the peers appear dead, because this node may be the one that is partitioned.
func (h *Hub) Drained(asked time.Duration) bool {
	dead := 0
	for _, r := range h.receivers {
		if r.Dead {
			dead++
		} else if r.answered < asked || h.Received(r.stream) < r.last {
			return false
		}
	}
	return 2*dead <= len(h.receivers)
}

func (h *Hub) receiveMessage(from NodeID, f frame, body []byte, now time.Duration) {
	s := h.sourceOf(f, now)
	if f.number != s.number+1 {
		return
	}
	s.number, s.older = f.number, false
	m := f.message(now)
	m.Sent = s.clock.local(f.time)
	if r := h.receiverOf(from); r != nil {
		m.Sent = max(1, m.Sent-r.trip.clockError(now))
		if m.placed() && r.Heard {
			r.recent.add(body, now)
		}
	}
	if f.flags&holding != 0 {
		m.Sent += holdTime
	}
	n := h.ports.Deliver(m)
	if f.flags&counted != 0 {
		r := frame{kind: receipt, flags: counted, stream: f.stream, number: s.number, count: uint64(n), time: f.time}
		h.ports.Send(from, r.encode())
	}
}

func (h *Hub) receiveProbe(from NodeID, f frame, now time.Duration) {
	s := h.sourceOf(f, now)
	s.node = from
	if r := h.receiverOf(from); r != nil {
		r.stream = f.stream
	}
	if f.flags&leading != 0 {
		var heads []Head
		heads, f.text = cutHeads(f.text)
		for _, head := range heads {
			h.ports.HeardHead(head)
		}
	}
	last, gap := cutPlaces(f.text)
	switch {
	case s.older: // this node's previous process may have delivered these messages to the same clients
		h.skip(s, f.number, last)
	case s.number >= f.count:
	case s.lacksOnly(gap, h.ports.Passed):
		s.number = f.count
	case s.lacksOnly(gap, func(p Place) bool { return h.ports.Passed(p) || h.ports.Coming(p) }):
		return // the stream resumes with the first probe after the logs have filled the gap
	default:
		h.skip(s, f.number, last) // this disconnects all subscribers, so skip the resendable messages too
	}
	r := frame{kind: receipt, stream: f.stream, number: s.number, count: h.last, time: f.time}
	if s.number < f.number {
		r.flags = lacking
	}
	h.ports.Send(from, r.encode())
}

// lacksOnly reports whether every missing message that the sender cannot resend came from a write (has a Place), and
// the last such place in each shard satisfies the given predicate. gap comes from Hub.gapOf.
func (s *source) lacksOnly(gap []byte, selects func(Place) bool) bool {
	if len(gap) < 8 || binary.LittleEndian.Uint64(gap) > s.number { // release 0.6.0 does not describe the gap
		return false
	}
	return !slices.ContainsFunc(parsePlaces(gap[8:]), func(p Place) bool { return !selects(p) })
}

// sourceOf returns the state of a frame's stream, creating it if necessary, and marks it as most recently heard.
func (h *Hub) sourceOf(f frame, now time.Duration) *source {
	i := len(h.sources) - 1
	for i >= 0 && h.sources[i].stream != f.stream {
		i--
	}
	s := source{stream: f.stream, older: f.time > now}
	if i >= 0 {
		s = h.sources[i]
		h.sources = slices.Delete(h.sources, i, i+1)
	}
	if len(h.sources) == maxSources {
		h.sources = slices.Delete(h.sources, 0, 1)
	}
	s.clock.note(f.time, now)
	h.sources = append(h.sources, s)
	return &h.sources[len(h.sources)-1]
}

// lastStreamOf returns a node's most recently heard stream, or 0.
func (h *Hub) lastStreamOf(id NodeID) uint64 {
	for _, s := range slices.Backward(h.sources) {
		if s.node == id {
			return s.stream
		}
	}
	return 0
}

// skip gives up on a stream's messages up to the given number. The final argument encodes the stream's last place in
// each shard.
func (h *Hub) skip(s *source, number uint64, last []byte) {
	if s.older = false; number > s.number {
		s.number = number
		h.ports.Missed(parsePlaces(last))
	}
}
