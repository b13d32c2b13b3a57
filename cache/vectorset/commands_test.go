package vectorset

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRepliesOfRedis(t *testing.T) {
	c := newClient(t)
	for _, tt := range [][2]string{
		{"VADD k VALUES 4 127 0.5 -2.5 0 a SETATTR {}", "1"},
		{"VADD k VALUES 4 0 0 0 0 zero", "1"},
		{"VEMB k a RAW", "int8 \x7f\x01\xfd\x00 127.02558898925781 0.9997985363006592"},
		{"VEMB k a", "127 1 -3 0"},
		{"VSIM k VALUES 4 1 1 0 0 WITHSCORES WITHATTRIBS", "a 0.856265515089035 {} zero 0.5 "},
		{"VSIM k VALUES 4 1 1 0 0 EPSILON 0.4", "a"},
		{"VSETATTR k zero {\"n\":1}", "1"},
		{"VSIM k ELE a FILTER .n==1 FILTER-EF 1", ""},
		{"VSIM k ELE a FILTER .n==1 FILTER-EF 2", "zero"},
		{"VLINKS k a WITHSCORES", "zero 0.5"},
		{"VDIM k", "4"},
		{"VISMEMBER k zero", "1"},
		{"VRANGE k (a + 1", "zero"},
		{"VADD r REDUCE 2 VALUES 3 1 2 4 a NOQUANT M 8", "1"},
		{"VEMB r a", "4.041451930999756 1.732050895690918"},
		{"VADD b VALUES 3 1 0 -1 a BIN", "1"},
		{"VEMB b a", "1 -1 -1"},

		{"VADD k VALUES 3 1 2 3 x", "ERR Vector dimension mismatch - got 3 but set has 4"},
		{"VADD k VALUES 4 1 2 3 4 x BIN", "ERR asked quantization mismatch with existing vector set"},
		{"VADD k VALUES 4 1 2 3 4 x M 5", "ERR asked M value mismatch with existing vector set"},
		{"VADD k REDUCE 2 VALUES 4 1 2 3 4 x", "ERR cannot add projection to existing set without projection"},
		{"VADD k VALUES 4 1 2 3 4 x SETATTR", "ERR invalid option after element"},
		{"VSIM r VALUES 1 1", "ERR Input dimension mismatch for projection - got 1 but projection expects 3"},
		{"VSIM k ELE x", "ERR element not found in set"},
		{"VSIM k ELE a COUNT", errOption},
		{"VSIM k ELE a FILTER 1+", "ERR syntax error in FILTER expression near: 1+"},
		{"VRANGE k + -", "ERR '-' can only be used as first argument, '+' only as second"},
		{"VDIM none", "ERR key does not exist"},
	} {
		assert.Equal(t, tt[1], c.line(tt[0]), tt[0])
	}
}

func TestVectorsMustBeFinite(t *testing.T) {
	c := newClient(t)
	assert.Equal(t, errVector, c.line("VADD k VALUES 2 inf 1 a"))
	assert.Equal(t, errVector, c.line("VADD k VALUES 2 1e39 1 a"))
	assert.Equal(t, []string{errVector}, c.do("VADD", "k", "FP32", blob([]float32{float32(math.NaN())}), "a"))
	assert.Equal(t, errNorm, c.line("VADD k VALUES 2 3e38 3e38 a"))
	assert.False(t, c.value("k").Exists())

	// The squares of these components don't fit in a float32.
	c.line("VADD k VALUES 2 1e30 0 huge")
	c.line("VADD k VALUES 2 1e-30 0 tiny")
	assert.Equal(t, "huge 1 tiny 1", c.line("VSIM k VALUES 2 1 0 WITHSCORES"))
}

func TestTransformEqualsTheMatrix(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, dim := range []int{1, 5, 64, 65, 77} {
		s, v := set{header: header{codec: codec{dim: dim}, inputDim: 77}}, near(r, 77)
		require.LessOrEqual(t, dim*s.inputDim, maxSummed)
		want := s.project(make([]float32, s.projectionRoom()), v)
		assert.InDeltaSlice(t, want, s.transform(make([]float32, s.projectionRoom()), v), 1e-3)
	}
}

func TestRandomMembersDependOnlyOnTheSeedAndTheNames(t *testing.T) {
	c := newClient(t)
	for i := range 20 {
		c.do("VADD", "up", "VALUES", "1", "1", strconv.Itoa(i))
		c.do("VADD", "down", "VALUES", "1", "1", strconv.Itoa(19-i))
	}
	seen := map[string]bool{}
	for seed := range uint64(100) {
		c.Request.Seed = seed
		names := c.do("VRANDMEMBER", "up", "15")
		require.Equal(t, names, c.do("VRANDMEMBER", "down", "15"))
		require.Len(t, slices.Compact(slices.Sorted(slices.Values(names))), 15)
		seen[c.line("VRANDMEMBER up")] = true
	}
	assert.Len(t, seen, 20)
	assert.Len(t, strings.Fields(c.line("VRANDMEMBER up -50")), 50)
	assert.ElementsMatch(t, c.do("VRANGE", "up", "-", "+"), c.do("VRANDMEMBER", "up", "50"))
}
