package rdb

import (
	"fmt"
)

// This file knows the types that Redis has written since 7.4 and Valkey since 9.0. The hashes are in expiring.go.
//
//	26  as 21, then: duration, most ids, producers, ids added, duplicates
//	    producer: name, count, each: the producer's id of an entry, and the entry's id as two lengths
//	27  as 26; after the consumers of each group: count, ids of the entries that XNACK has released

const leastOpcode = 128 // types count up from 0, and opcodes down from 255

var errUnowned = fmt.Errorf("%w stream: the consumers of a group have not the entries that are pending", ErrPacked)

// knows reports whether the Reader knows the meaning that a type has in its input.
func (r *Reader) knows(t Type) bool {
	return t.known() && (r.version < VersionValkey || t <= typeValkeyHash)
}

// plain returns the type that a caller sees, which has the same elements as t.
func (t Type) plain() Type {
	switch {
	case t.Shape() == Stream:
		return TypeStream
	case t == typeExpiringListpack, t == typeValkeyHash:
		return TypeExpiringHash
	}
	return t
}

// written returns the type that the Encoder writes for a value of a type.
func (e *Encoder) written(t Type) Type {
	if t == TypeExpiringHash && e.Valkey {
		return typeValkeyHash
	}
	return t
}

// versionFor returns the lowest version that holds a value of a type.
func (e *Encoder) versionFor(t Type) int {
	switch e.written(t) {
	case typeValkeyHash:
		return VersionValkey
	case TypeExpiringHash:
		return VersionExpiring
	case TypeStreamExtended:
		return VersionExtended
	}
	return Version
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
