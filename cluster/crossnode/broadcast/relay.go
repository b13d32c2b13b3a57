package broadcast

import "time"

// recentBytes and keptTime limit the recent write messages that a Hub keeps from each peer for relaying. If the peer
// dies, a node that has no replica and is missing an older message disconnects its subscribers.
const recentBytes = 64 << 10

// Relay sends a write's message, as found in the log, to the peers, because the copy in its sender's stream may never
// reach those without a replica. It is never resent: a peer that misses it detects the gap from the shard's next
// message.
func (h *Hub) Relay(m Message) {
	f := frameOf(relay, &m, m.Causes, m.Sent)
	f.stream, f.number = m.Stream, m.Number
	body := f.encode()
	for i := range h.receivers {
		h.ports.Send(h.receivers[i].ID, body)
	}
}

// recentFrames holds the most recent messages published by a peer's writes.
type recentFrames struct {
	all   []kept
	bytes int
}

// add stores a frame that has just arrived, and drops the oldest frames to stay within recentBytes.
func (r *recentFrames) add(body []byte, now time.Duration) {
	r.all = append(r.all, kept{body, now})
	r.bytes += len(body) + keptOverhead
	for r.bytes > recentBytes {
		r.bytes -= len(r.all[0].frame) + keptOverhead
		r.all[0] = kept{}
		r.all = r.all[1:]
	}
}

// relayRecent relays the last messages of a peer that has gone silent. The peer may have died after reaching the
// replicas, which then publish nothing from their logs, but before reaching the other nodes.
func (h *Hub) relayRecent(r *receiver, now time.Duration) {
	var tail Tail
	for _, k := range r.recent.all {
		f, _ := parse(k.frame) // Receive has already validated it
		m := f.message(now)
		if tail.Last != m.Number-1 {
			tail = Tail{Last: m.Number - 1, other: m.Number - 1}
		}
		m.Sent = now
		m.SetPast(tail.AppendPast(nil, m.Stream, m.Place.Shard, m.Causes, now), now)
		if tail.Add(&m); now-k.sent <= keptTime {
			h.Relay(m)
		}
	}
	r.recent = recentFrames{}
}
