package lookups

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAShelfReturnsEachOfSeveralResults(t *testing.T) {
	var s Buffer
	a, b := &Result{IDs: []ID{{1}, {2}}}, &Result{IDs: []ID{{3}}}
	s.Add(a)
	s.Add(b)
	found, missing := s.Take([]ID{{1}, {3}, {2}, {4}})
	assert.Equal(t, []*Result{a, b}, found)
	assert.Equal(t, []ID{{4}}, missing)
}
