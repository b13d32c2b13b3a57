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

// headLender is a Lender that takes the head of the frame from its caller, who already has the checksums of the entries.
type headLender interface {
	QueueWithHead(to raft.NodeID, head [HeadBytes]byte, parts [][]byte)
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
	if l, ok := lender.(headLender); ok {
		l.QueueWithHead(to, headOfLent(kind, s.parts, m.Entries), s.parts)
	} else {
		lender.QueueParts(to, kind, s.parts)
	}
	if clear(s.parts); cap(buf) > keptBytes {
		s.buf = nil
	}
	return true
}

// headOfLent is HeadOfParts for the parts of lend, of which every second one is a long entry. It does not read those,
// because they have their checksums.
func headOfLent(kind Kind, parts [][]byte, entries []raft.Entry) [HeadBytes]byte {
	crc, length := sum(kind, parts[0]), len(parts[0])
	for _, e := range entries {
		if isLent(e) {
			parts = parts[2:]
			crc = crc32.Update(joinSums(crc, e.Sum, len(e.Data)), castagnoli, parts[0])
			length += len(e.Data) + len(parts[0])
		}
	}
	return newHead(kind, length, crc)
}

// joinSums returns the checksum of two pieces from their checksums and the length of the second one.
//
// A checksum is a polynomial with reversed bits, and each further byte multiplies it by x^8.
func joinSums(first, second uint32, length int) uint32 {
	const one = 1 << 31
	for power := uint32(one >> 8); length > 0; length, power = length/2, multiply(power, power) {
		if length%2 == 1 {
			first = multiply(first, power)
		}
	}
	return first ^ second
}

// multiply returns the product of two such polynomials, modulo that of CRC-32C.
func multiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		product ^= a >> 31 * b
		b = b>>1 ^ b&1*crc32.Castagnoli
	}
	return product
}
