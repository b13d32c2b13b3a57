package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAScriptCountsInOnePool(t *testing.T) {
	s, script := NewStore(nil), &Script{Text: []byte("return 1")}
	one := pool{texts: 1, bytes: len(script.Text)}
	s.add(script, false)
	assert.Equal(t, one, s.passing)
	for _, keep := range []bool{true, true, false} {
		s.add(script, keep)
		assert.Zero(t, s.passing)
		assert.Equal(t, one, s.kept)
	}
}
