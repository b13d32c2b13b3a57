package vector

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"unsafe"
)

// MaxDim is the largest number of components of a vector.
const MaxDim = 65536

// Spec describes the vectors of an index.
type Spec struct {
	Type   Type // used only by Decode
	Dim    int  // components of each vector, 1 to MaxDim
	Metric Metric

	// PartitionFrom is the number of vectors from which approximate searches can skip cells, or 0 if they never do. That
	// doubles the sketches, and makes writes several times as expensive. See [SkipsFrom].
	PartitionFrom int

	// PartitionAfter delays that until it would have saved the work of so many full scans. An index that is mostly
	// written then keeps its cheap writes.
	PartitionAfter int

	// Detailed adds four bits per component, so that a search measures few vectors besides its matches. That pays if the
	// vectors are large, or slow to reach.
	Detailed bool
}

// Type is the encoding of a component in a blob. All types are little-endian.
type Type uint8

// The types of components.
const (
	Float32 Type = iota
	Float64
	Float16
	BFloat16
	Int8
	Uint8
)

var (
	typeNames = [...]string{"FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16", "INT8", "UINT8"}
	typeBytes = [...]int{4, 8, 2, 2, 1, 1}
)

// ParseType returns the type with the given name, ignoring case.
func ParseType(name string) (Type, bool) {
	i := slices.Index(typeNames[:], strings.ToUpper(name))
	return Type(max(i, 0)), i >= 0
}

func (t Type) String() string { return typeNames[t] }

// Metric is a measure of distance. A smaller distance is nearer.
type Metric uint8

// The metrics.
const (
	Cosine Metric = iota // 1 minus the cosine of the angle; 1 if a vector is zero
	L2                   // the square of the Euclidean distance
	IP                   // 1 minus the inner product
)

var metricNames = [...]string{"COSINE", "L2", "IP"}

// ParseMetric returns the metric with the given name, ignoring case.
func ParseMetric(name string) (Metric, bool) {
	i := slices.Index(metricNames[:], strings.ToUpper(name))
	return Metric(max(i, 0)), i >= 0
}

func (m Metric) String() string { return metricNames[m] }

var errNotFinite = errors.New("the vector has a component that is NaN, infinite or too large for FLOAT32")

// Decode decodes the components in blob, reusing dst if it is large enough. It also validates them with [Spec.Check].
func (s Spec) Decode(dst []float32, blob []byte) ([]float32, error) {
	size := s.Type.Size()
	if len(blob) != s.Dim*size {
		return dst[:0], fmt.Errorf("the vector has %d bytes, but %d components of %s take %d",
			len(blob), s.Dim, s.Type, s.Dim*size)
	}
	dst = slices.Grow(dst[:0], s.Dim)[:s.Dim]
	s.Type.Decode(dst, blob)
	return dst, s.Check(dst)
}

// Size returns the number of bytes in a component.
func (t Type) Size() int { return typeBytes[t] }

// loadsUnaligned means that the CPU reads a little-endian float32 from any address.
const loadsUnaligned = runtime.GOARCH == "amd64" || runtime.GOARCH == "arm64"

// View returns the components in blob. It avoids a copy if it can, and otherwise decodes them into scratch, which must
// have the right length.
func (t Type) View(scratch []float32, blob []byte) []float32 {
	if t == Float32 && loadsUnaligned {
		return unsafe.Slice((*float32)(unsafe.Pointer(unsafe.SliceData(blob))), len(blob)/4)
	}
	t.Decode(scratch, blob)
	return scratch
}

// Decode fills dst with the components in blob, which must have as many. It does not validate them.
func (t Type) Decode(dst []float32, blob []byte) {
	switch t {
	case Float32:
		if loadsUnaligned {
			copy(dst, t.View(nil, blob))
			return
		}
		for i := range dst {
			dst[i] = math.Float32frombits(binary.LittleEndian.Uint32(blob[4*i:]))
		}
	case Float64:
		for i := range dst {
			dst[i] = float32(math.Float64frombits(binary.LittleEndian.Uint64(blob[8*i : 8*i+8])))
		}
	case Float16:
		for i := range dst {
			dst[i] = fromHalf(binary.LittleEndian.Uint16(blob[2*i : 2*i+2]))
		}
	case BFloat16:
		for i := range dst {
			dst[i] = math.Float32frombits(uint32(binary.LittleEndian.Uint16(blob[2*i:2*i+2])) << 16)
		}
	case Int8:
		Widen(dst, unsafe.Slice((*int8)(unsafe.Pointer(unsafe.SliceData(blob))), len(blob)), 1)
	case Uint8:
		for i, b := range blob {
			dst[i] = float32(b)
		}
	}
}

// Check returns an error unless v has Dim components and all are finite. Only such vectors may be stored or searched
// for.
func (s Spec) Check(v []float32) error {
	if len(v) != s.Dim {
		return fmt.Errorf("the vector has %d components, but the field has %d", len(v), s.Dim)
	}
	if !(Dot(v, v) <= math.MaxFloat64) { // finite components cannot overflow this sum
		return errNotFinite
	}
	return nil
}

// fromHalf converts an IEEE 754 binary16, which has a sign bit, 5 exponent bits and 10 fraction bits.
func fromHalf(h uint16) float32 {
	sign, rest := uint32(h>>15)<<31, uint32(h&0x7fff)<<13
	if h&0x7c00 == 0x7c00 {
		return math.Float32frombits(sign | 0x7f800000 | rest)
	}
	return math.Float32frombits(sign|rest) * 0x1p112 // adjusts the exponent bias; also works for subnormals
}
