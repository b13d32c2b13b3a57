package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"slices"
)

// StreamPart says what an element of a stream is. It is the first byte of Element.Text. The elements of a stream have this
// order, and Element.Value has numbers of 8 bytes, the least significant byte first: see AppendNumbers.
//
//	part      after the part in Text   Value
//	Start                              number of nodes
//	Node      id of the node           a listpack with entries: see streamnode.go
//	Head                               entries; last id; id of the first entry; greatest id deleted; entries ever added; groups
//	Group     name                     last id delivered; entries read, -1 if unknown; pending entries
//	Pending   id of the entry          time of the last delivery; number of deliveries
//	Consumer  name                     times of the last attempt and of the last success; pending entries; consumers of the group
//	Owned     id of a pending entry
//	Released  id of a pending entry    released entries of the group
//	Window                             seconds for which the name of a message is kept; most names of a producer; producers
//	Producer  name                     its messages
//	Message   name                     id of its entry
//	Counters                           messages with a name that were added; duplicates
//
// The pending entries of a group follow it, then each consumer with the ids of its own, and then those that XNACK has released. The parts
// from Window on are the state of XADD IDMP. A stream whose state is the initial one has none of them. An id is two numbers: milliseconds and
// a sequence number. In Text, they have 16 bytes with the most significant first.
type StreamPart = byte

// The constants are in the order of the elements.
const (
	StreamStart StreamPart = iota
	StreamNode
	StreamHead
	StreamGroup
	StreamPending
	StreamConsumer
	StreamOwned
	StreamReleased
	StreamWindow
	StreamProducer
	StreamMessage
	StreamCounters
)

// The window of XADD IDMP that a stream has if its dump states none, and the greatest one that Redis loads.
const (
	StreamWindowSeconds, MaxStreamWindowSeconds = 100, 86400
	StreamWindowNames, MaxStreamWindowNames     = 100, 10000
)

// StreamType returns the oldest type that holds the elements of a stream.
func StreamType(parts []Element) Type {
	if slices.ContainsFunc(parts, func(e Element) bool { return e.Text[0] >= StreamReleased }) {
		return TypeStreamExtended
	}
	return TypeStream
}

const streamIDBytes = 16

// AppendNumbers appends numbers to the Value of an element of a stream.
func AppendNumbers(dst []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		dst = binary.LittleEndian.AppendUint64(dst, n)
	}
	return dst
}

// Number returns one of the numbers in the Value of an element of a stream.
func Number(value []byte, i int) uint64 { return binary.LittleEndian.Uint64(value[8*i:]) }

// The numbers of streams in Redis's types. Source: redis src/rdb.h.
const (
	typeStream1 = 15 // groups have no counters
	typeStream3 = 21 // consumers have two times
	typeStream4 = 26 // the state of XADD IDMP follows the groups
	typeStream5 = 27 // the entries that XNACK has released follow the consumers of each group
)

// streamEncoder appends a stream. A file has the length of a list before it, also if it is empty, but the elements have it within its items.
type streamEncoder struct {
	typ        Type
	pending    uint64 // pending entries of the group that are yet to come
	uncounted  bool   // the number of the group's consumers comes after them
	unreleased bool   // the number of the group's released entries is yet to come
	counted    bool   // the state of XADD IDMP is complete
}

func (u *streamEncoder) append(e *Encoder, dst []byte, el *Element) []byte {
	part, text, v := el.Text[0], el.Text[1:], el.Value
	if part >= StreamReleased && u.typ != typeStream5 {
		panic(fmt.Sprintf("rdb: %v cannot hold the part %d", u.typ, part))
	}
	if u.uncounted && u.pending == 0 {
		consumers := uint64(0)
		if part == StreamConsumer {
			consumers = Number(v, 3)
		}
		dst = appendLength(dst, consumers)
		u.uncounted = false
	}
	if u.unreleased && (part == StreamGroup || part >= StreamReleased) {
		released := uint64(0)
		if part == StreamReleased {
			released = Number(v, 0)
		}
		dst = appendLength(dst, released)
		u.unreleased = false
	}
	switch part {
	case StreamNode:
		if u.typ == typeStream5 && !e.ActiveTimes { // only Redis 8.8 reads this type, and a replica needs the bytes as they are
			v = withShortBacks(v)
		}
		dst = e.appendString(dst, text)
		dst = e.appendString(dst, v)
	case StreamStart, StreamHead, StreamWindow, StreamCounters:
		dst = appendLengths(dst, v)
		u.counted = part == StreamCounters
	case StreamGroup:
		dst = appendLengths(e.appendString(dst, text), v)
		u.pending, u.uncounted, u.unreleased = Number(v, 3), true, u.typ == typeStream5
	case StreamPending:
		dst = append(append(dst, text...), v[:8]...)
		dst = appendLength(dst, Number(v, 1))
		u.pending--
	case StreamConsumer:
		dst = append(e.appendString(dst, text), v[:8]...)
		if u.typ >= typeStream3 {
			dst = append(dst, v[8:16]...)
		}
		dst = appendLength(dst, Number(v, 2))
	case StreamOwned, StreamReleased:
		dst = append(dst, text...)
	case StreamProducer, StreamMessage:
		dst = appendLengths(e.appendString(dst, text), v)
	}
	return dst
}

