package broadcast

import (
	"encoding/binary"
	"slices"
	"time"
)

// A client's messages travel in the stream of its node. But if that node forwards a script or a transaction, the leader
// sends its messages. So the client passes from one stream to another and back, and the second stream must follow the
// first one: each of its further messages names the last message of the first stream as a Cause.
//
//	node of the client                               leader
//	its Past, and the command  ------------------->  follows the Past, and runs the command
//	follows the leader         <-------------------  handover: "my last message is 7"
//	                           ------------------->  takeover
//	                           <-------------------  the reply
//
// A node follows a message when that has passed its own Merger, so that no two messages wait for each other. If a link
// stalls, it follows after Patience. Then its messages wait instead of its clients.

// Cause is a message of another stream that a message must not overtake.
type Cause struct {
	Stream, Number uint64

	// Noted is the time since which the message is a cause. It is negative if that was before this process began.
	Noted time.Duration
}

const (
	// causeTime is how long messages name a cause. Long before its end, a node has the message, or cannot get it any more.
	causeTime = logTime + 3*keptTime

	// mostCauses limits the streams that a node follows. Beyond it, it forgets the one that it has followed first.
	mostCauses = 1024

	// handoverTime is the longest wait for a takeover. The other node may itself wait for Patience.
	handoverTime = 3 * Patience

	causeBytes = 3 * 8
)

// appendCauses appends the stream, the number and the age of each cause that has not expired.
func appendCauses(b []byte, causes []Cause, now time.Duration) []byte {
	for _, c := range causes {
		if age := max(0, now-c.Noted); age < causeTime {
			for _, n := range [...]uint64{c.Stream, c.Number, uint64(age)} {
				b = binary.LittleEndian.AppendUint64(b, n)
			}
		}
	}
	return b
}

// parseCauses reverses appendCauses.
func parseCauses(b []byte, now time.Duration) (causes []Cause) {
	for ; len(b) >= causeBytes; b = b[causeBytes:] {
		causes = append(causes, parseCause(b, now))
	}
	return causes
}

func parseCause(b []byte, now time.Duration) Cause {
	le := binary.LittleEndian
	age := time.Duration(min(le.Uint64(b[16:]), uint64(causeTime)))
	return Cause{Stream: le.Uint64(b), Number: le.Uint64(b[8:]), Noted: now - age}
}

// Past has the messages that those of a forwarded command must follow.
type Past struct {
	Node   NodeID // that forwards the command
	Causes []Cause
}

// Append appends the form in which a Past travels with a command.
func (p Past) Append(b []byte, now time.Duration) []byte {
	return appendCauses(append(b, p.Node[:]...), p.Causes, now)
}

// ParsePast reverses Past.Append.
func ParsePast(b []byte, now time.Duration) (p Past) {
	p.Causes = parseCauses(b[copy(p.Node[:], b):], now)
	return p
}

// Follow makes the further messages of this node follow some others. It returns all causes of these further messages,
// in a list that never changes.
func (h *Hub) Follow(causes []Cause, now time.Duration) []Cause {
	all := slices.DeleteFunc(slices.Clone(h.causes), func(c Cause) bool { return now-c.Noted >= causeTime })
	for _, c := range causes {
		switch at := slices.IndexFunc(all, func(known Cause) bool { return known.Stream == c.Stream }); {
		case c.Stream == h.stream:
		case at < 0:
			all = append(all, c)
		case c.Number > all[at].Number:
			all[at] = c
		}
	}
	h.causes = all[max(0, len(all)-mostCauses):]
	return h.causes
}

// pendingHandover is a call of HandOver that waits.
type pendingHandover struct {
	to          NodeID
	number      uint64
	began, sent time.Duration
	done        func(ok bool)
}

// HandOver makes the further messages of another node follow all that this node has sent. It calls done when they will,
// or with false after handoverTime. It may do so at once.
func (h *Hub) HandOver(to NodeID, now time.Duration, done func(ok bool)) {
	if r := h.receiverOf(to); h.last == 0 || r != nil && r.follows == h.last {
		done(true)
		return
	}
	h.handovers = append(h.handovers, pendingHandover{to: to, number: h.last, began: now, done: done})
	h.sendHandover(&h.handovers[len(h.handovers)-1], now)
}

func (h *Hub) sendHandover(p *pendingHandover, now time.Duration) {
	p.sent = now
	h.ports.Send(p.to, frame{kind: handover, stream: h.stream, number: p.number, time: now}.encode())
}

// tickHandovers repeats the handovers that have no answer, or gives them up.
func (h *Hub) tickHandovers(now time.Duration) {
	h.endHandovers(false, func(p pendingHandover) bool { return now-p.began >= handoverTime })
	for i := range h.handovers {
		if p := &h.handovers[i]; now-p.sent >= TickPeriod {
			h.sendHandover(p, now)
		}
	}
}

func (h *Hub) receiveHandover(from NodeID, f frame, now time.Duration) {
	answer := frame{kind: takeover, stream: f.stream, number: f.number}.encode()
	h.ports.Follow([]Cause{{Stream: f.stream, Number: f.number, Noted: now}}, func() { h.ports.Send(from, answer) })
}

func (h *Hub) receiveTakeover(from NodeID, f frame) {
	if r := h.receiverOf(from); r != nil {
		r.follows = max(r.follows, f.number)
	}
	h.endHandovers(true, func(p pendingHandover) bool { return p.to == from && p.number <= f.number })
}

// endHandovers ends the selected handovers with a result.
func (h *Hub) endHandovers(ok bool, selects func(pendingHandover) bool) {
	var ended []func(bool)
	h.handovers = slices.DeleteFunc(h.handovers, func(p pendingHandover) bool {
		if selects(p) {
			ended = append(ended, p.done)
		}
		return selects(p)
	})
	for _, done := range ended {
		done(ok)
	}
}
