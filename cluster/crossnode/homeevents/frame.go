package homeevents

import (
	"encoding/binary"
	"time"
)

type kind uint8

const (
	poll   kind = iota + 1 // requests an immediate answer
	wait                   // requests an answer as soon as there are events
	answer                 // carries the events after the requester's position, unless there is a gap
)

// frame is a decoded frame of any kind.
type frame struct {
	kind      kind
	searching bool          // the requester knows of a gap
	asked     Position      // the requester's position, or 0 if it has none
	floor     Position      // the sender doesn't have the events up to here
	through   Position      // the end of the answer, or 0 if the sender has no history to offer
	quiet     time.Duration // set for a requester without a position; see Ports.Missed
	events    []Event
}

func (f frame) encode() []byte {
	b := []byte{byte(f.kind), 0}
	if f.searching {
		b[1] = 1
	}
	for _, p := range [...]Position{f.asked, f.floor, f.through} {
		b = binary.AppendUvarint(b, uint64(p))
	}
	b = binary.AppendUvarint(b, uint64(f.quiet))
	for _, e := range f.events {
		b = binary.AppendUvarint(b, uint64(e.At))
		b = binary.AppendUvarint(b, uint64(e.DB))
		for _, text := range [...]string{e.Name, e.Key, e.Fields} {
			b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
		}
	}
	return b
}

// parse is the inverse of encode.
func parse(b []byte) (f frame, ok bool) {
	r := reader{rest: b}
	f = frame{kind: kind(r.number()), searching: r.number() != 0}
	f.asked, f.floor, f.through = r.position(), r.position(), r.position()
	f.quiet = time.Duration(r.number())
	for len(r.rest) > 0 {
		e := Event{At: r.position(), DB: int(r.number()), Name: r.text(), Key: r.text(), Fields: r.text()}
		f.events = append(f.events, e)
	}
	return f, !r.failed && f.kind >= poll && f.kind <= answer
}

// reader decodes the fields of a frame. After a failure, it returns zero values.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) number() uint64 {
	n, length := binary.Uvarint(r.rest)
	if length <= 0 {
		*r = reader{failed: true}
		return 0
	}
	r.rest = r.rest[length:]
	return n
}

func (r *reader) position() Position { return Position(r.number()) }

func (r *reader) text() string {
	n := r.number()
	if n > uint64(len(r.rest)) {
		*r = reader{failed: true}
		return ""
	}
	text := string(r.rest[:n])
	r.rest = r.rest[n:]
	return text
}
