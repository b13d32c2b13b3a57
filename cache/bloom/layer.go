package bloom

import (
	"encoding/binary"
	"errors"
	"math"

	"duva/cache/module"
)

// layer describes one fixed-size Bloom filter. Its encoding contains the fields from bytes through power, in this
// order.
type layer struct {
	bytes       uint64
	bits        uint64 // at most 8 * bytes
	items       uint64
	rate        float64 // false positive rate when the layer is full
	bitsPerItem float64 // only kept for serialization
	hashes      uint32  // number of bits that each item sets
	capacity    uint64
	// power is only kept for serialization. It is nonzero if an old RedisBloom rounded bits up to 2^power.
	power uint8

	at int // offset of the description in the value; the bit array follows it
}

const (
	layerBytes = 53

	// maxHashes and maxLayers limit the work per item. Both exceed the number of times that a rate can be halved before
	// it underflows to 0.
	maxHashes = 1100
	maxLayers = 1100

	// maxCount limits a layer's capacity and item count, so that neither their sums nor an expansion can overflow.
	maxCount = 1 << 40

	// minBitsCap is the upper bound on minBits. It is one word less than 64 KiB, because a power of two has the most
	// short probe cycles. It is enough for a rate of about 1e-6.
	minBitsCap = 1<<19 - 64
)

var le = binary.LittleEndian

// newLayer returns an empty layer, or false if it would be too large to store. The last argument is the number of
// layers that precede it.
func newLayer(capacity uint64, rate float64, before int) (layer, bool) {
	if rate <= 0 || capacity > maxCount {
		return layer{}, false
	}
	// The optimal size is -ln(rate)/ln(2)² bits per item. The constants have the same digits as in RedisBloom.
	l := layer{capacity: capacity, rate: rate, bitsPerItem: -ln(rate) / 0.480453013918201}
	l.hashes = uint32(math.Ceil(0.693147180559945 * l.bitsPerItem))
	l.bits = (uint64(max(float64(capacity)*l.bitsPerItem, l.minBits(before))) + 63) &^ 63
	l.bytes = l.bits / 8
	return l, l.bytes <= module.MaxBytes
}

// minBits returns the size that a small layer needs to achieve a low error rate. With RedisBloom's sizes, such a layer
// misses its rate by a factor of 100.
//
// The cause is that about one item in l.bits has a step that is a multiple of l.bits. Such an item tests only a single
// bit, which is set with probability hashes·capacity/bits. The n-th layer gets enough bits to keep these false
// positives below 1/(4n²) of the first layer's rate, up to minBitsCap.
func (l *layer) minBits(before int) float64 {
	firstRate := math.Ldexp(l.rate, before)
	return min(2*float64(before+1)*math.Sqrt(float64(l.hashes)*float64(l.capacity)/firstRate), minBitsCap)
}

// ln returns the natural logarithm of a positive number. Unlike math.Log, it gives the same result on all
// architectures, because the conversions keep the compiler from emitting fused multiply-adds.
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

// check validates a layer description from an untrusted source.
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

// start and end return the bounds of the layer's bit array within the value.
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

// decodeLayer decodes the output of appendTo. at is the layer's offset in the value.
func decodeLayer(b []byte, at int) layer {
	return layer{
		bytes: le.Uint64(b), bits: le.Uint64(b[8:]), items: le.Uint64(b[16:]),
		rate: math.Float64frombits(le.Uint64(b[24:])), bitsPerItem: math.Float64frombits(le.Uint64(b[32:])),
		hashes: le.Uint32(b[40:]), capacity: le.Uint64(b[44:]), power: b[52],
		at: at,
	}
}
