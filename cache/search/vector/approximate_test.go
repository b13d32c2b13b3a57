package vector

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// Prompts that are made from a few templates form such groups.
func TestTheNearestVectorIsFoundInTightGroups(t *testing.T) {
	simtest.Slow(t)
	const dim, count, queries = 384, 3000, 300
	r := rand.New(rand.NewPCG(1, 1))
	templates := [][]float32{gaussian(r, dim), gaussian(r, dim), gaussian(r, dim), gaussian(r, dim), gaussian(r, dim)}
	prompt := func() []float32 {
		v := gaussian(r, dim)
		for i, x := range templates[r.IntN(len(templates))] {
			v[i] = x + 0.3*v[i]
		}
		return v
	}
	for _, m := range metrics {
		exact, sketched := New(Spec{Dim: dim, Metric: m}), New(Spec{Dim: dim, Metric: m, Approximate: true})
		for doc := range uint32(count) {
			v := prompt()
			exact.Set(doc, v)
			sketched.Set(doc, v)
		}
		found := 0
		for range queries {
			q := Query{Vector: prompt(), K: 1, Radius: Anywhere, Effort: 10}
			found += common(run(exact, q), run(sketched, q))
		}
		assert.GreaterOrEqual(t, found, queries*99/100, m)
	}
}
