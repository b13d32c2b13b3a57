package rdb

import (
	"fmt"
	"math"
)

// This file reads the types that Redis has written since 7.4 and Valkey since 9.0. They have room for state that an Element
// cannot carry. A server also uses them for values without such state, and the Reader returns those as plain hashes and streams.
//
//	22  count, each: field, value, deadline (8; -1: none)           only in Valkey
//	24  first deadline (8), count, each: distance, field, value     the distance is a length; 0: no deadline
//	25  first deadline (8), a listpack of field, value, deadline    0: none
//	26  as 21, then: duration, most ids, producers, ids added, duplicates
//	    producer: name, count, each: the producer's id of an entry, and the entry's id as two lengths
//	27  as 26; after the consumers of each group: count, ids of the entries that XNACK has released
const (
	typeValkeyHash       = 22
	typeExpiringHash     = 24
	typeExpiringListpack = 25

	leastOpcode = 128 // types count up from 0, and opcodes down from 255
)

var errUnowned = fmt.Errorf("%w stream: the consumers of a group have not the entries that are pending", ErrPacked)

// knows reports whether the Reader knows the meaning that a type has in its input.
func (r *Reader) knows(t Type) bool {
	return t.known() && (r.version < valkeyVersion || t <= typeValkeyHash)
}

// plain returns the type that a caller sees, which has the same elements as t.
func (t Type) plain() Type {
	switch {
	case t.Shape() == Stream:
		return TypeStream
	case t == typeExpiringListpack:
		return TypeHashListpack
	case t == typeExpiringHash, t == typeValkeyHash:
		return TypeHash
	}
	return t
}

func errFieldDeadline(field []byte) error {
	return fmt.Errorf("a hash whose field %.64q has a deadline: %w", field, ErrType)
}

// lastingField reads a field of the type 22 or 24, and refuses it if it has a deadline.
func (c *container) lastingField(s *source) (Element, error) {
	expires := false
	if c.typ == typeExpiringHash {
		distance, err := s.length()
		if err != nil {
			return Element{}, err
		}
		expires = distance != 0
	}
	name, err := s.text(&c.textSpace)
	if err != nil {
		return Element{}, err
	}
	value, err := s.text(&c.valueSpace)
	if err != nil {
		return Element{}, err
	}
	if c.typ == typeValkeyHash {
		deadline, err := s.fixed(8)
		if err != nil {
			return Element{}, err
		}
		expires = deadline != math.MaxUint64
	}
	if expires {
		return Element{}, errFieldDeadline(s.bytes(name))
	}
	return Element{Text: s.bytes(name), Value: s.bytes(value)}, nil
}

// noDeadline reads the third entry of a field in the type 25, and returns an error if it is a deadline.
func (p *packed) noDeadline(field []byte) error {
	deadline, ok, err := p.next()
	switch {
	case err != nil:
		return err
	case !ok || !deadline.number:
		return p.damaged("a field lacks the number for its deadline")
	case deadline.n != 0:
		return errFieldDeadline(field)
	}
	return nil
}

// noneReleased reads the end of a group in the type 27, and returns an error unless each pending entry has a consumer.
func (r *streamReader) noneReleased(s *source) error {
	r.inGroup = false
	s.begin()
	switch released, err := s.length(); {
	case err != nil:
		return err
	case released > 0:
		return fmt.Errorf("a stream with entries that XNACK has released: %w", ErrType)
	case r.unowned > 0:
		return errUnowned
	}
	return nil
}

// noProducers reads the end of a stream of the type 26 or 27. It returns an error if the stream remembers the id of a
// producer, because it would accept that entry a second time without it. The limits and counters mean nothing without ids.
func noProducers(s *source, space *[]byte) error {
	s.begin()
	if err := skipLengths(s, 2); err != nil {
		return err
	}
	producers, err := s.announced("producers of a stream", 2)
	if err != nil {
		return err
	}
	for range producers {
		s.begin()
		if _, err := s.text(space); err != nil {
			return err
		}
		if ids, err := s.length(); err != nil {
			return err
		} else if ids > 0 {
			return fmt.Errorf("a stream with ids of XADD IDMP: %w", ErrType)
		}
	}
	return skipLengths(s, 2)
}

func skipLengths(s *source, n int) error {
	for range n {
		if _, err := s.length(); err != nil {
			return err
		}
	}
	return nil
}