// appendLengths appends all numbers in the Value of an element.
func appendLengths(dst, value []byte) []byte {
	for i := range len(value) / 8 {
		dst = appendLength(dst, Number(value, i))
	}
	return dst
}

// end appends the lists at the end that are empty, and the initial state of XADD IDMP if the stream has no other.
func (u *streamEncoder) end(dst []byte) []byte {
	if u.uncounted {
		dst = append(dst, 0)
	}
	if u.unreleased {
		dst = append(dst, 0)
	}
	if u.typ == typeStream5 && !u.counted {
		dst = append(appendLength(appendLength(dst, StreamWindowSeconds), StreamWindowNames), 0, 0, 0)
	}
	return dst
}

// streamReader reads a stream, part after part.
type streamReader struct {
	typ   Type
	begun bool
	part  StreamPart          // the last one that was read
	nodes int64               // yet to come, like the following
	live  liveEntries         // in the nodes so far
	top   streamID            // the last id, according to the head
	last  [streamIDBytes]byte // the last id that was read

	groups, pending, consumers, owned int64
	all                               int64 // consumers of the group
	unowned                           int64 // pending entries of the group without a consumer so far
	inGroup                           bool  // the end of a group has yet to be read
	released, allReleased             int64 // entries of the group without a consumer

	producers, messages int64
	counters            []uint64 // those of XADD IDMP, if they were read before their turn

	text, value []byte
}

func (r *streamReader) begin(t Type, nodes int64) {
	*r = streamReader{typ: t, part: StreamStart, nodes: nodes, text: r.text, value: r.value}
}

// next returns the next element, or io.EOF after the last one.
func (r *streamReader) next(s *source, space *[]byte) (Element, error) {
	switch {
	case r.part >= StreamWindow:
		return r.idempotence(s, space)
	case !r.begun:
		r.begun = true
		return r.element(StreamStart, nil, uint64(r.nodes)), nil
	case r.part < StreamHead && r.nodes > 0:
		r.nodes--
		return r.node(s, space)
	case r.part < StreamHead:
		return r.head(s)
	case r.pending > 0:
		r.pending--
		id, err := r.id(s)
		if err != nil {
			return Element{}, err
		}
		at, err := s.fixed(8)
		if err != nil {
			return Element{}, err
		}
		deliveries, err := s.length()
		return r.element(StreamPending, id, at, deliveries), err
	case r.part == StreamGroup || r.part == StreamPending:
		n, err := s.announced("parts of a stream", 1+8+1)
		if err != nil {
			return Element{}, err
		}
		if r.consumers, r.all, r.part = n, n, StreamConsumer; n == 0 && r.unowned > 0 && r.typ < typeStream5 {
			return Element{}, fmt.Errorf("%w stream: a group has pending entries, but no consumer", ErrPacked)
		}
		return r.next(s, space)
	case r.owned > 0:
		r.owned--
		id, err := r.id(s)
		return r.element(StreamOwned, id), err
	case r.consumers > 0:
		return r.consumer(s, space)
	case r.inGroup:
		s.begin()
		n, err := s.announced("parts of a stream", streamIDBytes)
		if err != nil {
			return Element{}, err
		}
		if r.inGroup, r.released, r.allReleased = false, n, n; n != r.unowned {
			return Element{}, errUnowned
		}
		return r.next(s, space)
	case r.released > 0:
		r.released--
		id, err := r.id(s)
		return r.element(StreamReleased, id, uint64(r.allReleased)), err
	case r.groups > 0:
		r.groups--
		r.inGroup = r.typ >= typeStream5
		return r.group(s, space)
	case r.typ >= typeStream4:
		return r.window(s)
	}
	return Element{}, io.EOF
}

// element returns an element whose text consists of its part and other bytes.
func (r *streamReader) element(part StreamPart, text []byte, numbers ...uint64) Element {
	r.part = part
	r.text = append(append(r.text[:0], part), text...)
	r.value = AppendNumbers(r.value[:0], numbers...)
	return Element{Text: r.text, Value: r.value}
}

// id reads an id, which must not be 0-0.
func (r *streamReader) id(s *source) ([]byte, error) {
	s.begin()
	t, err := s.raw(streamIDBytes)
	if err != nil {
		return nil, err
	}
	copy(r.last[:], s.bytes(t)) // the buffer may move before the caller uses the id
	return r.last[:], checkStreamID(r.last[:])
}

