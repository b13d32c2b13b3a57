package keyorder

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnIndexAgreesWithASortedList(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	x, model := New(nil), []Entry{}
	for step := 0; step < 4000 || len(model) > 0; step++ {
		if grows := step < 4000; len(model) == 0 || grows == (r.IntN(4) > 0) {
			e := NewEntry(r.Uint32N(500), r.Uint64N(3)<<31)
			i, _ := slices.BinarySearchFunc(model, e, compare)
			model = slices.Insert(model, i, e)
			x.Add(e)
		} else {
			i := r.IntN(len(model))
			x.Remove(model[i])
			model = slices.Delete(model, i, i+1)
		}
		from := r.Uint32N(501)
		first, _ := slices.BinarySearchFunc(model, Entry{Position: from}, compare)
		var got []Entry
		for c := x.From(from); c.Position() != End; {
			got = append(got, c.Take())
		}
		require.True(t, slices.Equal(model[first:], got), "step %d, from %d", step, from)
	}
	require.Zero(t, x.Bytes())
}
