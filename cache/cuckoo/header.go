package cuckoo

import (
	"encoding/binary"
	"errors"
	"math"
	"math/bits"

	"duva/cache/module"
)

var le = binary.LittleEndian

// HeaderBytes is the length of a value's header.
const HeaderBytes = 38

// RedisBloom's limits.
const (
	maxCapacity   = 1 << 30
	maxBucketSize = 255
	maxIterations = 65535
	maxExpansion  = 32768
	maxLayers     = 65535
)

// header is the first part of a value.
type header struct {
	items      uint64
	buckets    uint64 // in the first layer; a power of two
	deletions  uint64 // since the last compaction
	layers     uint64
	bucketSize uint64
	iterations uint64 // the most fingerprints that one insertion may move
	expansion  uint64 // ratio of each layer's size to the previous layer's; a power of two, or 0 for a fixed size
}

func (h *header) appendTo(b []byte) []byte {
	b = le.AppendUint64(le.AppendUint64(b, h.items), h.buckets)
	b = le.AppendUint64(le.AppendUint64(b, h.deletions), h.layers)
	b = le.AppendUint16(le.AppendUint16(b, uint16(h.bucketSize)), uint16(h.iterations))
	return le.AppendUint16(b, uint16(h.expansion))
}

func (h *header) decode(b []byte) {
	h.items, h.buckets, h.deletions, h.layers = le.Uint64(b), le.Uint64(b[8:]), le.Uint64(b[16:]), le.Uint64(b[24:])
	h.bucketSize, h.iterations = uint64(le.Uint16(b[32:])), uint64(le.Uint16(b[34:]))
	h.expansion = uint64(le.Uint16(b[36:]))
}

// ReserveArgs returns the arguments with which CF.RESERVE creates an empty filter like the given one. It reads only the
// first HeaderBytes of the value.
func ReserveArgs(value []byte) (capacity, bucketSize, iterations, expansion int64) {
	var h header
	h.decode(value)
	return int64(h.buckets * h.bucketSize), int64(h.bucketSize), int64(h.iterations), int64(h.expansion)
}

var errTooLarge = errors.New("the filter is larger than 512 MiB")

// check validates a header from an untrusted source, and returns the length of its value.
func (h *header) check() (length int, err error) {
	switch {
	case h.bucketSize == 0 || h.bucketSize > maxBucketSize:
		return 0, errors.New("the filter has an impossible bucket size")
	case h.iterations == 0 || h.iterations > maxIterations:
		return 0, errors.New("the filter has an impossible number of iterations")
	case h.expansion > maxExpansion || bits.OnesCount64(h.expansion) > 1:
		return 0, errors.New("the filter has an impossible expansion")
	case bits.OnesCount64(h.buckets) != 1:
		return 0, errors.New("the number of buckets is not a power of two")
	case h.layers == 0 || h.layers > maxLayers || h.layers > 1 && h.expansion == 0:
		return 0, errors.New("the filter has an impossible number of layers")
	case h.items > math.MaxInt64/2 || h.deletions > math.MaxInt64/2:
		return 0, errors.New("the filter has an impossible number of items")
	case h.buckets > (module.MaxBytes-HeaderBytes)/h.bucketSize:
		return 0, errTooLarge
	}
	l := h.oldest()
	for range h.layers - 1 {
		if !h.fitsAfter(l) {
			return 0, errTooLarge
		}
		l = h.newer(l)
	}
	return l.end, nil
}

// layer locates the slots of a layer in the value.
type layer struct {
	start, end int
	buckets    uint64
}

func (h *header) oldest() layer {
	return layer{HeaderBytes, HeaderBytes + int(h.buckets*h.bucketSize), h.buckets}
}

// newest returns the last layer, given the length of the value.
func (h *header) newest(length int) layer {
	buckets := h.buckets << (uint64(h.shift()) * (h.layers - 1))
	return layer{length - int(buckets*h.bucketSize), length, buckets}
}

// newer returns the layer after l. The result is meaningless if there is none.
func (h *header) newer(l layer) layer {
	return layer{l.end, l.end + (l.end-l.start)<<h.shift(), l.buckets << h.shift()}
}

// older returns the layer before l. The result is meaningless if there is none.
func (h *header) older(l layer) layer {
	return layer{l.start - (l.end-l.start)>>h.shift(), l.start, l.buckets >> h.shift()}
}

func (h *header) shift() int { return bits.Len64(h.expansion >> 1) }

// fitsAfter reports whether a value has room for a layer after l.
func (h *header) fitsAfter(l layer) bool {
	return uint64(l.end)+uint64(l.end-l.start)*h.expansion <= module.MaxBytes
}

// canGrow reports whether the filter can add a layer after l, its newest.
func (h *header) canGrow(l layer) bool {
	return h.expansion > 0 && h.layers < maxLayers && h.fitsAfter(l)
}
