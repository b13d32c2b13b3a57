package rdb

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
)

// Element is an element of a container. Text and Value are valid until the next call of the Reader. If they have
// OwnedBytes or more, they stay valid, and nobody writes to them, but they may be parts of a larger packed value.
type Element struct {
	Text  []byte  // element of a list, member of a set or sorted set, field of a hash, or a StreamPart with its name or id
	Value []byte  // of a field, or of a part of a stream
	Score float64 // of a member of a sorted set; a damaged file may contain NaN

	Deadline int64 // of a field of TypeExpiringHash, in Unix milliseconds; 0: none

	// Twice reports whether an equal element came earlier, which only a damaged or malicious file contains. It is never
	// set for lists, which may have equal elements, nor for the types 2 to 5, whose elements are not in memory
	// together: there the caller finds the earlier element when it adds this one.
	Twice bool
}

// Element returns the next element of the last item. After the last element it returns io.EOF. An empty container, which
// Redis never writes, has none. All other errors are an *Error and final, as for Next.
func (r *Reader) Element() (Element, error) {
	if r.err != nil {
		return Element{}, r.err
	}
	if !r.elements.open {
		return Element{}, io.EOF
	}
	e, err := r.elements.next(&r.src)
	if err != nil && err != io.EOF {
		return Element{}, r.fail(err)
	}
	return e, err
}

// container reads the elements of a container. It has one string of the file in memory at a time: an element, or a packed
// value.
type container struct {
	layout
	typ    Type
	open   bool   // the last element has not been read
	left   int64  // elements, or packed values, that have not been read
	packed packed // current packed value, whose form is 0 if there is none
	at     int64  // offset of the current packed value
	seen   seen   // elements of the current packed value
	first  uint64 // the time from which the deadlines of fields count, in the type 24
	stream streamReader

	supplier func() (Element, error) // see supply; nil: the elements have a layout
	ahead    []byte                  // see readAhead

	space, textSpace, valueSpace []byte // memory for strings that must be decoded
}

// begin begins to read a container, and returns the announced number of its elements, or -1.
func (c *container) begin(s *source, t Type) (items int64, err error) {
	c.typ, c.layout, c.packed = t, t.layout(), packed{}
	c.open = true
	if t == TypeExpiringHash || t == typeExpiringListpack {
		if c.first, err = s.fixed(8); err != nil {
			return 0, err
		}
	}
	if c.form != 0 && !c.nodes {
		c.left = 1
		err := c.unpack(s)
		if err != nil || c.packed.count < 0 {
			return -1, err
		}
		if t == typeExpiringListpack {
			return int64(c.packed.count / 3), nil
		}
		if c.shape == Hash || c.shape == SortedSet {
			return int64(c.packed.count / 2), nil
		}
		return int64(c.packed.count), nil
	}
	if c.left, err = s.announced("elements", max(1, c.least)); err != nil {
		return 0, err
	}
	if c.shape == Stream {
		c.stream.begin(t, c.left)
	}
	if c.nodes || c.shape == Stream {
		return -1, nil
	}
	return c.left, nil
}

func (c *container) next(s *source) (e Element, err error) {
	if c.supplier != nil {
		return c.supplied()
	}
	if c.form != 0 {
		return c.unpacked(s)
	}
	if c.shape == Stream {
		e, err = c.stream.next(s, &c.textSpace)
		c.open = err == nil
		return e, err
	}
	if c.left == 0 {
		c.open = false
		return Element{}, io.EOF
	}
	c.left--
	s.begin()
	if c.typ == TypeExpiringHash || c.typ == typeValkeyHash {
		return c.expiringField(s)
	}
	name, err := s.value(&c.textSpace)
	if err != nil {
		return Element{}, err
	}
	switch {
	case c.shape == Hash:
		value, err := s.value(&c.valueSpace)
		if err != nil {
			return Element{}, err
		}
		e.Value = s.bytes(value)
	case c.typ == TypeSortedSet:
		bits, err := s.fixed(8)
		if err != nil {
			return Element{}, err
		}
		e.Score = math.Float64frombits(bits)
	case c.shape == SortedSet:
		if e.Score, err = s.score(); err != nil {
			return Element{}, err
		}
	}
	e.Text = s.bytes(name)
	return e, nil
}