func checkStreamID(id []byte) error {
	if len(id) != streamIDBytes || [streamIDBytes]byte(id) == [streamIDBytes]byte{} {
		return fmt.Errorf("%w stream: invalid id %x", ErrPacked, id)
	}
	return nil
}

func (r *streamReader) node(s *source, space *[]byte) (Element, error) {
	s.begin()
	at := s.offset()
	id, err := s.text(&r.text)
	if err != nil {
		return Element{}, err
	}
	s.at = at
	if err := checkStreamID(s.bytes(id)); err != nil {
		return Element{}, err
	}
	if string(s.bytes(id)) <= string(r.last[:]) {
		return Element{}, fmt.Errorf("%w stream: the nodes are not in their order", ErrPacked)
	}
	copy(r.last[:], s.bytes(id))
	s.begin()
	at = s.offset()
	list, err := s.text(space)
	if err != nil {
		return Element{}, err
	}
	s.at = at
	node := streamID{binary.BigEndian.Uint64(r.last[:]), binary.BigEndian.Uint64(r.last[8:])}
	if err := r.live.add(node, s.bytes(list)); err != nil {
		return Element{}, err
	}
	e := r.element(StreamNode, r.last[:])
	e.Value = s.bytes(list)
	return e, nil
}

// head reads the numbers behind the nodes. An old type lacks some, for which Redis takes the same values.
func (r *streamReader) head(s *source) (Element, error) {
	const length, lastMs, lastSeq, firstMs, firstSeq, added, groups = 0, 1, 2, 3, 4, 7, 8
	var v [groups + 1]uint64
	from := s.offset()
	for i := range v {
		if r.typ == typeStream1 && firstMs <= i && i <= added {
			continue
		}
		var err error
		if v[i], err = s.length(); err != nil {
			return Element{}, err
		}
	}
	if r.typ == typeStream1 {
		v[firstMs], v[firstSeq], v[added] = r.live.first[0], r.live.first[1], v[length]
	}
	s.at = from
	if v[length] != uint64(r.live.n) || v[added] > math.MaxInt64 {
		return Element{}, fmt.Errorf("%w stream: it announces %d entries and has %d", ErrPacked, v[length], r.live.n)
	}
	if r.top = (streamID{v[lastMs], v[lastSeq]}); r.top.less(r.live.last) {
		return Element{}, fmt.Errorf("%w stream: its last id is less than that of an entry", ErrPacked)
	}
	if most := s.size - s.offset(); v[groups] > math.MaxInt64 || s.size > 0 && int64(v[groups]) > most {
		return Element{}, fmt.Errorf("%w: %d groups of a stream announced", ErrTruncated, v[groups])
	}
	r.groups = int64(v[groups])
	return r.element(StreamHead, nil, v[:]...), nil
}

func (r *streamReader) group(s *source, space *[]byte) (Element, error) {
	s.begin()
	at := s.offset()
	name, err := s.text(space)
	if err != nil {
		return Element{}, err
	}
	var id streamID
	for i := range id {
		if id[i], err = s.length(); err != nil {
			return Element{}, err
		}
	}
	read := r.readUntil(id)
	if r.typ != typeStream1 {
		if read, err = s.length(); err != nil {
			return Element{}, err
		}
	}
	if r.pending, err = s.announced("parts of a stream", streamIDBytes+8+1); err != nil {
		return Element{}, err
	}
	r.unowned = r.pending
	e := r.element(StreamGroup, s.bytes(name), id[0], id[1], read, uint64(r.pending))
	s.at = at
	return e, nil
}

// readUntil returns the number of entries up to an id, or -1 if it is unknown. An old type does not have it.
func (r *streamReader) readUntil(id streamID) uint64 {
	switch {
	case r.live.n == 0 || id == streamID{}:
		return 0
	case id == r.top:
		return uint64(r.live.n)
	case id == r.live.first:
		return 1
	case id.less(r.live.first):
		return 0
	}
	return math.MaxUint64
}

func (r *streamReader) consumer(s *source, space *[]byte) (Element, error) {
	s.begin()
	at := s.offset()
	name, err := s.text(space)
	if err != nil {
		return Element{}, err
	}
	seen, err := s.fixed(8)
	active := seen
	if err == nil && r.typ >= typeStream3 {
		active, err = s.fixed(8)
	}
	if err != nil {
		return Element{}, err
	}
	if r.owned, err = s.announced("parts of a stream", streamIDBytes); err != nil {
		return Element{}, err
	}
	s.at = at
	r.consumers--
	if r.unowned -= r.owned; r.unowned < 0 || r.consumers == 0 && r.unowned > 0 && r.typ < typeStream5 {
		return Element{}, errUnowned
	}
	return r.element(StreamConsumer, s.bytes(name), seen, active, uint64(r.owned), uint64(r.all)), nil
}
