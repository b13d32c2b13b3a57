package rdb

import (
	"bytes"
	"errors"
	"io"
	"math"
)

var errMissingPart = errors.New("a compressed value is missing its last part")

// Decoder converts Duva's private types to the standard format. It gets all such items of one file, in their order.
type Decoder interface {
	// Decode returns the value of an item of a Stored type, or its part of the elements, as a DUMP payload.
	Decode(*Event) (payload []byte, err error)

	// OpenBlock begins to read a KindBlock, whose Value stays valid until NextInBlock has returned io.EOF.
	OpenBlock(*Event) error

	// NextInBlock sets the Key, Deadline and Use of the block's next key. It also sets the Value of a string, and
	// returns any other value as a DUMP payload.
	NextInBlock(*Event) (payload []byte, err error)
}

// readDecoded is like read, but applies Options.Decoder.
func (r *Reader) readDecoded() (Event, error) {
	if r.inBlock {
		if e, err := r.nextInBlock(); err != io.EOF {
			return e, err
		}
	}
	e, err := r.read()
	switch {
	case err != nil || r.decoder == nil:
	case e.Kind == KindBlock:
		err = r.openBlock(&e)
	case e.Kind == KindItem && e.Type.Stored():
		var payload []byte
		if payload, err = r.decoder.Decode(&e); err == nil {
			err = r.decodeItem(&e, payload)
		}
	}
	return e, err
}

// decodeItem gives an item the value in a payload from Options.Decoder. A container's further parts are read as the
// caller asks for elements, so only one part is in memory at a time.
func (r *Reader) decodeItem(e *Event, payload []byte) error {
	continues := e.Type == TypeStoredPart
	part, item, err := r.openPart(payload)
	if err != nil {
		return err
	}
	e.Type, e.Value, e.Module, e.Items = item.Type, item.Value, item.Module, item.Items
	if e.Type.Shape() == NoContainer {
		if continues {
			return errMissingPart
		}
		return nil
	}
	if continues {
		e.Items = -1
	}
	e.Key = bytes.Clone(e.Key) // reading the next part reuses the buffer
	r.elements.supply(math.MaxInt64, func() (Element, error) {
		for {
			element, err := part.Element()
			if err != io.EOF {
				return element, err
			}
			if !continues {
				return r.elements.endSupply()
			}
			if part, continues, err = r.nextPart(); err != nil {
				return Element{}, err
			}
		}
	})
	return nil
}

// nextPart opens the item that continues a container, and reports whether another one follows it.
func (r *Reader) nextPart() (part *Reader, continues bool, err error) {
	e, err := r.read()
	if err != nil {
		return nil, false, err
	}
	if e.Kind != KindItem || !e.Type.Stored() {
		return nil, false, errMissingPart
	}
	payload, err := r.decoder.Decode(&e)
	if err == nil {
		part, _, err = r.openPart(payload)
	}
	return part, e.Type == TypeStoredPart, err
}

// openPart returns the item in a payload, and the Reader for its elements.
func (r *Reader) openPart(payload []byte) (*Reader, Event, error) {
	part, err := NewPayloadReader(payload, len(payload), Options{Modules: r.modules, Seed: r.elements.seen.seed})
	if err != nil {
		return nil, Event{}, err
	}
	item, err := part.Next()
	return part, item, err
}
