package timeseries

import (
	"encoding/binary"
	"math"
	"sort"
)

// Sample is a value with its timestamp, which is never negative.
type Sample struct {
	Time  int64
	Value float64
}

// Options holds the settings of a series.
type Options struct {
	Retention    int64 // 0 keeps all samples
	IgnoreTime   int64
	IgnoreValue  float64
	ChunkBytes   int64
	Duplicates   Policy
	Uncompressed bool
}

// head is the last entry of a series. The package comment shows its layout.
type head []byte

const (
	tailSamplesAt   = 0
	policyAt        = 2
	flagsAt         = 3
	chunkBytesAt    = 4
	lastAt          = 8 // a copy of the newest sample, so that an append need not wait for the end of the tail
	retentionAt     = 24
	ignoreTimeAt    = 32
	ignoreValueAt   = 40
	sealedSamplesAt = 48
	sealedBytesAt   = 56
	tailAt          = 64

	sampleBytes = 16
)

const (
	uncompressedFlag = 1 << iota
	rulesFlag        // saves appends the search for the rules
)

func integer(b []byte) int64        { return int64(binary.LittleEndian.Uint64(b)) }
func putInteger(b []byte, n int64)  { binary.LittleEndian.PutUint64(b, uint64(n)) }
func double(b []byte) float64       { return math.Float64frombits(binary.LittleEndian.Uint64(b)) }
func putDouble(b []byte, v float64) { binary.LittleEndian.PutUint64(b, math.Float64bits(v)) }
func (h head) retention() int64     { return integer(h[retentionAt:]) }
func (h head) sealedSamples() int64 { return integer(h[sealedSamplesAt:]) }
func (h head) sealedBytes() int64   { return integer(h[sealedBytesAt:]) }
func (h head) tailSamples() int     { return int(binary.LittleEndian.Uint16(h[tailSamplesAt:])) }
func (h head) setTailSamples(n int) { binary.LittleEndian.PutUint16(h[tailSamplesAt:], uint16(n)) }
func (h head) hasRules() bool       { return h[flagsAt]&rulesFlag != 0 }
func (h head) uncompressed() bool   { return h[flagsAt]&uncompressedFlag != 0 }
func (h head) hasRoom() bool        { return tailAt+h.tailSamples()*sampleBytes < len(h) }
func (h head) time(i int) int64     { return integer(h[tailAt+i*sampleBytes:]) }
func (h head) sample(i int) Sample  { return Sample{h.time(i), double(h[tailAt+i*sampleBytes+8:])} }

func (h head) setFlag(flag byte, on bool) {
	if h[flagsAt] &^= flag; on {
		h[flagsAt] |= flag
	}
}

func (h head) options() Options {
	return Options{
		Retention:    h.retention(),
		IgnoreTime:   integer(h[ignoreTimeAt:]),
		IgnoreValue:  double(h[ignoreValueAt:]),
		ChunkBytes:   int64(binary.LittleEndian.Uint32(h[chunkBytesAt:])),
		Duplicates:   Policy(h[policyAt]),
		Uncompressed: h.uncompressed(),
	}
}

func (h head) setOptions(o Options) {
	putInteger(h[retentionAt:], o.Retention)
	putInteger(h[ignoreTimeAt:], o.IgnoreTime)
	putDouble(h[ignoreValueAt:], o.IgnoreValue)
	binary.LittleEndian.PutUint32(h[chunkBytesAt:], uint32(o.ChunkBytes))
	h[policyAt] = byte(o.Duplicates)
	h.setFlag(uncompressedFlag, o.Uncompressed)
}

// samples returns the number of stored samples, including hidden ones.
func (h head) samples() int64 { return h.sealedSamples() + int64(h.tailSamples()) }

// countSealed adds to the totals of the sealed blocks.
func (h head) countSealed(samples, bytes int) {
	putInteger(h[sealedSamplesAt:], h.sealedSamples()+int64(samples))
	putInteger(h[sealedBytesAt:], h.sealedBytes()+int64(bytes))
}

func (h head) last() (Sample, bool) {
	return Sample{integer(h[lastAt:]), double(h[lastAt+8:])}, h.tailSamples() > 0
}

func putSample(b []byte, s Sample) {
	putDouble(b[8:], s.Value)
	putInteger(b, s.Time)
}

// floor returns the oldest timestamp that retention does not hide.
func (h head) floor() int64 {
	last, _ := h.last()
	return floorOf(last.Time, h.retention())
}

func floorOf(last, retention int64) int64 {
	if retention == 0 {
		return 0
	}
	return max(last-retention, 0)
}

// search returns the position of the tail's first sample at or after t.
func (h head) search(t int64) int {
	n := h.tailSamples()
	if t > integer(h[lastAt:]) {
		return n
	} else if n == 0 || t <= h.time(0) {
		return 0
	}
	return sort.Search(n, func(i int) bool { return h.time(i) >= t })
}

// put replaces the tail's sample at a position, or inserts one there if the tail has room for it.
func (h head) put(i int, replace bool, s Sample) {
	b, n := h[tailAt+i*sampleBytes:], h.tailSamples()
	if !replace {
		copy(b[sampleBytes:], b[:(n-i)*sampleBytes])
		n++
		h.setTailSamples(n)
	}
	if putSample(b, s); i == n-1 {
		putSample(h[lastAt:], s)
	}
}

// covers reports whether a timestamp belongs in the tail, rather than in a sealed block.
func (h head) covers(t int64) bool {
	return t >= integer(h[lastAt:]) || h.sealedSamples() == 0 || t >= h.time(0)
}

// ignores reports whether IGNORE drops a sample that is not older than the last one. It applies only under PolicyLast.
func (h head) ignores(s, last Sample) bool {
	return s.Time-last.Time <= integer(h[ignoreTimeAt:]) && math.Abs(s.Value-last.Value) <= double(h[ignoreValueAt:])
}
