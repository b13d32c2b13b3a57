package rdb

import (
	"bytes"
	"errors"
	"io"
	"math"
)

var errMissingPart = errors.New("a compressed value is missing its last part")

// decodeItem turns an item of a Stored type into an ordinary one, using Options.Decode. A container's further parts are
// read as the caller asks for elements, so only one part is in memory at a time.
func (r *Reader) decodeItem(e *Event) error {
	continues := e.Type == TypeStoredPart
	part, item, err := r.openPart(e)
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
				r.elements.left = 0
				return r.elements.supplied()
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
	part, _, err = r.openPart(&e)
	return part, e.Type == TypeStoredPart, err
}

// openPart decodes an item of a Stored type. It returns the resulting item, and the Reader for its elements.
func (r *Reader) openPart(stored *Event) (*Reader, Event, error) {
	payload, err := r.decode(stored)
	if err != nil {
		return nil, Event{}, err
	}
	part, err := NewPayloadReader(payload, len(payload), Options{Modules: r.modules, Seed: r.elements.seen.seed})
	if err != nil {
		return nil, Event{}, err
	}
	item, err := part.Next()
	return part, item, err
}
