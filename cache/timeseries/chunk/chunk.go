// Package chunk reads and writes the compressed chunks of RedisTimeSeries. RDB files hold series in this form, and
// package block falls back on it for samples that have no short decimal form.
//
// A chunk is a sequence of bits. Bit n is bit n mod 8 of byte n div 8, and numbers are stored lowest bit first. The
// first sample takes no bits. Each later one is a time code followed by a value code.
//
// The time code is the change in the difference between timestamps, which starts at 0. It consists of up to six 1
// bits, a 0 bit unless there were six, and a number in two's complement:
//
//	1 bits              0  1  2   3   4   5   6
//	bits in the number  0  5  8  11  15  32  64
//
// The value code is the XOR of the value's bits with those of the previous value:
//
//	0                                     the same value
//	1 0 bits                              the XOR lies within the current window
//	1 1 leading(5) length-1(6) bits       a new window, which has that many leading zeros
package chunk

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// State describes the end of a chunk. Redis stores it, and needs it to append another sample.
type State struct {
	Bits              int   // the length of the chunk
	Gap               int64 // the difference between the last two timestamps
	Leading, Trailing int   // the zeros on both sides of the current window
}

// Empty is the state of a chunk that has at most one sample.
var Empty = State{Leading: 32, Trailing: 32}

// timeBits holds the length of a time code's number, indexed by the number of 1 bits before it.
var timeBits = [...]int{0, 5, 8, 11, 15, 32, 64}

const longestPrefix = len(timeBits) - 1

// Append appends the codes of all samples but the first to dst, padded with zeros to a whole byte.
func Append(dst []byte, times []int64, values []float64) ([]byte, State) {
	w, s := writer{bytes: dst}, Empty
	for i := 1; i < len(times); i++ {
		gap := times[i] - times[i-1]
		w.time(gap - s.Gap)
		s.Gap = gap
		w.value(math.Float64bits(values[i])^math.Float64bits(values[i-1]), &s)
	}
	s.Bits = 8*(len(w.bytes)-len(dst)) + w.pending
	end := len(w.bytes) + (w.pending+7)/8
	return binary.LittleEndian.AppendUint64(w.bytes, w.word)[:end], s
}

// LeastBytes returns a lower bound for the length of a chunk with these values. It is much faster than Append.
func LeastBytes(values []float64) int {
	n := 0
	for i := 1; i < len(values); i++ {
		n += 2
		if x := math.Float64bits(values[i]) ^ math.Float64bits(values[i-1]); x != 0 {
			n += 1 + bits.Len64(x) - bits.TrailingZeros64(x)
		}
	}
	return n / 8
}

type writer struct {
	bytes   []byte
	word    uint64 // the bits that follow bytes
	pending int    // their number, less than 64
}

// write appends the lowest n bits of x. Its other bits must be 0.
func (w *writer) write(x uint64, n int) {
	w.word |= x << w.pending
	if w.pending += n; w.pending >= 64 {
		w.bytes = binary.LittleEndian.AppendUint64(w.bytes, w.word)
		w.pending -= 64
		w.word = x >> (n - w.pending)
	}
}

func (w *writer) time(change int64) {
	ones := 0
	for signed(uint64(change), timeBits[ones]) != change {
		ones++
	}
	w.write(1<<ones-1, min(ones+1, longestPrefix))
	w.write(uint64(change)&(1<<timeBits[ones]-1), timeBits[ones])
}

func (w *writer) value(xor uint64, s *State) {
	if xor == 0 {
		w.write(0, 1)
		return
	}
	const windowBits = 5 + 6
	leading, trailing := min(bits.LeadingZeros64(xor), 31), bits.TrailingZeros64(xor)
	if leading >= s.Leading && trailing >= s.Trailing && leading+trailing-s.Leading-s.Trailing <= windowBits {
		w.write(0b01, 2)
	} else {
		s.Leading, s.Trailing = leading, trailing
		w.write(uint64(0b11|leading<<2|(63-leading-trailing)<<7), 2+windowBits)
	}
	w.write(xor>>s.Trailing, 64-s.Leading-s.Trailing)
}

// signed interprets the lowest n bits of x as a number in two's complement.
func signed(x uint64, n int) int64 { return int64(x<<(64-n)) >> (64 - n) }

// Reader decodes a chunk. It accepts any bytes, and reads zeros past their end.
type Reader struct {
	State
	Time  int64   // the current sample's timestamp
	Value float64 // the current sample's value

	data []byte
}

// NewReader returns a reader whose current sample is the first one.
func NewReader(data []byte, time int64, value float64) Reader {
	return Reader{State: Empty, Time: time, Value: value, data: data}
}

// Next moves to the next sample. It returns false if the sample's code is invalid or extends past the data.
func (r *Reader) Next() bool {
	ones := min(bits.TrailingZeros64(^r.peek()), longestPrefix)
	r.Bits += min(ones+1, longestPrefix)
	if n := timeBits[ones]; n > 0 {
		r.Gap += signed(r.read(n), n)
	}
	r.Time += r.Gap

	code := r.peek()
	switch code & 0b11 {
	case 0b01:
		r.Bits += 2
	case 0b11:
		r.Bits += 2 + 5 + 6
		leading, length := int(code>>2&31), int(code>>7&63)+1
		if leading+length > 64 {
			return false
		}
		r.Leading, r.Trailing = leading, 64-leading-length
	default:
		r.Bits++
		return r.Bits <= 8*len(r.data)
	}
	r.Value = math.Float64frombits(math.Float64bits(r.Value) ^ r.read(64-r.Leading-r.Trailing)<<r.Trailing)
	return r.Bits <= 8*len(r.data)
}

// peek returns at least the next 56 bits.
func (r *Reader) peek() uint64 {
	at := r.Bits / 8
	if at+8 <= len(r.data) {
		return binary.LittleEndian.Uint64(r.data[at:]) >> (r.Bits % 8)
	}
	var last [8]byte
	copy(last[:], r.data[min(at, len(r.data)):])
	return binary.LittleEndian.Uint64(last[:]) >> (r.Bits % 8)
}

func (r *Reader) read(n int) uint64 {
	if n > 56 {
		low := r.read(32)
		return low | r.read(n-32)<<32
	}
	x := r.peek() & (1<<n - 1)
	r.Bits += n
	return x
}
