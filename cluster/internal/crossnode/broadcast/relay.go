package broadcast

import "time"

// recentBytes and keptTime limit the last messages of each peer's writes that a Hub can relay. If the peer dies, a node
// that has no replica and lacks an earlier one disconnects its subscribers.
const recentBytes = 64 << 10

// Relay sends a message of a log that its own stream may not bring, for the peers without a replica. It is not
// repeated: a peer that lacks it learns of the gap from the next message of the shard.
func (h *Hub) Relay(m Message) {
	f := frameOf(relay, &m, m.Causes, m.Sent)
	f.stream, f.number = m.Stream, m.Number
	body := f.encode()
	for i := range h.receivers {
		h.ports.Send(h.receivers[i].ID, body)
	}
}

// recentFrames has the last frames of a peer whose messages have a place.
type recentFrames struct {
	all   []kept
	bytes int
}

// add keeps a frame that has just arrived, and forgets the oldest ones beyond recentBytes.
func (r *recentFrames) add(body []byte, now time.Duration) {
	r.all = append(r.all, kept{body, now})
	r.bytes += len(body) + keptOverhead
	for r.bytes > recentBytes {
		r.bytes -= len(r.all[0].frame) + keptOverhead
		r.all[0] = kept{}
		r.all = r.all[1:]
	}
}

// relayRecent relays the last messages of a peer that has fallen silent. It may have died after it had reached the
// replicas, which then publish nothing from their logs, but before it had reached the other nodes.
func (h *Hub) relayRecent(r *receiver, now time.Duration) {
	var tail Tail
	for _, k := range r.recent.all {
		f, _ := parse(k.frame) // Receive has checked it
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
