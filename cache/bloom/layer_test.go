package bloom

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLnAgreesWithTheLibrary(t *testing.T) {
	for x := 0.99; x > 1e-300; x *= 0.83 {
		require.InEpsilon(t, math.Log(x), ln(x), 1e-15, "ln(%g)", x)
	}
	assert.InEpsilon(t, -1074*math.Ln2, ln(math.SmallestNonzeroFloat64), 1e-15)
}

// Replicas must agree on these sizes, whatever their processor or version.
func TestTheSizesOfLayersAreFixed(t *testing.T) {
	for _, tt := range []struct {
		capacity uint64
		rate     float64
		bytes    uint64
		hashes   uint32
	}{
		{1, 0.25, 8, 3},
		{100, 0.005, 144, 8},
		{100, 1e-6, 11_184, 20},
		{100, 1e-300, 65_528, 997},
		{1_000_000, 0.01, 1_198_136, 7},
		{100_000_000, 1e-7, 419_346_304, 24},
	} {
		l, ok := newLayer(tt.capacity, tt.rate, 0)
		require.True(t, ok)
		assert.Equal(t, tt.bytes, l.bytes, "%+v", tt)
		assert.Equal(t, tt.hashes, l.hashes, "%+v", tt)
	}
}

func TestALayerIsRefusedIfTheValueWouldBeTooLong(t *testing.T) {
	last, _ := newLayer(150_000_000, 0.01, 0)
	_, err := header{expansion: 1}.next(last, 1)
	assert.NoError(t, err)
	for _, expansion := range []uint32{2, maxExpansion} {
		_, err = header{expansion: expansion}.next(last, 1)
		assert.Equal(t, errTooLarge, err)
	}
}
