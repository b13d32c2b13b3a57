package pubsubqueue

import (
	"iter"
	"slices"
	"sync/atomic"
)

const (
	messageBytes   = 32 // size of a Message, excluding its payload
	referenceBytes = 10 // size of a reference to a Message, including spare slice capacity

	// pieceBytes is the maximum size of a buffer into which small messages are packed.
	pieceBytes = 64 << 10

	// keptPieces is the number of unshared pieces (Queue.own) up to which Keep avoids copying. Later messages are
	// copied, because they take less memory when packed together.
	keptPieces = 16
)

// Message is a message for many clients. It may be shared by queues that belong to different goroutines.
type Message struct {
	Bytes  []byte // immutable
	queues atomic.Int32
}

func (m *Message) memory() int { return messageBytes + cap(m.Bytes) }

// Queue holds one client's pending messages in a list of buffers, or pieces. A message never spans pieces. We add a
// piece instead of growing a full one, because a queue may hold 64 MB, and the publisher would have to wait for the
// copy. The caller is responsible for limiting Len.
type Queue struct {
	order []*Message // one per piece; nil stands for the next element of own
	own   [][]byte
	taken int // how much of the first piece Take has already returned
	bytes int
}

// Len returns the number of bytes that are still to be sent to the client.
func (q *Queue) Len() int { return q.bytes }

// Share appends a message that other queues may also hold.
func (q *Queue) Share(m *Message) (memory int) {
	q.order = append(q.order, m)
	q.bytes += len(m.Bytes)
	if m.queues.Add(1) == 1 {
		return referenceBytes + m.memory()
	}
	return referenceBytes
}

// Keep appends b, without copying it if the queue is short. The caller must not modify b afterwards.
func (q *Queue) Keep(b []byte) (memory int) {
	if len(q.own) >= keptPieces || len(b) == 0 {
		return q.Copy(b)
	}
	q.order, q.own = append(q.order, nil), append(q.own, slices.Clip(b))
	q.bytes += len(b)
	return len(b)
}

// Copy appends a copy of b.
func (q *Queue) Copy(b []byte) (memory int) {
	if len(b) == 0 {
		return 0
	}
	var last []byte
	if len(q.order) > 0 && q.order[len(q.order)-1] == nil {
		last = q.own[len(q.own)-1]
	}
	if cap(last)-len(last) < len(b) {
		last = make([]byte, 0, max(len(b), min(2*cap(last), pieceBytes)))
		q.order, q.own = append(q.order, nil), append(q.own, nil)
	}
	q.own[len(q.own)-1] = append(last, b...)
	q.bytes += len(b)
	return len(b)
}

// Pieces iterates over the queued bytes in order. The caller must not modify them.
func (q *Queue) Pieces() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		own, skip := q.own, q.taken
		for _, m := range q.order {
			var piece []byte
			if m == nil {
				piece, own = own[0], own[1:]
			} else {
				piece = m.Bytes
			}
			if !yield(piece[skip:]) {
				return
			}
			skip = 0
		}
	}
}

// Take moves up to n bytes from the queue to dst. It may stop in the middle of a message.
func (q *Queue) Take(dst []byte, n int) (_ []byte, freed int) {
	for n > 0 && q.bytes > 0 {
		piece := q.first()
		part := piece[q.taken:min(len(piece), q.taken+n)]
		dst = append(dst, part...)
		n -= len(part)
		q.bytes -= len(part)
		q.taken += len(part)
		if q.taken == len(piece) {
			freed += q.removeFirst()
		}
	}
	if q.bytes == 0 {
		*q = Queue{} // the empty tails of the slices would pin their whole backing arrays
	}
	return dst, freed
}

func (q *Queue) first() []byte {
	if m := q.order[0]; m != nil {
		return m.Bytes
	}
	return q.own[0]
}

func (q *Queue) removeFirst() (freed int) {
	m := q.order[0]
	q.order[0] = nil
	q.order, q.taken = q.order[1:], 0
	if m == nil {
		freed = len(q.own[0])
		q.own[0] = nil
		q.own = q.own[1:]
		return freed
	}
	if m.queues.Add(-1) == 0 {
		return referenceBytes + m.memory()
	}
	return referenceBytes
}

// Clear empties the queue. It keeps small slices for reuse.
func (q *Queue) Clear() (freed int) {
	empty := Queue{order: q.order[:0], own: q.own[:0]}
	for len(q.order) > 0 {
		freed += q.removeFirst()
	}
	if cap(empty.order) > 8*keptPieces {
		empty.order = nil
	}
	if cap(empty.own) > 2*keptPieces {
		empty.own = nil
	}
	*q = empty
	return freed
}

// Audit recomputes the queue's memory. To count each shared message only once across queues, it skips those in the set
// seen, and adds the others to that set.
func (q *Queue) Audit(seen map[*Message]bool) (memory int) {
	for _, piece := range q.own {
		memory += len(piece)
	}
	for _, m := range q.order {
		if m == nil {
			continue
		}
		memory += referenceBytes
		if !seen[m] {
			seen[m] = true
			memory += m.memory()
		}
	}
	return memory
}
