package rdb

import (
	"fmt"
	"math"
	"strconv"
)

// Dragonfly's types and opcodes. Later Dragonfly releases write typeValkeyHash instead of typeDragonflyHash. Source:
// dragonfly src/server/rdb_extensions.h and rdb_save.cc.
const (
	typeDragonflyJSON  = 30 // the JSON text
	typeDragonflyHash  = 31 // count, then field, value and expiration time for each field
	typeDragonflySet   = 32 // count, then member and expiration time for each member
	typeDragonflyBloom = 33
	typeDragonflyLast  = 37

	opDragonflyZstd  = 201 // a compressed block
	opDragonflyLZ4   = 202
	opDragonflyFlags = 220 // 4 bytes of flags for the next item, plus 4 more if flagMemcached is set

	flagSticky    = 1 << 0 // the key is never evicted
	flagMemcached = 1 << 1

	// dragonflyEpoch is February 1, 2023. An element's expiration time is stored as a decimal string of seconds since
	// then, or -1 for none.
	dragonflyEpoch = 1675209600
)

// RedisJSON stores a document as JSON text in a value of this module type and version.
const (
	jsonModule      = "ReJSON-RL"
	jsonTextVersion = 3
)

// dragonflyOpcode skips the flags of the next item. It returns an error for compressed blocks.
func (s *source) dragonflyOpcode(op byte) error {
	if op != opDragonflyFlags {
		return fmt.Errorf("%w %d: if the file is from Dragonfly, write it there with SAVE RDB", ErrOpcode, op)
	}
	flags, err := s.fixed(4)
	switch {
	case flags&^(flagSticky|flagMemcached) != 0: // unknown flags may be followed by more bytes
		err = fmt.Errorf("%w %d: the flags %#x of Dragonfly", ErrOpcode, op, flags)
	case flags&flagMemcached != 0:
		_, err = s.fixed(4)
	}
	return err
}

func (r *Reader) dragonflyJSON(e *Event) error {
	if r.modules == nil || !r.modules(jsonModule) {
		return fmt.Errorf("a JSON document of Dragonfly: %w", ErrType)
	}
	document, err := r.moduleField(jsonModule, uint64(ModuleString))
	document.Bytes = owned(document.Bytes)
	e.Module = &Module{Name: jsonModule, Version: jsonTextVersion, Fields: []ModuleField{document}}
	return err
}

func (r *Reader) dragonflyHash(t Type, e *Event) (err error) {
	s, c := &r.src, &r.elements
	if t == typeValkeyHash {
		e.Items, err = c.begin(s, t)
		return err
	}
	if e.Items, err = s.announced("elements", 3); err != nil {
		return err
	}
	c.supply(e.Items, func() (Element, error) {
		name, value, err := c.field(s)
		if err != nil {
			return Element{}, err
		}
		seconds, err := s.decimal(&c.space, -1, math.MaxUint32)
		field := Element{Text: s.bytes(name), Value: s.bytes(value)}
		if seconds != -1 {
			field.Deadline = (dragonflyEpoch + seconds) * 1000
		}
		return field, err
	})
	return nil
}

// decimal reads an expiration time that is stored as a decimal string.
func (s *source) decimal(space *[]byte, minValue, maxValue int64) (int64, error) {
	t, err := s.text(space)
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(string(s.bytes(t)), 10, 64)
	if err != nil || n < minValue || n > maxValue {
		return 0, fmt.Errorf("%w deadline of an element: %.40q", ErrPacked, s.bytes(t))
	}
	return n, nil
}
