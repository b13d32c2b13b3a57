package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math"
)

// MapLoader converts a value from Redis's form to the entries of a map. It gets the fields from next, which returns
// false after the last one, and passes the entries to add, which copies them. The last entry must have the key LastKey.
type MapLoader func(version int, next func() (ModuleField, bool), add func(k uint64, name, value []byte)) error

// fieldSource returns a value's next field, which is valid until the next call. After the last field, its Form is
// moduleEnd.
type fieldSource func() (ModuleField, error)

// conversion runs a MapLoader as a coroutine, so that only about convertedBytes of a value are in memory at a time.
type conversion struct {
	entries []byte // | length of Text (varint) | Text | length of Value (varint) | Value |, repeated
	unread  []byte // the end of entries
	lent    bool   // the caller may keep one of the entries
	err     error

	resume func() (struct{}, bool)
	stop   func()
}

const convertedBytes = 64 << 10

var errClosed = errors.New("the reader is closed")

// mapLoader returns the loader for a module's type or ArrayName, or nil.
func (r *Reader) mapLoader(name string) MapLoader {
	if r.maps == nil {
		return nil
	}
	return r.maps(name)
}

// convert makes an item a container of TypeMap, whose entries load produces as the caller reads them.
func (r *Reader) convert(e *Event, load MapLoader, version int, source fieldSource) {
	c := new(conversion)
	c.resume, c.stop = iter.Pull(func(yield func(struct{}) bool) { c.run(load, version, source, yield) })
	r.conversion, e.Type, e.Converted, e.Items = c, TypeMap, true, -1
	r.elements.supply(math.MaxInt64, func() (Element, error) {
		for more := true; len(c.unread) == 0 && c.err == nil; {
			if !more {
				return r.elements.endSupply()
			}
			if c.entries = c.entries[:0]; c.lent {
				c.entries, c.lent = nil, false
			}
			_, more = c.resume()
			c.unread = c.entries
		}
		if c.err != nil {
			return Element{}, c.err
		}
		return Element{Text: c.take(), Value: c.take()}, nil
	})
}

// Close releases the resources of a value whose elements have not all been read. The Reader must not be used afterwards.
func (r *Reader) Close() {
	if r.conversion != nil {
		r.conversion.stop()
	}
}

func (c *conversion) run(load MapLoader, version int, source fieldSource, yield func(struct{}) bool) {
	var failure error // of the input, which explains any failure of load
	ended := false
	next := func() (f ModuleField, ok bool) {
		if !ended && failure == nil {
			f, failure = source()
			ended = f.Form == moduleEnd
		}
		return f, !ended && failure == nil
	}
	err := load(version, next, func(k uint64, name, value []byte) {
		// Yield before adding, so that the last entry only appears once load has succeeded.
		if failure == nil && len(c.entries) >= convertedBytes && !yield(struct{}{}) {
			failure = errClosed
		}
		if failure == nil {
			c.entries = AppendMapText(binary.AppendUvarint(c.entries, uint64(mapKeyBytes+len(name))), k, name)
			c.entries = append(binary.AppendUvarint(c.entries, uint64(len(value))), value...)
		}
	})
	if c.err = failure; failure == nil && err != nil {
		c.err = fmt.Errorf("%w: %w", ErrModule, err)
	}
}

func (c *conversion) take() []byte {
	n, head := binary.Uvarint(c.unread)
	end := head + int(n)
	b := c.unread[head:end:end]
	c.unread, c.lent = c.unread[end:], c.lent || n >= OwnedBytes
	return b
}

// moduleFields returns the source for a module value whose ID has already been read.
func (r *Reader) moduleFields(name string) fieldSource {
	return func() (ModuleField, error) {
		defer func(limit uint64) { r.src.skipAbove = limit }(r.src.skipAbove)
		r.src.skipAbove = 0 // a loader needs all strings
		form, err := r.moduleForm()
		if err != nil || form == uint64(moduleEnd) {
			return ModuleField{}, err
		}
		return r.moduleField(name, form)
	}
}
