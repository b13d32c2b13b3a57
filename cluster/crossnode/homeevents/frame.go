package homeevents

import (
	"encoding/binary"
	"time"

	"duva/persist/binreader"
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
	r := reader{binreader.At(b)}
	f = frame{kind: kind(r.Uvarint()), searching: r.Uvarint() != 0}
	f.asked, f.floor, f.through = r.position(), r.position(), r.position()
	f.quiet = time.Duration(r.Uvarint())
	for len(r.Rest) > 0 {
		e := Event{At: r.position(), DB: int(r.Uvarint()), Name: r.text(), Key: r.text(), Fields: r.text()}
		f.events = append(f.events, e)
	}
	return f, !r.Bad && f.kind >= poll && f.kind <= answer
}

// reader decodes the fields of a frame. After a failure, it returns zero values.
type reader struct{ binreader.Cursor }

func (r *reader) text() string { return string(r.Prefixed()) }

func (r *reader) position() Position { return Position(r.Uvarint()) }
