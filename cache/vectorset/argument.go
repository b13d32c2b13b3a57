package vectorset

import (
	"fmt"
	"math"
	"slices"

	"duva/cache/module"
	"duva/resp"
)

const (
	errVector = "ERR invalid vector specification"
	errEF     = "ERR invalid EF"
	errNorm   = "ERR the vector's length is too large for a 32-bit float; scale its components down"

	maxEF = 1_000_000
)

func dimensionError(got, want int) string {
	return fmt.Sprintf("ERR Vector dimension mismatch - got %d but set has %d", got, want)
}

func inputDimensionError(got, want int) string {
	return fmt.Sprintf("ERR Input dimension mismatch for projection - got %d but projection expects %d", got, want)
}

// parseBetween parses an integer from least to most.
func parseBetween(arg []byte, least, most int64) (int, bool) {
	n, ok := resp.ParseInt(arg)
	return int(n), ok && least <= n && n <= most
}

// parsePositive parses a positive integer.
func parsePositive(arg []byte) (int, bool) { return parseBetween(arg, 1, math.MaxInt64) }

// vectorArgument is a vector in the form FP32 blob or VALUES n component [component ...].
type vectorArgument struct {
	dim    int
	blob   []byte
	values [][]byte
}

// cutVector returns the vector at the start of args, and the arguments after it. It doesn't examine the components.
func cutVector(args [][]byte) (v vectorArgument, rest [][]byte, ok bool) {
	switch {
	case len(args) < 2:
	case module.Is(args[0], "fp32"):
		v = vectorArgument{dim: len(args[1]) / 4, blob: args[1]}
		return v, args[2:], len(v.blob)%4 == 0 && 1 <= v.dim && v.dim <= maxDim
	case module.Is(args[0], "values"):
		if n, ok := parseBetween(args[1], 1, int64(min(maxDim, len(args)-2))); ok {
			return vectorArgument{dim: n, values: args[2:][:n]}, args[2+n:], true
		}
	}
	return v, nil, false
}

// read appends the components to buffer, and returns them. It returns false unless all are finite numbers.
func (a *vectorArgument) read(buffer *[]byte) (v []float32, ok bool) {
	b := reserve(buffer, 4*a.dim)
	copy(b, a.blob)
	v = floats(b)
	for i, text := range a.values {
		f, ok := module.ParseFloat(text)
		if !ok {
			return nil, false
		}
		v[i] = float32(f)
	}
	return v, !slices.ContainsFunc(v, func(x float32) bool { return !isFinite(x) })
}

// work returns the cost of reading and encoding the vector, in the units of module.Pause.
func (a *vectorArgument) work() int { return a.dim/16 + len(a.values) }

// reserve lengthens buffer by n bytes of undefined content, and returns them. Earlier results stay valid.
func reserve(buffer *[]byte, n int) []byte {
	start := len(*buffer)
	*buffer = slices.Grow(*buffer, n)[:start+n]
	return (*buffer)[start : start+n : start+n]
}

func reserveZeros(buffer *[]byte, n int) []byte {
	b := reserve(buffer, n)
	clear(b)
	return b
}
