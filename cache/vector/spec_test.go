package vector

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDecodeReadsEachType(t *testing.T) {
	for _, tt := range []struct {
		name, blob string
		want       []float32
	}{
		{"float32", "\x00\x00\xc0\x3f\x00\x00\x00\xc0", []float32{1.5, -2}},
		{"FLOAT64", "\x00\x00\x00\x00\x00\x00\xf8\xbf", []float32{-1.5}},
		{"Float16", "\x00\x3e\x00\xc0\xff\x7b\x01\x00\x00\x00", []float32{1.5, -2, 65504, 0x1p-24, 0}},
		{"BFLOAT16", "\xc0\x3f\x00\xc0", []float32{1.5, -2}},
		{"INT8", "\x7f\x80", []float32{127, -128}},
		{"UINT8", "\x7f\x80", []float32{127, 128}},
	} {
		typ, ok := ParseType(tt.name)
		require.True(t, ok, tt.name)
		got, err := Spec{Type: typ, Dim: len(tt.want)}.Decode([]float32{9}, []byte(tt.blob))
		require.NoError(t, err, tt.name)
		assert.Equal(t, tt.want, got, tt.name)
	}
}

func TestBadVectorsAreRefused(t *testing.T) {
	for _, tt := range []struct {
		typ        Type
		blob, want string
	}{
		{Float32, "abc", "has 3 bytes, but 1 components of FLOAT32 take 4"},
		{Int8, "ab", "has 2 bytes"},
		{Float32, "\x00\x00\xc0\x7f", "NaN"},
		{Float16, "\x00\xfc", "infinite"},
		{Float64, "\x00\x00\x00\x00\x00\x00\xe0\x7f", "too large"},
	} {
		_, err := Spec{Type: tt.typ, Dim: 1}.Decode(nil, []byte(tt.blob))
		assert.ErrorContains(t, err, tt.want)
	}
	assert.ErrorContains(t, Spec{Dim: 2}.Check([]float32{1}), "has 1 components, but the field has 2")
}

func TestMetricsAreFoundByName(t *testing.T) {
	for name, want := range map[string]bool{"cosine": true, "L2": true, "Ip": true, "L1": false} {
		_, ok := ParseMetric(name)
		assert.Equal(t, want, ok, name)
	}
}
