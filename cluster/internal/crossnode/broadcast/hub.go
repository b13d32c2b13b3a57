package broadcast

import (
	"encoding/binary"
	"slices"
	"time"
)

// NodeID names a member of the cluster.
type NodeID = [20]byte

// Message is a published message.
type Message struct {
	Channel, Text []byte
	Shard         bool // the channel is a shard channel

	// Place is set if the message is an effect of a log entry. After is then the place of the message before it in that
	// log, or in the log of the shard's parent. It is zero for the first one.
	Place, After Place

	// Stream is the one in which it travels, and Number is its number there. The copy from a log has the last number
	// before its entry instead, or neither: see SetPast.
	Stream, Number uint64
	Causes         []Cause

	// Sent is the earliest time at which its client can have continued, or else the time at which a log has brought it.
	// It is zero for a message of this node that has no causes.
	Sent   time.Duration
	logged bool // it comes from a log, and not from a stream
}

func (m *Message) placed() bool { return m.Place != Place{} }

// MaxBytes is the greatest length of a channel and its text together that the links between nodes carry.
const MaxBytes = 64 << 20

// Peer is another member, as this node sees it.
type Peer struct {
	ID    NodeID
	Link  uint64 // differs for each new connection to it; 0: there is none
	Heard bool   // it is connected and has sent a pulse lately, so publishers may wait for it
	Dead  bool   // it has no link, and the failure detector, which also asks the other members, has given it up
}

// Audience describes the receivers of a node's messages.
type Audience struct {
	Self   NodeID
	Peers  []Peer // the other members that know this protocol
	Older  bool   // some member does not know it
	Member bool   // this node is a member, so the others send their messages to it

	Removed bool // the cluster has removed this node, so no message passes between the two
}

// Equal reports whether two descriptions are the same.
func (a Audience) Equal(b Audience) bool {
	return a.Self == b.Self && a.Older == b.Older && a.Member == b.Member && a.Removed == b.Removed &&
		slices.Equal(a.Peers, b.Peers)
}

// Ports carry out the decisions of a Hub. They must call no methods of the Hub but Follow, and those that
// Subscribers names.
type Ports interface {
	// Send sends a frame, which never changes. Frames to one node may be lost, but usually keep their order.
	Send(to NodeID, frame []byte)
	// Deliver passes a message to the subscribers of this node, and returns their number.
	Deliver(m Message) int
	// Relayed takes a message of Hub.Relay.
	Relayed(m Message)
	// Passed and Coming are those of the Merger.
	Passed(p Place) bool
	Coming(p Place) bool
	// Missed reports that messages of another node will never be delivered. It precedes all later ones. last has
	// the last place in each shard among them.
	Missed(last []Place)
	// Follow calls Hub.Follow and then done, at the end of Merger.Await.
	Follow(causes []Cause, done func())
}

// Hub sends and receives the Pub/Sub messages of one process. A connection between two nodes may break and lose
// messages, while the subscribers stay connected and would never notice. So a Hub numbers its messages, repeats those
// that a peer lacks, and reports a gap that it cannot close. All times count from the start of the process.
type Hub struct {
	ports Ports
	sender
	sources []source // the most recently heard one comes last
}

// source is the stream of another process.
type source struct {
	stream uint64
	node   NodeID // the sender of its probes
	number uint64 // of the last message that was delivered or given up
	older  bool   // it began before this process, and nothing of it has been delivered or given up yet
	clock  remoteClock
}

// mostSources limits the streams that a Hub remembers. It forgets the one that has been silent for longest, whose
// process has probably ended.
const mostSources = 1024

// New returns a Hub without peers. stream is a random number.
func New(stream uint64, ports Ports) *Hub { return &Hub{ports: ports, sender: sender{stream: stream}} }

// Receive handles a frame of another Hub. It may keep the frame, and ignores one that it cannot read.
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

// Received returns the number of the last message of a stream that was delivered or given up. For the Hub's own stream,
// that is the last one which it has sent.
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

// Lives reports whether a stream may belong to a running peer, so that its missing messages can still come.
func (h *Hub) Lives(stream uint64) bool {
	known := slices.ContainsFunc(h.sources, func(s source) bool { return s.stream == stream })
	return slices.ContainsFunc(h.receivers, func(r receiver) bool {
		return !r.Dead && (r.stream == stream || r.stream == 0 || !known && !r.Heard)
	})
}

// Hears reports whether a stream is known to be that of a peer that does not count as dead.
func (h *Hub) Hears(stream uint64) bool {
	return slices.ContainsFunc(h.receivers, func(r receiver) bool { return !r.Dead && r.stream == stream })
}

// Ask lets the next ticks probe all peers until they have answered. It returns the argument for Drained.
func (h *Hub) Ask(now time.Duration) time.Duration {
	h.asked = now
	return now
}

// Drained reports whether this node has all messages that the living peers had sent at a call of Ask. A node that takes
// most members for dead cannot tell, because it may be cut off itself.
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
	last, gap := cutPlaces(f.text)
	switch {
	case s.older: // the process before this one may have delivered its messages to the same clients
		h.skip(s, f.number, last)
	case s.number >= f.count:
	case s.lacksOnly(gap, h.ports.Passed):
		s.number = f.count
	case s.lacksOnly(gap, func(p Place) bool { return h.ports.Passed(p) || h.ports.Coming(p) }):
		return // the stream continues with the first probe after the logs have closed the gap
	default:
		h.skip(s, f.number, last) // no subscriber remains for the messages that could be repeated
	}
	r := frame{kind: receipt, stream: f.stream, number: s.number, count: h.last, time: f.time}
	if s.number < f.number {
		r.flags = lacking
	}
	h.ports.Send(from, r.encode())
}

// lacksOnly reports whether all messages that a stream cannot repeat have places, of which the last in each shard is
// selected. gap is from Hub.gapOf.
func (s *source) lacksOnly(gap []byte, selects func(Place) bool) bool {
	if len(gap) < 8 || binary.LittleEndian.Uint64(gap) > s.number { // release 0.6.0 does not describe the gap
		return false
	}
	return !slices.ContainsFunc(parsePlaces(gap[8:]), func(p Place) bool { return !selects(p) })
}

// sourceOf returns the stream of a frame.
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
	if len(h.sources) == mostSources {
		h.sources = slices.Delete(h.sources, 0, 1)
	}
	s.clock.note(f.time, now)
	h.sources = append(h.sources, s)
	return &h.sources[len(h.sources)-1]
}

// lastStreamOf returns the stream of a node that was heard last, or 0.
func (h *Hub) lastStreamOf(id NodeID) uint64 {
	for _, s := range slices.Backward(h.sources) {
		if s.node == id {
			return s.stream
		}
	}
	return 0
}

// skip gives up the messages of a stream up to a number. last has their last places, encoded.
func (h *Hub) skip(s *source, number uint64, last []byte) {
	if s.older = false; number > s.number {
		s.number = number
		h.ports.Missed(parsePlaces(last))
	}
}
