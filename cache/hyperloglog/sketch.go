package hyperloglog

import (
	"encoding/binary"
	"errors"
	"math/bits"

	"duva/cache/internal/murmur"
)

const (
	header      = 16
	registers   = 1 << indexBits
	indexBits   = 14
	denseBytes  = header + registers*6/8
	mostZeros   = 64 - indexBits
	outdated    = 0x80 // in the last byte of the estimate
	dense       = 0    // encodings
	sparse      = 1
	mostSparse  = 32 // the highest register in a sparse sketch
	encodingAt  = 4
	estimateAt  = 8
	SparseBytes = 3000 // the default length up to which a sketch stays sparse
)

// ErrDamaged means that the runs of a sparse sketch do not have 16384 registers.
var ErrDamaged = errors.New("damaged sketch")

// New appends an empty sketch.
func New(to []byte) []byte {
	const all = registers - 1
	to = append(to, "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"...)
	return append(to, 0x40|all>>8, all&0xff)
}

// Valid reports whether b looks like a sketch. Its runs may still be damaged.
func Valid(b []byte) bool {
	return len(b) >= header && string(b[:encodingAt]) == "HYLL" && (b[encodingAt] == sparse || b[encodingAt] == dense && len(b) == denseBytes)
}

// Dense reports whether a sketch is dense. Then its length never changes.
func Dense(b []byte) bool { return b[encodingAt] == dense }

// Estimate returns the result of the last count. It reports whether no element has been added since.
func Estimate(b []byte) (n uint64, ok bool) {
	return binary.LittleEndian.Uint64(b[estimateAt:]), b[header-1]&outdated == 0
}

// SetEstimate stores the result of a count.
func SetEstimate(b []byte, n uint64) { binary.LittleEndian.PutUint64(b[estimateAt:], n) }

// Outdate notes that the stored estimate is not valid any more.
func Outdate(b []byte) { b[header-1] |= outdated }

// place returns the register of an element, and the value that it has at least.
func place(element []byte) (index int, value byte) {
	h := hash(element)
	return int(h & (registers - 1)), byte(bits.TrailingZeros64(h>>indexBits|1<<mostZeros)) + 1
}

// Raises reports whether adding an element would change a dense sketch.
func Raises(b []byte, element []byte) bool {
	index, value := place(element)
	return register(b[header:], index) < value
}

// Add adds an element to a sketch, which it may overwrite, and reports whether a register has changed. most is the length up to which a
// sketch stays sparse. If the sketch is damaged, Add returns ErrDamaged, and the sketch stays as it was.
func Add(b, element []byte, most int) (sketch []byte, changed bool, err error) {
	index, value := place(element)
	e := editor{b: b, most: most}
	if Dense(b) {
		changed = raise(b[header:], index, value)
	} else {
		changed, err = e.raise(index, value)
	}
	if changed {
		Outdate(e.b)
	}
	return e.b, changed, err
}

// register returns a register of a dense sketch without its header.
func register(b []byte, i int) byte {
	at := i * 6
	x := uint(b[at/8])
	if at%8 > 2 {
		x |= uint(b[at/8+1]) << 8
	}
	return byte(x>>(at%8)) & 63
}

// raise sets a register of a dense sketch without its header, unless it has a higher value.
func raise(b []byte, i int, value byte) bool {
	if register(b, i) >= value {
		return false
	}
	at := i * 6
	b[at/8] = b[at/8]&^(63<<(at%8)) | value<<(at%8)
	if at%8 > 2 {
		b[at/8+1] = b[at/8+1]&^(63>>(8-at%8)) | value>>(8-at%8)
	}
	return true
}

// ToDense returns a dense copy of a sketch, or the sketch itself if it is dense.
func ToDense(b []byte) ([]byte, error) {
	if Dense(b) {
		return b, nil
	}
	var all Registers
	if err := all.Merge(b); err != nil {
		return b, err
	}
	to := make([]byte, denseBytes)
	copy(to, b[:header])
	to[encodingAt] = dense
	all.pack(to[header:])
	return to, nil
}

// hash returns the hash of an element, with the seed of Redis.
func hash(b []byte) uint64 { return murmur.Sum64(b, 0xadc83b19) }