// score reads a score of the type 3: a byte with the length of a text, or with one of three values.
func (s *source) score() (float64, error) {
	n, err := s.byte()
	if err != nil {
		return 0, err
	}
	switch n {
	case 253:
		return math.NaN(), nil
	case 254:
		return math.Inf(1), nil
	case 255:
		return math.Inf(-1), nil
	}
	at := s.at
	t, err := s.raw(uint64(n))
	if err != nil {
		return 0, err
	}
	s.at = at
	return parseScore(s.bytes(t))
}

func parseScore(b []byte) (float64, error) {
	score, err := strconv.ParseFloat(string(b), 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) { // beyond the range it is infinite, as in Redis
		return 0, fmt.Errorf("%w: %.40q", ErrScore, b)
	}
	return score, nil
}

// unpack reads the next packed value. In a list of type 18 it can be a plain element, and then packed.form is 0.
func (c *container) unpack(s *source) error {
	c.left--
	s.begin()
	form := c.form
	if c.typ == typeQuicklist2 {
		n, err := s.length()
		if err != nil {
			return err
		}
		switch n {
		case nodePlain:
			form = 0
		case nodePacked:
		default:
			return fmt.Errorf("%w list: a node has the unknown form %d", ErrPacked, n)
		}
	}
	c.at = s.offset()
	if c.shape == List && c.nodes && s.skipAbove > 0 {
		if skipped, err := s.skipLong(); skipped || err != nil {
			c.packed = packed{} // so the node counts as one plain element
			return err
		}
	}
	t, err := s.text(&c.space)
	if err != nil {
		return err
	}
	s.at = c.at
	if form == 0 {
		c.packed = packed{b: s.bytes(t)}
		if len(c.packed.b) == 0 { // Redis gives only long elements a plain node, and refuses this, too
			return fmt.Errorf("%w list: a plain node is empty", ErrPacked)
		}
		return nil
	}
	err = c.packed.open(form, s.bytes(t))
	if err == nil && c.shape != List && form != intset {
		c.seen.reset(&c.packed)
	}
	return err
}

// The forms of a node in a list of type 18. Source: redis src/quicklist.h.
const (
	typeQuicklist2 = 18
	nodePlain      = 1
	nodePacked     = 2
)

// unpacked returns the next element of the packed values.
func (c *container) unpacked(s *source) (Element, error) {
	p := &c.packed
	for {
		if p.form != 0 {
			s.at = c.at
			e, ok, err := c.element()
			if ok || err != nil {
				return e, err
			}
		}
		if c.left == 0 {
			c.open = false
			return Element{}, io.EOF
		}
		if err := c.unpack(s); err != nil {
			return Element{}, err
		}
		if p.form == 0 {
			return Element{Text: p.b}, nil
		}
	}
}

// element returns the next element of the current packed value. ok is false after the last one.
func (c *container) element() (e Element, ok bool, err error) {
	p := &c.packed
	before := int64(math.MinInt64)
	if p.form == intset && p.read > 0 {
		before = little(p.b[p.last : p.last+p.wide])
	}
	first, ok, err := p.next()
	if !ok || err != nil {
		return Element{}, false, err
	}
	at := p.last
	e.Text = first.bytes(&c.textSpace)
	switch {
	case p.form == intset:
		if first.n < before {
			return Element{}, false, p.damaged("%d comes after %d", first.n, before)
		}
		e.Twice = p.read > 1 && first.n == before
	case c.shape != List:
		e.Twice = c.seen.add(p, e.Text, at)
	}
	if c.shape != Hash && c.shape != SortedSet {
		return e, true, nil
	}
	second, ok, err := p.next()
	if err == nil && !ok {
		err = p.damaged("the last element is incomplete")
	}
	if err != nil {
		return Element{}, false, err
	}
	switch {
	case c.shape == Hash:
		e.Value = second.bytes(&c.valueSpace)
		if c.typ == typeExpiringListpack {
			e.Deadline, err = p.deadline()
		}
	case second.number:
		e.Score = float64(second.n)
	default:
		e.Score, err = parseScore(second.text)
	}
	return e, err == nil, err
}
