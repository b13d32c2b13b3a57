package bloom

import (
	"encoding/binary"
	"errors"
	"math"

	"duva/cache/internal/module"
)

// layer describes one Bloom filter of fixed size. Its encoding has the fields up to power in this order.
type layer struct {
	bytes       uint64
	bits        uint64 // at most 8 * bytes
	items       uint64
	rate        float64 // of false positives, when the layer is full
	bitsPerItem float64 // only for dumps
	hashes      uint32  // bits that an item sets
	capacity    uint64
	power       uint8 // only for dumps: not 0 if an old RedisBloom has rounded bits up to this power of two

	at int // the offset of the encoding in the value; the bits follow it
}

const (
	layerBytes = 53

	// maxHashes and maxLayers limit the work for one item. Both are beyond the point where a rate that halves becomes 0.
	maxHashes = 1100
	maxLayers = 1100

	// maxCount limits the capacity and the items of a layer, so that neither their sums nor an expansion can overflow.
	maxCount = 1 << 40

	// maxLeastBits is 64 KiB less a word, because a power of two has the most short cycles of steps. It suffices for a rate of 1e-6.
	maxLeastBits = 1<<19 - 64
)

var le = binary.LittleEndian

// newLayer returns an empty layer that follows a number of others, and false if no value can hold it.
func newLayer(capacity uint64, rate float64, before int) (layer, bool) {
	if rate <= 0 || capacity > maxCount {
		return layer{}, false
	}
	// The optimum has -ln(rate)/ln(2)² bits for each item. RedisBloom has these digits of the constants.
	l := layer{capacity: capacity, rate: rate, bitsPerItem: -ln(rate) / 0.480453013918201}
	l.hashes = uint32(math.Ceil(0.693147180559945 * l.bitsPerItem))
	l.bits = (uint64(max(float64(capacity)*l.bitsPerItem, l.leastBits(before))) + 63) &^ 63
	l.bytes = l.bits / 8
	return l, l.bytes <= module.MaxBytes
}

// leastBits returns the size that a small layer needs to keep a low rate, which RedisBloom's sizes miss a
// hundredfold. The step of one item in about bits is a multiple of bits. Such an item tests only one bit, which is
// set with the probability hashes·capacity/bits. The n-th layer gets enough bits to keep these errors below 1/(4n²) of the
// rate of the first, as far as maxLeastBits allows.
func (l *layer) leastBits(before int) float64 {
	firstRate := math.Ldexp(l.rate, before)
	return min(2*float64(before+1)*math.Sqrt(float64(l.hashes)*float64(l.capacity)/firstRate), maxLeastBits)
}

// ln returns the natural logarithm of a positive number. Unlike math.Log, it is equal on all architectures: the conversions
// keep the compiler from fusing a product with a sum.
func ln(x float64) float64 {
	fraction, exponent := math.Frexp(x)
	if fraction < 1/math.Sqrt2 {
		fraction, exponent = fraction+fraction, exponent-1
	}
	// ln(fraction) = 2·(s + s³/3 + s⁵/5 + ...), and |s| < 0.18.
	s, sum := (fraction-1)/(fraction+1), 0.0
	for n := 25.0; n > 0; n -= 2 {
		sum = float64(sum*s*s) + 2/n
	}
	return math.FMA(float64(exponent), math.Ln2, sum*s)
}

// check returns an error unless the commands can rely on a layer that comes from outside.
func (l *layer) check() error {
	switch {
	case l.bytes > module.MaxBytes:
		return errTooLarge
	case l.bits == 0 || l.bits > 8*l.bytes || l.power != 0 && l.bits != 1<<l.power:
		return errors.New("the bits of a layer do not match its size")
	case l.hashes == 0 || l.hashes > maxHashes:
		return errors.New("a layer has an impossible number of hash functions")
	case !(l.rate > 0 && l.rate < 1):
		return errors.New("the error rate of a layer is not between 0 and 1")
	case l.capacity == 0 || l.capacity > maxCount || l.items > maxCount:
		return errors.New("a layer has an impossible capacity or number of items")
	}
	return nil
}

// start and end return the offsets in the value between which the layer's bits lie.
func (l *layer) start() int { return l.at + layerBytes }
func (l *layer) end() int   { return l.start() + int(l.bytes) }

// room returns the number of items that the layer can still take.
func (l *layer) room() uint64 { return l.capacity - min(l.items, l.capacity) }

func (l *layer) appendTo(b []byte) []byte {
	for _, n := range [...]uint64{l.bytes, l.bits, l.items, math.Float64bits(l.rate), math.Float64bits(l.bitsPerItem)} {
		b = le.AppendUint64(b, n)
	}
	b = le.AppendUint32(b, l.hashes)
	return append(le.AppendUint64(b, l.capacity), l.power)
}

// decodeLayer is the reverse of appendTo, for the layer at an offset of the value.
func decodeLayer(b []byte, at int) layer {
	return layer{
		bytes: le.Uint64(b), bits: le.Uint64(b[8:]), items: le.Uint64(b[16:]),
		rate: math.Float64frombits(le.Uint64(b[24:])), bitsPerItem: math.Float64frombits(le.Uint64(b[32:])),
		hashes: le.Uint32(b[40:]), capacity: le.Uint64(b[44:]), power: b[52],
		at: at,
	}
}
