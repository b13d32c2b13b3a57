package rdb

import (
	"encoding/binary"
	"math"
)

// Redis and Valkey write three RDB types for hashes whose fields can expire. The Reader reports all of them as
// TypeExpiringHash.
//
//	22  count, then (field, value, expiry)...                     Valkey only; expiry is 8 bytes, -1 for none
//	24  first expiry (8 bytes), count, (offset, field, value)...  offset is expiry - first + 1, or 0 for none
//	25  first expiry (8 bytes), listpack of field, value, expiry  expiry is 0 for none
//
// Counts and offsets use RDB's length encoding.
const (
	typeValkeyHash       = 22
	typeExpiringListpack = 25
)

// HasFieldDeadlines reports whether a DUMP payload holds a hash of a type that supports field expiration.
func HasFieldDeadlines(payload []byte) bool {
	return len(payload) > 0 && PayloadType(payload).plain() == TypeExpiringHash
}

// expiringField reads one field of a hash of type 22 or 24.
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

// deadline reads a field's expiration time, which is its third listpack entry in type 25.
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

// beginExpiring appends the header of a hash of type 22 or 24.
//
// The Encoder does not know the earliest expiration time yet. Redis uses that number only as the base for the offsets,
// so we write 1, which makes each offset equal to its expiration time.
func (e *Encoder) beginExpiring(dst []byte, fields int) []byte {
	if !e.Valkey {
		dst = binary.LittleEndian.AppendUint64(dst, 1)
	}
	return appendLength(dst, uint64(fields))
}

// appendExpiring appends one field of a hash of type 22 or 24.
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
