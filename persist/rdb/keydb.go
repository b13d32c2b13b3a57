package rdb

import (
	"fmt"
	"io"
	"math"
)

// KeyDB writes auxiliary fields after values. Each constant is the opcode followed by the field's name. Source: KeyDB
// src/rdb.cpp.
const (
	keyDBMember   = "\xfa\x13keydb-subexpire-key"  // in a file: an element that has a TTL from EXPIREMEMBER
	keyDBDeadline = "\xfa\x14keydb-subexpire-when" // follows keyDBMember: the expiration time in Unix ms
	keyDBStamp    = "\xfa\x0bmvcc-tstamp"          // in a payload: the time of the last write
)

const typeKeyDBCron = 64

// accept consumes the given bytes if they come next in the input, and reports whether it did. An input error is left
// for the next read to report.
func (s *source) accept(next string) bool {
	if s.need(len(next)) != nil || string(s.buf[s.from:s.from+len(next)]) != next {
		return false
	}
	s.from += len(next)
	return true
}

// endPayload checks that nothing follows the value in a payload, except for KeyDB's timestamp.
func (s *source) endPayload(version int) error {
	if version == versionForks && s.accept(keyDBStamp) {
		if _, err := s.text(new([]byte)); err != nil {
			return err
		}
	}
	if s.from < s.to {
		s.at = s.offset()
		return ErrTrailing
	}
	return nil
}

// memberDeadlines reads the expiration times that follow a container, keyed by element. It returns nil if there are
// none.
func (r *Reader) memberDeadlines() (deadlines map[string]int64, err error) {
	s := &r.src
	for s.begin(); s.accept(keyDBMember); s.begin() {
		member, err := s.part(&r.valueSpace)
		if err != nil {
			return nil, err
		}
		name := string(member)
		if !s.accept(keyDBDeadline) {
			return nil, fmt.Errorf("%w deadline of an element: KeyDB's time for %.40q is missing", ErrPacked, name)
		}
		at, err := s.decimal(&r.valueSpace, math.MinInt64, math.MaxInt64)
		if err != nil {
			return nil, err
		}
		if deadlines == nil {
			deadlines = map[string]int64{}
		}
		deadlines[name] = max(1, at)
	}
	return deadlines, nil
}

// readAhead buffers the whole of the current hash in memory, because its type depends on whether expiration times
// follow it. Nothing in a file indicates in advance that KeyDB wrote it.
func (r *Reader) readAhead(e *Event) error {
	c := &r.elements
	c.ahead = c.ahead[:0]
	n, twice := int64(0), map[int64]bool{}
	for ; ; n++ {
		field, err := c.next(&r.src)
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		if field.Twice {
			twice[n] = true
		}
		c.ahead = append(appendLength(c.ahead, uint64(len(field.Text))), field.Text...)
		c.ahead = append(appendLength(c.ahead, uint64(len(field.Value))), field.Value...)
	}
	deadlines, err := r.memberDeadlines()
	if deadlines != nil {
		e.Type = TypeExpiringHash
	}
	held := source{buf: c.ahead, to: len(c.ahead), size: int64(len(c.ahead))}
	c.supply(n, func() (Element, error) {
		name, value, err := c.field(&held)
		field := Element{Text: held.bytes(name), Value: held.bytes(value), Twice: twice[n-1-c.left]}
		field.Deadline = deadlines[string(field.Text)]
		return field, err
	})
	return err
}

// lostDeadlines reads the expiration times that follow a container other than a hash, and reports them as a Loss. It
// returns nil if there are none.
func (r *Reader) lostDeadlines() (*Loss, error) {
	offset := r.src.offset()
	deadlines, err := r.memberDeadlines()
	if deadlines == nil {
		return nil, err
	}
	what := fmt.Sprintf("the TTLs that KeyDB has given %d of its members", len(deadlines))
	return &Loss{offset: offset, DB: r.db, Key: string(r.key.other), What: what, Partial: true}, nil
}
