// Package block is the lossless encoding of a run of up to 256 samples. It is a stored format: snapshots hold blocks
// as they are, and all replicas must encode the same samples as the same bytes.
//
// Most measurements are short decimals, such as 21.57, whose doubles look random. A block therefore stores the digits
// as integers, along with each value's distance from digits / 10^scale in units of the last place, which is usually 0.
//
//	block    | samples u | last - first timestamp u | NaNs u | minimum 8 | maximum 8 | sum 8 | scale 1 | body |
//
//	body     scale 0 to 18   | times | NaN flags | digits | distances |
//	         scale 253       | timestamp 8 | value 8 | for each sample
//	         scale 254       | times | NaN flags | the bits of the doubles |
//	         scale 255       | first value 8 | the codes of package chunk |
//
//	times    | packed differences |, or nothing if there is one sample
//	column   | 0 | packed integers |   or   | 1 | first integer v | packed differences |
//	packed   | lowest v | step u | a group for every 32 integers, unless step is 0 |
//	group    | base u | width 1 | width bits for each integer |     integer = lowest + (base + bits) x step
//
// u is an unsigned varint, v a signed one, and a number is a size in bytes. Everything is little-endian. The first
// timestamp is stored outside the block. NaN flags, digits, distances and bits are columns. The minimum, maximum and sum leave out
// NaNs. The column of NaN flags is only present if there are any, and a NaN repeats its predecessor in the columns
// after it.
package block

import (
	"encoding/binary"
	"math"
	"slices"

	"duva/cache/timeseries/chunk"
)

// MaxSamples is the number of samples in a full block.
const MaxSamples = 256

// NaN is the only NaN that series store. CPUs differ in the bits of the NaNs that they compute.
var NaN = math.Float64frombits(0x7ff8000000000000)

// Canonical replaces any NaN with [NaN].
func Canonical(v float64) float64 {
	if v != v {
		return NaN
	}
	return v
}

// powers holds the divisor for each decimal scale. All of them are exact.
var powers = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18}

const (
	rawScale   = 253
	bitsScale  = 254
	chunkScale = 255
)

// Block is an encoded block with its summary, which often makes decoding it unnecessary.
type Block struct {
	First, Last   int64 // timestamps
	Samples, NaNs int
	Min, Max, Sum float64

	body []byte // starts with the scale
}

// Open reads the summary of an encoded block. k then refers to b.
func (k *Block) Open(first int64, b []byte) {
	samples, n := binary.Uvarint(b)
	span, m := binary.Uvarint(b[n:])
	nans, l := binary.Uvarint(b[n+m:])
	b = b[n+m+l:]
	k.First, k.Last, k.Samples, k.NaNs = first, first+int64(span), int(samples), int(nans)
	k.Min, k.Max, k.Sum, k.body = double(b), double(b[8:]), double(b[16:]), b[24:]
}

func double(b []byte) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(b)) }

func appendDouble(dst []byte, v float64) []byte {
	return binary.LittleEndian.AppendUint64(dst, math.Float64bits(Canonical(v)))
}

// Codec is the working memory for encoding and decoding blocks. The zero value is ready to use.
type Codec struct {
	digits, distances, flags, differences [MaxSamples]int64
	numbers                               [MaxSamples]float64
}

// Decode writes the block's samples to the start of times and values.
func (c *Codec) Decode(k *Block, times []int64, values []float64) {
	times, values = times[:k.Samples], values[:k.Samples]
	scale, b := k.body[0], k.body[1:]
	if scale == rawScale {
		for i := range times {
			times[i], values[i], b = int64(binary.LittleEndian.Uint64(b)), double(b[8:]), b[rawBytes:]
		}
		return
	}
	if scale == chunkScale {
		r := chunk.NewReader(b[8:], k.First, double(b))
		for i := range times {
			times[i], values[i] = r.Time, r.Value
			r.Next()
		}
		return
	}
	b = readTimes(b, times, k.First)
	flags, digits := c.flags[:len(values)], c.digits[:len(values)]
	if k.NaNs > 0 {
		b = readColumn(b, flags)
	}
	b = readColumn(b, digits)
	if scale == bitsScale {
		for i, d := range digits {
			values[i] = math.Float64frombits(uint64(d))
		}
	} else {
		c.decodeDecimals(b, values, powers[scale])
	}
	if k.NaNs > 0 {
		for i, flag := range flags {
			if flag != 0 {
				values[i] = NaN
			}
		}
	}
}

// decodeDecimals computes the values from c.digits and the column of distances in b.
func (c *Codec) decodeDecimals(b []byte, values []float64, power float64) {
	for i, d := range c.digits[:len(values)] {
		values[i] = float64(d) / power
	}
	if string(b) == zeroColumn {
		return
	}
	distances := c.distances[:len(values)]
	readColumn(b, distances)
	for i, d := range distances {
		values[i] = math.Float64frombits(math.Float64bits(values[i]) + uint64(d))
	}
}

const zeroColumn = "\x00\x00\x00"

func readTimes(b []byte, times []int64, first int64) []byte {
	if times[0] = first; len(times) == 1 {
		return b
	}
	return readPacked(b, times[1:], first, -1)
}

