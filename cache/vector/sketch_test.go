package vector

import (
	"math/bits"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// overestimates counts the vectors whose bound, with the given margin, exceeds their distance from v.
func (o *owner) overestimates(v []float32, deviations float64) (n int) {
	e, origin := &o.search.estimator, o.spec.Metric.From(v)
	e.prepare(o.prepared(v), deviations)
	e.limit = Anywhere
	for _, c := range o.all {
		e.enter(c, e.query.dot(&c.center, &c.center), o.spec.Metric)
		for i, b := range c.lists[resident].blocks {
			for mask := kernel.scan(e, b, b); mask != 0; mask &= mask - 1 {
				lane := bits.TrailingZeros32(mask)
				bound := e.bounds[lane]
				if o.spec.Detailed {
					bound = e.refineLane(c.lists[resident].details[i], lane)
				}
				if bound > origin.Distance(o.vectors[b.ids[lane]]) {
					n++
				}
			}
		}
	}
	return n
}

// The promise of an exact search is too strong to test directly. This test checks the same bound, exp(-t²/2), where it
// can be observed.
func TestErrorsHaveTheTailThatTheMarginAssumes(t *testing.T) {
	simtest.Slow(t)
	const count, queries = 300, 20
	r := rand.New(rand.NewPCG(1, 1))
	for n, dim := range []int{64, 190, 448, 64, 190, 448} {
		for i, shape := range shapes(r, dim) {
			o := newOwner(Spec{Dim: dim, Metric: metrics[(n+i)%len(metrics)], Detailed: n >= 3})
			for id := range uint32(count) {
				o.set(id, shape.next())
			}
			var beyond2, beyond3, beyond5 int
			for range queries {
				if v := shape.next(); Dot(v, v) <= maxSquared {
					beyond2 += o.overestimates(v, 2)
					beyond3 += o.overestimates(v, 3)
					beyond5 += o.overestimates(v, 5)
				}
			}
			assert.Less(t, beyond2, count*queries*135/1000, "%s, %+v", shape.name, o.spec)
			assert.Less(t, beyond3, count*queries*11/1000, "%s, %+v", shape.name, o.spec)
			assert.Zero(t, beyond5, "%s, %+v", shape.name, o.spec)
			if shape.name == "uniform" {
				assert.Greater(t, beyond2, count*queries/200, "the margin is wider than it needs to be: %+v", o.spec)
			}
		}
	}
}
