package rdb

import (
	"fmt"
	"io"
)

// This file reads the idempotency state of XADD IDMP, which comes at the end of a stream of type 26 or 27:
//
//	seconds, maximum number of message names, producer count, producers..., messages added, duplicates
//	producer: name, message count, then for each message its name and its entry ID as two lengths

// window reads the header of the idempotency state. It returns io.EOF if the state is empty and has the default limits.
func (r *streamReader) window(s *source) (Element, error) {
	s.begin()
	limits, err := twoLengths(s)
	if err != nil {
		return Element{}, err
	}
	seconds, names := limits[0], limits[1]
	if seconds < 1 || seconds > MaxStreamWindowSeconds || names < 1 || names > MaxStreamWindowNames {
		return Element{}, fmt.Errorf("%w stream: it keeps %d names of messages for %d seconds",
			ErrPacked, names, seconds)
	}
	if r.producers, err = s.announced("producers of a stream", 2); err != nil {
		return Element{}, err
	}
	if r.producers == 0 {
		counters, err := twoLengths(s)
		if err != nil {
			return Element{}, err
		}
		if counters == [2]uint64{} && limits == [2]uint64{StreamWindowSeconds, StreamWindowNames} {
			return Element{}, io.EOF
		}
		r.counters = []uint64{counters[0], counters[1]}
	}
	return r.element(StreamWindow, nil, seconds, names, uint64(r.producers)), nil
}

// idempotence returns the next element of the idempotency state. The header must already have been read.
func (r *streamReader) idempotence(s *source, space *[]byte) (Element, error) {
	s.begin()
	switch {
	case r.part == StreamCounters:
		return Element{}, io.EOF
	case r.counters != nil:
		return r.element(StreamCounters, nil, r.counters...), nil
	case r.messages == 0 && r.producers == 0:
		counters, err := twoLengths(s)
		return r.element(StreamCounters, nil, counters[:]...), err
	}
	name, err := s.text(space)
	if err != nil {
		return Element{}, err
	}
	if r.messages > 0 {
		r.messages--
		id, err := twoLengths(s)
		return r.element(StreamMessage, s.bytes(name), id[:]...), err
	}
	r.producers--
	r.messages, err = s.announced("messages of a producer", 3)
	return r.element(StreamProducer, s.bytes(name), uint64(r.messages)), err
}

func twoLengths(s *source) (n [2]uint64, err error) {
	if n[0], err = s.length(); err == nil {
		n[1], err = s.length()
	}
	return n, err
}