func (c *Codec) appendTimes(dst []byte, times []int64) []byte {
	gaps := c.differences[:len(times)-1]
	if len(gaps) == 0 {
		return dst
	}
	for i := range gaps {
		gaps[i] = times[i+1] - times[i]
	}
	return appendPacked(dst, gaps)
}

// Append appends a block of 1 to MaxSamples samples to dst. The timestamps must ascend, and NaNs must be canonical.
func (c *Codec) Append(dst []byte, times []int64, values []float64) []byte {
	dst, nans := appendSummary(dst, times, values)
	scaleAt := len(dst)
	dst = c.appendTimes(append(dst, 0), times)
	numbers := values
	if nans > 0 {
		numbers = c.withoutNaNs(values)
		dst = c.appendColumn(dst, c.flags[:len(values)])
	}

	// Each candidate is encoded behind the best one so far, and replaces it if it is shorter.
	start := len(dst)
	scales, n := candidates(numbers)
	for _, scale := range scales[:n] {
		end := len(dst)
		if dst = c.appendNumbers(dst, numbers, scale); end == start || len(dst)-end < end-start {
			dst, dst[scaleAt] = slices.Delete(dst, start, end), scale
		} else {
			dst = dst[:end]
		}
	}
	if start, end := scaleAt+1, len(dst); 8+chunk.LeastBytes(values) < end-start {
		if dst, _ = chunk.Append(appendDouble(dst, values[0]), times, values); len(dst)-end < end-start {
			dst[scaleAt] = chunkScale
			return slices.Delete(dst, start, end)
		}
		return dst[:end]
	}
	return dst
}

// rawBytes is the size of an uncompressed sample.
const rawBytes = 16

// AppendRaw is like Codec.Append, but doesn't compress the samples, so the block is cheaper to change.
func AppendRaw(dst []byte, times []int64, values []float64) []byte {
	dst, _ = appendSummary(dst, times, values)
	dst = append(dst, rawScale)
	for i, t := range times {
		dst = appendDouble(binary.LittleEndian.AppendUint64(dst, uint64(t)), values[i])
	}
	return dst
}

func appendSummary(dst []byte, times []int64, values []float64) (_ []byte, nans int) {
	low, high, sum := math.Inf(1), math.Inf(-1), 0.0
	for _, v := range values {
		if v != v {
			nans++
			continue
		}
		if sum += v; v < low {
			low = v
		}
		if v > high {
			high = v
		}
	}
	dst = binary.AppendUvarint(dst, uint64(len(times)))
	dst = binary.AppendUvarint(dst, uint64(times[len(times)-1]-times[0]))
	dst = binary.AppendUvarint(dst, uint64(nans))
	return appendDouble(appendDouble(appendDouble(dst, low), high), sum), nans
}

// withoutNaNs returns the values with each NaN replaced by its predecessor, and marks the NaNs in c.flags.
func (c *Codec) withoutNaNs(values []float64) []float64 {
	numbers, previous := c.numbers[:len(values)], 0.0
	if i := slices.IndexFunc(values, func(v float64) bool { return v == v }); i >= 0 {
		previous = values[i]
	}
	for i, v := range values {
		if c.flags[i] = 1; v == v {
			c.flags[i], previous = 0, v
		}
		numbers[i] = previous
	}
	return numbers
}

func (c *Codec) appendNumbers(dst []byte, numbers []float64, scale byte) []byte {
	digits, distances := c.digits[:len(numbers)], c.distances[:len(numbers)]
	if scale == bitsScale {
		for i, v := range numbers {
			digits[i] = int64(math.Float64bits(v))
		}
		return c.appendColumn(dst, digits)
	}
	for i, v := range numbers {
		digits[i], distances[i] = split(v, powers[scale])
	}
	return c.appendColumn(c.appendColumn(dst, digits), distances)
}

// split returns the digits of the decimal that is nearest to v, and v's distance from it in units of the last place.
func split(v, power float64) (digits, distance int64) {
	if d := math.RoundToEven(v * power); math.Abs(d) < 1<<53 {
		digits = int64(d)
	}
	return digits, int64(math.Float64bits(v) - math.Float64bits(float64(digits)/power))
}

// scaleOf returns the lowest scale, starting at from, at which v is almost exactly a decimal, or else bitsScale.
func scaleOf(v float64, from byte) byte {
	const tolerance = 8 // units of the last place; a few additions of decimals stay within that
	for scale := from; int(scale) < len(powers); scale++ {
		if _, distance := split(v, powers[scale]); uint64(distance+tolerance) <= 2*tolerance {
			return scale
		}
	}
	return bitsScale
}

// candidates returns the scales that are worth trying: the one that suits all numbers, the one that suits most, and
// bitsScale if the numbers have so many digits that it might win.
func candidates(numbers []float64) (scales [3]byte, n int) {
	var probes [7]byte
	for i := range probes {
		probes[i] = scaleOf(numbers[i*len(numbers)/len(probes)], 0)
	}
	slices.Sort(probes[:])
	most, all := probes[len(probes)-3], probes[len(probes)-1]
	for _, v := range numbers {
		all = scaleOf(v, all)
	}
	scales = [...]byte{most, all, all}
	if all >= 10 {
		scales[2] = bitsScale
	}
	return scales, len(slices.Compact(scales[:]))
}
