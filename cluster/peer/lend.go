package peer

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"duva/raft"
)

// Lender is implemented by Links that can write long entries from where they are.
type Lender interface {
	// QueueParts is Queue for a body in parts. Those of up to 4 MiB may change after the call, the others never.
	QueueParts(to raft.NodeID, kind Kind, parts [][]byte)
}

// HeadOfParts is Head for a body in parts. It also returns the length of the body.
func HeadOfParts(kind Kind, parts [][]byte) (_ [HeadBytes]byte, length int) {
	crc := uint32(kind)
	for _, p := range parts {
		length, crc = length+len(p), crc32.Update(crc, castagnoli, p)
	}
	return newHead(kind, length, crc), length
}

// lentBytes is the length of the shortest entry whose copies take longer than a write of its own.
const lentBytes = 64 << 10

func isLent(e raft.Entry) bool { return len(e.Data) >= lentBytes }

// lend queues a message without a copy of its long entries. It returns false if there are none, or no Lender.
func (s *Sender) lend(to raft.NodeID, kind Kind, m *raft.Message) bool {
	lender, ok := s.Links.(Lender)
	if !ok || !slices.ContainsFunc(m.Entries, isLent) {
		return false
	}
	has, parts := fieldsOf(m), s.parts[:0]
	buf, from := appendHeader(s.buf[:0], m, has), 0
	for ; has != 0; has &= has - 1 {
		if field := has & -has; field != hasEntries {
			buf = append(appendField(buf, m, field), endOf(m, field)...)
			continue
		}
		buf = binary.AppendUvarint(buf, uint64(len(m.Entries)))
		for _, e := range m.Entries {
			if buf = appendEntryHead(buf, &e); isLent(e) {
				parts, from = append(parts, buf[from:], e.Data), len(buf)
			} else {
				buf = append(buf, e.Data...)
			}
		}
	}
	s.parts, s.buf = append(parts, buf[from:]), buf
	lender.QueueParts(to, kind, s.parts)
	if clear(s.parts); cap(buf) > keptBytes {
		s.buf = nil
	}
	return true
}
