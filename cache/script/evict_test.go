package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAScriptCountsInOnePool(t *testing.T) {
	s := NewStore(nil)
	script, _ := s.compileScript("return 1")
	one := pool{texts: 1, bytes: len(script.Text)}
	s.add("return 1", script, false)
	assert.Equal(t, one, s.passing)
	for _, keep := range []bool{true, true, false} {
		s.add("return 1", script, keep)
		assert.Zero(t, s.passing)
		assert.Equal(t, one, s.kept)
	}
}
