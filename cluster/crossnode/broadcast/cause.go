package broadcast

import (
	"encoding/binary"
	"slices"
	"time"
)

// A client's messages travel in its node's stream. But when the node forwards a script or a transaction, the leader
// sends the resulting messages, so the client moves to another stream and back. To keep the client's messages in order,
// the second stream must "follow" the first: each of its later messages lists the first stream's last message as a
// Cause.
//
//	client's node                                    leader
//	its Past, and the command  ------------------->  follows the Past, and runs the command
//	follows the leader         <-------------------  handover: "my last message is 7"
//	                           ------------------->  takeover
//	                           <-------------------  the reply
//
// A node follows a message only after the message has passed the node's own Merger, so that two messages never wait for
// each other. If a link stalls, the node follows anyway after WaitTimeout. The client can then continue, but the
// node's later messages still wait for the cause before they are delivered.

// Cause is a causal dependency: a message in another stream that must be delivered first.
type Cause struct {
	Stream, Number uint64

	// Noted is when the message became a cause. It is negative if that was before this process started.
	Noted time.Duration
}

const (
	// causeTime is how long a cause stays attached to messages. Well before it expires, every node either has the
	// message or can no longer get it.
	causeTime = logTime + 3*keptTime

	// maxCauses limits the streams that a node follows. Beyond it, the node forgets the stream that it followed first.
	maxCauses = 1024

	// handoverTime is the timeout for a takeover. The other node may itself wait for up to WaitTimeout.
	handoverTime = 3 * WaitTimeout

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

// parseCauses is the inverse of appendCauses.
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

// Past is the causal past of a forwarded command: the messages that must precede any that the command publishes.
type Past struct {
	Node   NodeID // the node that forwards the command
	Causes []Cause
}

// Append appends the encoding of p that is sent along with the command.
func (p Past) Append(b []byte, now time.Duration) []byte {
	return appendCauses(append(b, p.Node[:]...), p.Causes, now)
}

// ParsePast is the inverse of Past.Append.
func ParsePast(b []byte, now time.Duration) (p Past) {
	p.Causes = parseCauses(b[copy(p.Node[:], b):], now)
	return p
}

// Follow attaches causes to this node's future messages, until they expire (see causeTime). It returns the complete
// list of causes that the node now follows, which is immutable.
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
	h.causes = all[max(0, len(all)-maxCauses):]
	return h.causes
}

// pendingHandover is a HandOver call that is waiting for its takeover.
type pendingHandover struct {
	to          NodeID
	number      uint64
	began, sent time.Duration
	done        func(ok bool)
}

// HandOver makes another node's future messages follow everything that this node has sent. It calls done with true once
// that node has confirmed, or with false after handoverTime. done may be called synchronously.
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

// tickHandovers retries unanswered handovers, and fails those that have timed out.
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

// endHandovers completes the selected handovers with the result ok.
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
