package sqlrows

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin"
)

func TestAPartialWriteTouchesOnlyItsChangedColumns(t *testing.T) {
	w := &origin.Write{Partial: true, Changed: [][]byte{[]byte("a")}}
	assert.Equal(t, Assigned, Column{Name: "a"}.Effect(w, true))
	assert.Equal(t, Cleared, Column{Name: "a"}.Effect(w, false))
	assert.Equal(t, Untouched, Column{Name: "b"}.Effect(w, true))
}
