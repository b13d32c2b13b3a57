package rdb

import (
	"bytes"
	"fmt"
	"io"
)

// Dragonfly, KeyDB and Redis 8.10 add to the format, and use the same numbers for different types. The version tells
// these dialects apart. The Reader reports their values with the ordinary types that have the same contents.
const (
	versionForks     = 9  // that of Redis 5 and 6, which Dragonfly and KeyDB write, too
	versionTemplates = 15 // that of Redis 8.10
)

func hasTemplates(version int) bool { return versionTemplates <= version && version < VersionValkey }

// ordinary returns the type that a caller sees for a type of a dialect. It returns any other type itself.
func (t Type) ordinary(version int) Type {
	switch {
	case version == versionForks && t == typeDragonflyJSON:
		return TypeModule
	case version == versionForks && (t == typeDragonflyHash || t == typeValkeyHash):
		return TypeExpiringHash
	case hasTemplates(version) && typePackedWithFields <= t && t <= typeStringsOfTemplate:
		return TypeHash
	}
	return t
}

// dialectItem reads a value with a type of a dialect, or the beginning of such a container.
func (r *Reader) dialectItem(e *Event) error {
	r.keepKey()
	stored := e.Type
	e.Type = stored.ordinary(r.version)
	switch e.Type {
	case TypeModule:
		return r.dragonflyJSON(e)
	case TypeExpiringHash:
		return r.dragonflyHash(stored, e)
	}
	return r.compactHash(stored, e)
}

// dialectOpcode reads a part that only a dialect has, and that is no event.
func (r *Reader) dialectOpcode(op byte) error {
	switch {
	case op == opTemplate && hasTemplates(r.version):
		return r.template()
	case op != opTemplate && r.version == versionForks:
		return r.src.dragonflyOpcode(op)
	}
	return fmt.Errorf("%w %d", ErrOpcode, op)
}

// PayloadType returns the type of a DUMP payload, which must not be empty. For a type of Dragonfly or Redis 8.10 it
// returns the ordinary one that a Reader reports.
func PayloadType(p []byte) Type { return Type(p[0]).ordinary(PayloadVersion(p)) }

// InDialect reports whether a DUMP payload has a type of Dragonfly or Redis 8.10, or the time stamp of KeyDB. most is
// as for NewPayloadReader.
func InDialect(p []byte, most int) bool {
	if len(p) > 0 && PayloadType(p) != Type(p[0]) {
		return true
	}
	if PayloadVersion(p) != versionForks || !bytes.Contains(p, []byte(keyDBStamp)) {
		return false
	}
	// These bytes may also be a part of the value.
	r, err := NewPayloadReader(p, most, Options{Modules: func(string) bool { return true }})
	for err == nil {
		var e Event
		if e, err = r.Next(); e.Kind == KindEnd {
			return e.Offset < r.Offset()
		}
	}
	return false
}

// supply begins a container whose n elements come from a function.
func (c *container) supply(n int64, next func() (Element, error)) {
	c.open, c.left, c.supplier = true, n, next
}

// supplied returns the next element of such a container.
func (c *container) supplied() (Element, error) {
	if c.left == 0 {
		c.open, c.supplier = false, nil
		return Element{}, io.EOF
	}
	c.left--
	return c.supplier()
}

// field reads a field and its value. They are valid until the next part begins.
func (c *container) field(s *source) (name, value text, err error) {
	s.begin()
	if name, err = s.text(&c.textSpace); err == nil {
		value, err = s.value(&c.valueSpace)
	}
	return name, value, err
}

// part reads a string as a part of its own, so earlier texts become invalid.
func (s *source) part(space *[]byte) ([]byte, error) {
	s.begin()
	t, err := s.text(space)
	return s.bytes(t), err
}
