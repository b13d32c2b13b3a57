package hyperloglog

import (
	"encoding/binary"
	"fmt"
	"math"

	"duva/cache/internal/simdbytes"
)

// Registers are the registers of a sketch, or of the union of several sketches.
type Registers [registers]byte

// Merge adds the elements of a sketch. If the sketch is damaged, Merge returns ErrDamaged, and the registers are useless.
func (r *Registers) Merge(b []byte) error {
	if !Dense(b) {
		return eachRun(b, func(at, n int, value byte) {
			for i := at; i < at+n && value > 0; i++ {
				r[i] = max(r[i], value)
			}
		})
	}
	simdbytes.RaiseSextets(r[:], b[header:])
	return nil
}

// pack writes the registers in the dense encoding.
func (r *Registers) pack(to []byte) {
	for i := 0; i < registers; i += 4 {
		x := uint32(r[i]) | uint32(r[i+1])<<6 | uint32(r[i+2])<<12 | uint32(r[i+3])<<18
		to[0], to[1], to[2] = byte(x), byte(x>>8), byte(x>>16)
		to = to[3:]
	}
}

// Count estimates the number of elements.
func (r *Registers) Count() uint64 {
	var h histogram
	simdbytes.TallySextets((*[64]int)(&h), r[:])
	return h.estimate()
}

// Store writes the registers into a sketch, whose own ones must not be higher. Like Add it may overwrite the sketch.
func (r *Registers) Store(b []byte, most int) ([]byte, error) {
	e := editor{b: b, most: most}
	for i, value := range r {
		if value == 0 {
			continue
		}
		if Dense(e.b) {
			r.pack(e.b[header:])
			break
		}
		if _, err := e.raise(i, value); err != nil {
			return e.b, err
		}
	}
	Outdate(e.b)
	return e.b, nil
}

// histogram has the number of registers with each value.
type histogram [64]int

// Count estimates the number of elements of a sketch.
func Count(b []byte) (uint64, error) {
	if Dense(b) {
		var r Registers
		err := r.Merge(b)
		return r.Count(), err
	}
	var h histogram
	err := eachRun(b, func(_, n int, value byte) { h[value] += n })
	return h.estimate(), err
}

// estimate is algorithm 6 of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches", arXiv:1702.01284. Products are
// converted to float64 so that no processor combines them with an addition: the result must be the same everywhere.
func (h *histogram) estimate() uint64 {
	const (
		m     = float64(registers)
		alpha = 0.721347520444481703680 // 1 / (2 ln 2)
	)
	z := m * tau((m-float64(h[mostZeros+1]))/m)
	for value := mostZeros; value >= 1; value-- {
		z = 0.5 * (z + float64(h[value]))
	}
	z += float64(m * sigma(float64(h[0])/m))
	return uint64(min(math.Round(alpha*m*m/z), 1<<63)) // the limit is that of Redis on x86
}

func sigma(x float64) float64 {
	if x == 1 {
		return math.Inf(1)
	}
	z, y := x, 1.0
	for {
		x *= x
		before := z
		z += float64(x * y)
		y += y
		if z == before {
			return z
		}
	}
}

func tau(x float64) float64 {
	if x == 0 || x == 1 {
		return 0
	}
	z, y := 1-x, 1.0
	for {
		x = math.Sqrt(x)
		before := z
		y *= 0.5
		z -= float64(float64((1-x)*(1-x)) * y)
		if z == before {
			return z / 3
		}
	}
}

// SelfTest adds elements to a sparse sketch and to a dense one, and checks the estimates.
func SelfTest() error {
	const most = 5000
	a := New(nil)
	b, err := ToDense(a)
	for i := 1; i <= most && err == nil; i++ {
		element := binary.LittleEndian.AppendUint64(nil, uint64(i))
		if a, _, err = Add(a, element, SparseBytes); err != nil {
			break
		}
		b, _, _ = Add(b, element, SparseBytes)
		if i%1000 != 0 && i != 1 {
			continue
		}
		x, _ := Count(a)
		y, _ := Count(b)
		if x != y || math.Abs(float64(x)-float64(i)) > 0.05*float64(i) {
			return fmt.Errorf("the estimates for %d elements are %d in a sparse sketch and %d in a dense one", i, x, y)
		}
	}
	return err
}
