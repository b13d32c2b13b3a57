package rdb

import (
	"encoding/binary"
	"math"
)

// Hashes whose fields may have deadlines have three types. The Reader reports each of them as TypeExpiringHash.
//
//	22  count, each: field, value, deadline (8; -1: none)           only in Valkey
//	24  first deadline (8), count, each: distance, field, value     the distance is a length: deadline - first + 1; 0: none
//	25  first deadline (8), a listpack of field, value, deadline    0: none
const (
	typeValkeyHash       = 22
	typeExpiringListpack = 25
)

// HasFieldDeadlines reports whether a DUMP payload has one of these types.
func HasFieldDeadlines(payload []byte) bool {
	return len(payload) > 0 && PayloadType(payload).plain() == TypeExpiringHash
}

// expiringField reads a field of the type 22 or 24.
func (c *container) expiringField(s *source) (e Element, err error) {
	if c.typ == TypeExpiringHash {
		distance, err := s.length()
		if err != nil {
			return Element{}, err
		}
		if distance != 0 {
			e.Deadline = max(1, int64(min(distance, math.MaxInt64/2)+min(c.first, math.MaxInt64/2))-1)
		}
	}
	name, value, err := c.field(s)
	if err != nil {
		return Element{}, err
	}
	if c.typ == typeValkeyHash {
		at, err := s.fixed(8)
		if err != nil {
			return Element{}, err
		}
		e.Deadline = deadline(int64(at))
	}
	e.Text, e.Value = s.bytes(name), s.bytes(value)
	return e, nil
}

// deadline reads the third entry of a field in the type 25.
func (p *packed) deadline() (int64, error) {
	at, ok, err := p.next()
	switch {
	case err != nil:
		return 0, err
	case !ok || !at.number || at.n < 0:
		return 0, p.damaged("a field lacks the number for its deadline")
	}
	return at.n, nil
}

// beginExpiring appends the beginning of a hash of the type 22 or 24.
//
// The Encoder does not know the first deadline yet. Redis only adds the distances to this number, so it is 1, and each distance
// equals its deadline.
func (e *Encoder) beginExpiring(dst []byte, fields int) []byte {
	if !e.Valkey {
		dst = binary.LittleEndian.AppendUint64(dst, 1)
	}
	return appendLength(dst, uint64(fields))
}

// appendExpiring appends a field of the type 22 or 24.
func (e *Encoder) appendExpiring(dst []byte, el *Element) []byte {
	if !e.Valkey {
		dst = appendLength(dst, uint64(el.Deadline))
		return e.appendString(e.appendString(dst, el.Text), el.Value)
	}
	at := el.Deadline
	if at == 0 {
		at = -1
	}
	dst = e.appendString(e.appendString(dst, el.Text), el.Value)
	return binary.LittleEndian.AppendUint64(dst, uint64(at))
}
