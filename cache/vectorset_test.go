package cache

import (
	"encoding/binary"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These sizes give a vector set an index, and make a filter that matches little take several slices.
const vectorSetDim, vectorSetSize = 256, 4000

func (tc *testClient) fillVectorSet(key string) {
	r, v := rand.New(rand.NewPCG(1, 1)), make([]float32, vectorSetDim)
	for i := range vectorSetSize {
		for j := range v {
			v[j] = r.Float32() - 0.5
		}
		blob, _ := binary.Append(nil, binary.LittleEndian, v)
		tc.do("VADD", key, "FP32", string(blob), strconv.Itoa(i), "SETATTR", `{"n":`+strconv.Itoa(i)+"}")
	}
}

func (tc *testClient) settleDerived() {
	for tc.all.AdvanceDerived() {
	}
}

func TestAVectorSetGetsItsIndexBackAfterALoad(t *testing.T) {
	tc := newTestClient(t)
	tc.fillVectorSet("k")
	loaded := tc.throughCut()
	used, scriptWork := loaded.all.Used(), loaded.charged(13, "VSIM", "k", "ELE", "7")
	loaded.settleDerived()
	const sketches = vectorSetSize * vectorSetDim / 8
	assert.Greater(t, loaded.all.Used(), used+sketches)
	assert.Equal(t, scriptWork, loaded.charged(13, "VSIM", "k", "ELE", "7"), "a script's budget depends on the index")
	assert.Equal(t, tc.line("VSIM k ELE 7 TRUTH WITHSCORES"), loaded.line("VSIM k ELE 7 TRUTH WITHSCORES"))
	assert.Equal(t, tc.state(), loaded.state())
}

func TestALongVectorSearchShowsOneInstant(t *testing.T) {
	tc := newTestClient(t)
	tc.fillVectorSet("k")
	tc.settleDerived()
	const search = "VSIM k ELE 0 WITHSCORES FILTER .n%1000==999"
	for _, later := range []string{"VREM k 999; VSETATTR k 1999 {}", "DEL k"} {
		want := tc.line(search)
		c, r := tc.divisible(strings.Fields(search)...)
		require.NotNil(t, c.Remainder)
		tc.mustDo(later)
		got := r.AppendTo(nil)
		for !c.Remainder.Done() {
			c.Remainder.Next()
			got = c.Remainder.Part.AppendTo(got)
			c.Remainder.Part.Reset()
		}
		assert.Equal(t, want, string(got))
		assert.NotEqual(t, want, tc.line(search))
		tc.freed(t)
	}
}

func TestVADDTellsItsGrowth(t *testing.T) {
	tc := newTestClient(t)
	args := strings.Fields("VADD k VALUES 5000" + strings.Repeat(" 1", 5000) + " name NOQUANT")
	g := tc.all.Growth(tc.batch(args...).First)
	assert.Greater(t, g.Most-g.Brings, int64(4*5000))
}
