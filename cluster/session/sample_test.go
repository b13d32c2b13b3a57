package session

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOneInSixtyFourCallsIsSampled(t *testing.T) {
	const rounds = 100_000
	for _, calls := range []int{1, 16, 128} {
		r := &Round{tables: tables{calls: make([]call, calls)}}
		n, first := 0, 0
		for range rounds {
			for c, next := r.Sample(0); c != nil; c, next = r.Sample(next) {
				n++
				if c == &r.calls[0].Call {
					first++
				}
			}
		}
		assert.InEpsilon(t, rounds*calls/sampled, n, 0.03)
		assert.InEpsilon(t, rounds/sampled, first, 0.1, "each place in a pipeline has the same chance")
	}
}
