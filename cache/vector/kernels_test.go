package vector

import (
	"encoding/binary"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func (e *estimator) refineLane(details detail, lane int) float32 {
	return e.refine(new(e.suspect(details, lane)), details)
}

// observe returns a checksum of the centers, sketches, bounds and distances in an index.
func observe(spec Spec, count uint32) uint32 {
	r, o, sum := rand.New(rand.NewPCG(1, 1)), newOwner(spec), crc32.NewIEEE()
	next := func() []float32 {
		v := make([]float32, spec.Dim)
		for i := range v {
			v[i] = float32(r.IntN(2001)-900) / 700 // NormFloat64 may differ between architectures
		}
		return v
	}
	o.partitioned = true
	for id := range count {
		o.set(id, next())
	}
	_ = binary.Write(sum, binary.LittleEndian, o.find(Query{Vector: next(), K: 5, Radius: Anywhere}))
	e := &o.search.estimator
	for _, c := range o.all {
		e.enter(c, e.query.dot(&c.center, &c.center), spec.Metric)
		for _, l := range c.lists {
			for i, b := range l.blocks {
				mask := kernel.scan(e, b, b)
				for lane, bound := range e.bounds {
					if math.IsNaN(float64(bound)) {
						continue
					}
					_ = binary.Write(sum, binary.LittleEndian, []uint32{mask, b.ids[lane], math.Float32bits(bound)})
					if l.detailed {
						_ = binary.Write(sum, binary.LittleEndian, e.refineLane(l.details[i], lane))
					}
				}
			}
		}
	}
	return sum.Sum32()
}

// The checksums are recorded so that the test also compares architectures.
func TestAllProcessorsComputeTheSameBits(t *testing.T) {
	defer func() { kernel = fastest() }()
	for _, c := range []struct {
		spec        Spec
		count, want uint32
	}{
		{Spec{Dim: 1, Metric: L2}, 40, 0xc88b0539},
		{Spec{Dim: 23, Metric: IP}, 600, 0x6a0f6494},
		{Spec{Dim: 70, Metric: Cosine, Detailed: true}, 600, 0x14f4398d},
		{Spec{Dim: 384, Metric: L2, Detailed: true}, 40, 0x0ccd180d},
		{Spec{Dim: 2100, Metric: Cosine}, 20, 0x73721c48},
	} {
		for _, kernel = range []kernels{portable, fastest()} {
			assert.Equal(t, c.want, observe(c.spec, c.count), "%+v", c.spec)
		}
	}
}

func TestTheLargestProductOfCodesDoesNotOverflow(t *testing.T) {
	a, words := slices.Repeat([]int16{-queryTop}, MaxDim), slices.Repeat([]uint16{math.MaxUint16}, MaxDim/codesPerWord)
	for _, k := range []kernels{portable, fastest()} {
		assert.Equal(t, int64(-MaxDim*queryTop*topCode), int64(k.dotCodes(a, &words[0], &words[0])))
	}
}

func TestTheLargestProductOfBytesDoesNotOverflow(t *testing.T) {
	a, b := make([]int16, MaxDim), make([]int8, MaxDim)
	for i := range a {
		a[i], b[i] = queryTop, -centerTop
	}
	for _, n := range []int{1, padding + 1, MaxDim} {
		assert.Equal(t, -int64(n)*queryTop*centerTop, DotBytes(a[:n], b[:n]))
	}
}
