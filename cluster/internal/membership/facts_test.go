package membership

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMeetNeverMovesANodeWithKeys(t *testing.T) {
	for written, want := range map[bool]Order{false: Move, true: Refuse} {
		f := Facts{Self: Process{Repl: Cluster{1}}, Members: 1, Listed: true, Written: written}
		order, _ := f.Meet(&Contact{From: Process{Repl: Cluster{2}}})
		assert.Equal(t, want, order)
	}
}
