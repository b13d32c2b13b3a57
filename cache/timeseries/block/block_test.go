package block

import (
	"encoding/hex"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// shapes generate the next value from the previous one.
var shapes = []struct {
	name      string
	mostBytes float64 // per sample, in a full block with regular timestamps
	next      func(r *rand.Rand, v float64) float64
}{
	{"constant", 0.2, func(_ *rand.Rand, v float64) float64 { return v }},
	{"gauge", 1.2, func(r *rand.Rand, v float64) float64 { return math.Round(v*100+r.Float64()*100-50) / 100 }},
	{"sum of decimals", 1.4, func(r *rand.Rand, v float64) float64 { return v + float64(r.IntN(10))/10 }},
	{"counter", 1.3, func(r *rand.Rand, v float64) float64 { return v + float64(r.IntN(200)) }},
	{"doubles", 6.4, func(r *rand.Rand, v float64) float64 { return v + r.Float64() - 0.5 }},
	{"repeated doubles", 1.5, func(r *rand.Rand, v float64) float64 { return pick(r, 10, r.Float64(), v) }},
	{"decimals and NaNs", 1.4, func(r *rand.Rand, _ float64) float64 { return pick(r, 5, NaN, float64(r.IntN(99))/10) }},
	{"any bits", 8.5, func(r *rand.Rand, _ float64) float64 { return Canonical(math.Float64frombits(r.Uint64())) }},
	{"extremes", 8.5, func(r *rand.Rand, _ float64) float64 {
		return []float64{0, math.Copysign(0, -1), math.Inf(1), math.Inf(-1), NaN, math.MaxFloat64, 5e-324, 1 << 53, -0.1}[r.IntN(9)]
	}},
}

// pick returns rare once in n times, and otherwise common.
func pick(r *rand.Rand, n int, rare, common float64) float64 {
	if r.IntN(n) == 0 {
		return rare
	}
	return common
}

func generate(r *rand.Rand, shape, n int, jitter int64) (times []int64, values []float64) {
	t, v := int64(1_700_000_000_000), 50.0
	for range n {
		t, v = t+10_000+r.Int64N(jitter), shapes[shape].next(r, v)
		times, values = append(times, t), append(values, v)
	}
	return times, values
}

func bitsOf(values []float64) (bits []uint64) {
	for _, v := range values {
		bits = append(bits, math.Float64bits(v))
	}
	return bits
}

func decode(c *Codec, first int64, encoded []byte) (k Block, times []int64, values []float64) {
	k.Open(first, encoded)
	times, values = make([]int64, k.Samples), make([]float64, k.Samples)
	c.Decode(&k, times, values)
	return k, times, values
}

func TestSamplesKeepTheirBits(t *testing.T) {
	r, c := rand.New(rand.NewPCG(1, 2)), new(Codec)
	for i := range 900 {
		n := []int{1, 2, 33, 1 + r.IntN(MaxSamples), MaxSamples}[i%5]
		times, values := generate(r, i%len(shapes), n, 1<<r.IntN(54))
		encoded := c.Append(nil, times, values)
		require.True(t, WellFormed(encoded))
		k, gotTimes, gotValues := decode(c, times[0], encoded)
		require.Equal(t, times, gotTimes)
		require.Equal(t, bitsOf(values), bitsOf(gotValues), shapes[i%len(shapes)].name)
		require.Equal(t, times[n-1], k.Last)
	}
}

func TestBlocksAreSmall(t *testing.T) {
	for i, shape := range shapes {
		times, values := generate(rand.New(rand.NewPCG(1, 2)), i, MaxSamples, 1)
		assert.LessOrEqual(t, float64(len(new(Codec).Append(nil, times, values)))/MaxSamples, shape.mostBytes, shape.name)
	}
}

// Replicas of different releases compare these bytes, and snapshots keep them.
func TestFormatIsStable(t *testing.T) {
	times := []int64{1000, 2000, 3000, 4010, 5000, 6000, 7000, 8000}
	values := []float64{21.5, 21.75, NaN, -3, 0.30000000000000004, 7, 1e3, 12.25}
	assert.Equal(t, "08d8360100000000000008c00000000000408f4033333333338f904002bc0f0a0002251500000100"+
		"010401cc21ad870c050010304d2b4d3c4b6d4db14dbf9a0000000001000110",
		hex.EncodeToString(new(Codec).Append(nil, times, values)))
}

func TestDamagedBlocksAreRefusedOrDecodeSafely(t *testing.T) {
	r, c, refused := rand.New(rand.NewPCG(3, 4)), new(Codec), 0
	for i := range 5000 {
		times, values := generate(r, i%len(shapes), 1+r.IntN(40), 50)
		encoded := c.Append(nil, times, values)
		if encoded[r.IntN(len(encoded))] = byte(r.Uint32()); i%4 == 0 {
			encoded = encoded[:r.IntN(len(encoded))]
		}
		if WellFormed(encoded) {
			decode(c, 0, encoded)
		} else {
			refused++
		}
	}
	assert.Greater(t, refused, 1000)
}

func BenchmarkCodec(b *testing.B) {
	for i, shape := range shapes {
		times, values := generate(rand.New(rand.NewPCG(1, 2)), i, MaxSamples, 1)
		c := new(Codec)
		encoded := c.Append(nil, times, values)
		b.Run(shape.name+"/encode", func(b *testing.B) {
			for b.Loop() {
				encoded = c.Append(encoded[:0], times, values)
			}
			b.ReportMetric(float64(len(encoded))/MaxSamples, "B/sample")
		})
		b.Run(shape.name+"/decode", func(b *testing.B) {
			var k Block
			for k.Open(times[0], encoded); b.Loop(); {
				c.Decode(&k, times, values)
			}
		})
	}
}

func TestRawBlocksKeepEveryBit(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for shape := range shapes {
		times, values := generate(r, shape, 1+r.IntN(MaxSamples), 1000)
		encoded := AppendRaw(nil, times, values)
		require.True(t, WellFormed(encoded))
		assert.False(t, WellFormed(encoded[:len(encoded)-1]))
		_, gotTimes, gotValues := decode(new(Codec), times[0], encoded)
		assert.Equal(t, times, gotTimes)
		assert.Equal(t, bitsOf(values), bitsOf(gotValues))
	}
}
