package peer

import (
	"encoding/binary"

	"duva/raft"
)

// A frame of the kind Bundle has the Raft messages of all groups that one turn sends to a node on the connection Data.
// So they share a checksum, a lock and a place in the queue. Each message follows its length.
const lengthBytes = 4

// bundleBytes limits the entries in a bundle, roughly. A full bundle is queued at once, and a longer message gets a
// frame of its own.
const bundleBytes = 48 << 10

// bundle has the messages for a node that are not queued yet.
type bundle struct {
	to        raft.NodeID
	body      []byte
	congested bool // the connection, when the Sender has last used it
}

// bundleFor returns the bundle for a node, or nil if the nodes do not understand bundles.
func (s *Sender) bundleFor(to raft.NodeID) *bundle {
	for i := range s.bundles[:s.open] {
		if s.bundles[i].to == to {
			return &s.bundles[i]
		}
	}
	if s.Bundles == nil || !s.Bundles() {
		return nil
	}
	if s.open == len(s.bundles) {
		s.bundles = append(s.bundles, bundle{})
	}
	b := &s.bundles[s.open]
	b.to, b.congested = to, Congested(s.Links, to)
	s.open++
	return b
}

// join adds a message to a bundle, and reports whether it has. If not, the earlier messages have been queued.
func (s *Sender) join(b *bundle, m *raft.Message) bool {
	size := len(m.Data)
	for i := range m.Entries {
		size += len(m.Entries[i].Data) + entryHeadBytes
	}
	if len(b.body)+size > bundleBytes {
		s.queueBundle(b)
		b.congested = size > keptBytes || Congested(s.Links, b.to)
	}
	if size > bundleBytes {
		return false
	}
	at := len(b.body)
	b.body = AppendMessage(binary.LittleEndian.AppendUint32(b.body, 0), m)
	binary.LittleEndian.PutUint32(b.body[at:], uint32(len(b.body)-at-lengthBytes))
	return true
}

// entryHeadBytes is the most that an entry adds to its data in a message.
const entryHeadBytes = 20

// queueBundle passes the messages of a bundle to the Links, and empties it.
func (s *Sender) queueBundle(b *bundle) {
	if len(b.body) > 0 {
		b.body = s.queue(b.to, Bundle, b.body, nil)
	}
}

// Messages reads the encoded Raft messages among some frames.
type Messages struct {
	Frames []Frame // that have not been read

	rest []byte // of a bundle
}

// Next returns the next message for ParseMessage. The rest of a malformed bundle counts as one empty message.
func (r *Messages) Next() (message []byte, ok bool) {
	for len(r.rest) == 0 {
		if len(r.Frames) == 0 {
			return nil, false
		}
		f := &r.Frames[0]
		r.Frames = r.Frames[1:]
		switch f.Kind {
		case Raft, RaftData:
			return f.Body, true
		case Bundle:
			r.rest = f.Body
		}
	}
	rest := r.rest
	r.rest = nil
	if len(rest) < lengthBytes || len(rest) > keptBytes {
		return nil, true
	}
	end := lengthBytes + uint64(binary.LittleEndian.Uint32(rest))
	if end > uint64(len(rest)) {
		return nil, true
	}
	r.rest = rest[end:]
	return rest[lengthBytes:end], true
}
