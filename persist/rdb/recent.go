package rdb

import (
	"fmt"
)

// This file maps the hash and stream types of recent Redis and Valkey releases to the types that callers see, and back.
// The hash encodings are in expiring.go, and the stream encodings are in stream.go and streamproducer.go.

const leastOpcode = 128 // types count up from 0, and opcodes down from 255

var errUnowned = fmt.Errorf("%w stream: the consumers of a group have not the entries that are pending", ErrPacked)

// knows reports whether the Reader knows what t means in the RDB version that it is reading.
func (r *Reader) knows(t Type) bool {
	return t.known() && (r.version < VersionValkey || t <= typeValkeyHash)
}

// plain returns the type that callers see in place of t. Both types have the same elements.
func (t Type) plain() Type {
	switch {
	case t == typeStream4, t == typeStream5:
		return TypeStreamExtended
	case t.Shape() == Stream:
		return TypeStream
	case t == typeExpiringListpack, t == typeValkeyHash:
		return TypeExpiringHash
	}
	return t
}

// written returns the type that the Encoder writes for a value of type t.
func (e *Encoder) written(t Type) Type {
	if t == TypeExpiringHash && e.Valkey {
		return typeValkeyHash
	}
	if t == TypeStream && e.ActiveTimes {
		return typeStream3
	}
	switch t {
	case TypeModulePieces:
		return TypeModule
	case TypeArrayPieces:
		return TypeArray
	}
	return t
}

// versionFor returns the RDB version to declare for a value of type t.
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
