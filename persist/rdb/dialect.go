package rdb

import (
	"bytes"
	"fmt"
	"io"
)

// Dragonfly, KeyDB and Redis 8.10 extend the RDB format, and some type numbers mean different things in these dialects.
// The RDB version says which meaning applies. The Reader reports a value as the equivalent standard type, if there is
// one.
const (
	versionForks     = 9  // RDB version of Redis 5 and 6, which Dragonfly and KeyDB also write
	versionTemplates = 15 // RDB version of Redis 8.10
)

func hasTemplates(version int) bool { return versionTemplates <= version && version < VersionValkey }

// ordinary returns the standard type that callers see in place of a dialect's type. Other types are returned unchanged.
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

// dialectItem reads a value of a dialect-specific type. For a container, it reads only the header.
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

// dialectOpcode reads a dialect-specific opcode that produces no event.
func (r *Reader) dialectOpcode(op byte) error {
	switch {
	case op == opTemplate && hasTemplates(r.version):
		return r.template()
	case op != opTemplate && r.version == versionForks:
		return r.src.dragonflyOpcode(op)
	}
	return fmt.Errorf("%w %d", ErrOpcode, op)
}

// PayloadType returns the type of a DUMP payload, which must not be empty. For a type specific to Dragonfly or Redis
// 8.10, it returns the standard type that a Reader would report.
func PayloadType(p []byte) Type { return Type(p[0]).ordinary(PayloadVersion(p)) }

// InDialect reports whether a DUMP payload has a type specific to Dragonfly or Redis 8.10, or ends with KeyDB's
// timestamp. maxBytes limits the size of compressed strings, as in NewPayloadReader.
func InDialect(p []byte, maxBytes int) bool {
	if len(p) > 0 && PayloadType(p) != Type(p[0]) {
		return true
	}
	if PayloadVersion(p) != versionForks || !bytes.Contains(p, []byte(keyDBStamp)) {
		return false
	}
	// The marker could also be part of the value, so parse the payload to find out.
	r, err := NewPayloadReader(p, maxBytes, Options{Modules: func(string) bool { return true }})
	for err == nil {
		var e Event
		if e, err = r.Next(); e.Kind == KindEnd {
			return e.Offset < r.Offset()
		}
	}
	return false
}

// supply starts a container whose n elements are produced by calling next.
func (c *container) supply(n int64, next func() (Element, error)) {
	c.open, c.left, c.supplier = true, n, next
}

// supplied returns the next element of a container that was started with supply.
func (c *container) supplied() (Element, error) {
	if c.left == 0 {
		c.open, c.supplier = false, nil
		return Element{}, io.EOF
	}
	c.left--
	return c.supplier()
}

// field reads a hash field and its value. Both are valid until the next call to s.begin.
func (c *container) field(s *source) (name, value text, err error) {
	s.begin()
	if name, err = s.text(&c.textSpace); err == nil {
		value, err = s.value(&c.valueSpace)
	}
	return name, value, err
}

// part calls begin, which invalidates the strings read earlier, and then reads one string.
func (s *source) part(space *[]byte) ([]byte, error) {
	s.begin()
	t, err := s.text(space)
	return s.bytes(t), err
}
