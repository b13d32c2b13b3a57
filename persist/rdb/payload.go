package rdb

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// footerBytes is the size of the version and checksum at the end of a DUMP payload:
//
//	+------+-------+-------------+-------------------------+
//	| type | value | version (2) | CRC-64 of all before (8) |
//	+------+-------+-------------+-------------------------+
//
// Both have their least significant byte first. The version only decides what a type means. So payloads of
// later servers can be read if their type is known. Source: redis src/cluster.c, createDumpPayload.
const footerBytes = 2 + checksumBytes

// AppendPayload appends the DUMP payload of a string.
func (e *Encoder) AppendPayload(dst, value []byte) []byte {
	from := len(dst)
	dst = e.appendString(append(dst, byte(TypeString)), value)
	return appendFooter(dst, from, 0, Version)
}

// AppendNumberPayload appends the DUMP payload of a string that is the text of a number.
func (e *Encoder) AppendNumberPayload(dst []byte, n int64) []byte {
	from := len(dst)
	dst = appendNumber(append(dst, byte(TypeString)), n)
	return appendFooter(dst, from, 0, Version)
}

// WithOldestVersion returns a copy of a module value's DUMP payload that servers older than its writer accept too.
func WithOldestVersion(p []byte) []byte {
	return appendFooter(append(make([]byte, 0, len(p)), p[:len(p)-footerBytes]...), 0, 0, Version)
}

// appendFooter appends the end of a payload. sum is the checksum of the bytes before an index.
func appendFooter(dst []byte, from int, sum uint64, version int) []byte {
	dst = binary.LittleEndian.AppendUint16(dst, uint16(version))
	return binary.LittleEndian.AppendUint64(dst, checksum(sum, dst[from:]))
}

// ParsePayload returns the string in a DUMP payload. The string is a part of p if it has fewer than OwnedBytes and is
// not coded. ParsePayload refuses a compressed string of more than most bytes before it allocates memory for it.
//
// ErrPayload means that the bytes are not a payload or are damaged. As in Redis, a checksum of
// zero is checked, too, unlike in a file. An *Error means that the value is damaged or not a string.
func ParsePayload(p []byte, most int) ([]byte, error) {
	s, err := payloadSource(p, most, nil)
	if err != nil {
		return nil, err
	}
	value, err := s.payload(PayloadVersion(p))
	if err != nil {
		return nil, &Error{Offset: s.at, Err: err}
	}
	return value, nil
}

// AppendFunctionsPayload appends the payload of FUNCTION DUMP, which has any number of libraries.
func (e *Encoder) AppendFunctionsPayload(dst []byte, sources [][]byte) []byte {
	from := len(dst)
	for _, source := range sources {
		dst = e.AppendFunction(dst, source)
	}
	return appendFooter(dst, from, 0, Version)
}

// ParseFunctionsPayload returns the libraries in a payload of FUNCTION DUMP. It refuses compressed ones of more than most bytes before
// it allocates memory for them. ErrPayload has the same causes as that of ParsePayload. ErrOpcode means that there is something else in
// the payload.
func ParseFunctionsPayload(p []byte, most int) (sources [][]byte, err error) {
	s, err := payloadSource(p, most, nil)
	if err != nil {
		return nil, err
	}
	for s.from < s.to {
		op, err := s.byte()
		if err == nil && op != opFunction {
			err = ErrOpcode
		}
		var space []byte
		var t text
		if err == nil {
			t, err = s.text(&space)
		}
		if err != nil {
			return nil, &Error{Offset: s.at, Err: err}
		}
		sources = append(sources, slices.Clone(s.bytes(t)))
	}
	return sources, nil
}

// PayloadVersion returns the version of the format that a DUMP payload names, or 0 if the bytes are too few.
func PayloadVersion(p []byte) int {
	if len(p) < footerBytes {
		return 0
	}
	return int(binary.LittleEndian.Uint16(p[len(p)-footerBytes:]))
}

const restBytes = 64 << 10

// payloadSource checks a DUMP payload, and returns its type and value as an input, or ErrPayload. most is source.most, and rest is
// Options.Rest.
func payloadSource(p []byte, most int, rest func()) (source, error) {
	if len(p) < footerBytes {
		return source{}, ErrPayload
	}
	sum := len(p) - checksumBytes
	body := p[:len(p)-footerBytes]
	have := uint64(0)
	for part := range slices.Chunk(p[:sum], restBytes) {
		have = checksum(have, part)
		if rest != nil {
			rest()
		}
	}
	if have != binary.LittleEndian.Uint64(p[sum:]) {
		return source{}, ErrPayload
	}
	return source{buf: body, to: len(body), size: int64(len(p)), most: uint64(most)}, nil
}

// NewPayloadReader returns a Reader of a DUMP payload of any type. Its events are a KindItem without a key, and KindEnd.
// It refuses compressed strings of more than most bytes before it allocates memory for them. It uses only the options
// Seed, Rest, Modules and Maps. ErrPayload has the same causes as that of ParsePayload.
func NewPayloadReader(p []byte, most int, o Options) (*Reader, error) {
	s, err := payloadSource(p, most, o.Rest)
	if err != nil {
		return nil, err
	}
	return &Reader{src: s, version: PayloadVersion(p), payload: true, containers: true, modules: o.Modules,
		maps: o.Maps, elements: container{seen: seen{seed: o.Seed}}}, nil
}

// payloadPart returns the item of a payload, and then its end.
func (r *Reader) payloadPart() (Event, error) {
	s := &r.src
	s.begin()
	e := Event{Offset: s.offset()}
	if s.from == 0 {
		op, err := s.byte()
		if err != nil {
			return Event{}, err
		}
		e.Kind, e.Type = KindItem, Type(op)
		return e, r.item(&e)
	}
	if err := s.endPayload(r.version); err != nil {
		return Event{}, err
	}
	r.ended = true
	e.Kind, e.Checked = KindEnd, true
	return e, nil
}

// payload reads the whole input: a type and a string.
func (s *source) payload(version int) ([]byte, error) {
	typ, err := s.byte()
	switch {
	case err != nil:
		return nil, err
	case !Type(typ).known():
		return nil, fmt.Errorf("%w %d", ErrOpcode, typ)
	case Type(typ) != TypeString:
		return nil, fmt.Errorf("%v: %w", Type(typ), ErrType)
	}
	var space []byte
	value, err := s.text(&space)
	if err == nil {
		err = s.endPayload(version)
	}
	return s.bytes(value), err
}
