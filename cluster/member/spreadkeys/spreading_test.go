package spreadkeys

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyAFixedListRefusesAnother(t *testing.T) {
	for _, tt := range []struct {
		given         string
		cluster, want Choice
		refused       bool
	}{
		{"", Choice{"a*", true}, Choice{"a*", true}, false},
		{"a*", Choice{"a*", true}, Choice{"a*", true}, false},
		{"", Choice{"a*", false}, Choice{"a*", false}, false},
		{"b*", Choice{"a*", false}, Choice{"b*", false}, false},
		{"b*", Choice{"a*", true}, Choice{}, true},
		{"b*", Choice{"", true}, Choice{}, true},
	} {
		got, err := Choose(tt.given, tt.cluster)
		assert.Equal(t, tt.want, got, tt)
		assert.Equal(t, tt.refused, err != nil, tt)
	}
}

func TestEachChangeOfARecordIsNoticed(t *testing.T) {
	want := Record{"3f9a", Choice{`"ä*,cache:*`, true}}
	text := want.Encode()
	got, err := ParseRecord(text)
	require.NoError(t, err)
	require.Equal(t, want, got)
	for i := range text {
		changed := bytes.Clone(text)
		changed[i]++
		for _, damaged := range [][]byte{changed, text[:i]} {
			_, err = ParseRecord(damaged)
			assert.ErrorIs(t, err, ErrDamaged, "%q", damaged)
		}
	}
}
