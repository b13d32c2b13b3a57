package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/crossnode/broadcast"
)

func TestAJoiningNodeTakesNoSenderForDead(t *testing.T) {
	const unknownStream = 2
	b := new(broadcaster)
	b.hub = broadcast.New(1, b)
	assert.True(t, b.Lives(unknownStream))
	for _, b.audience = range []broadcast.Audience{{Member: true}, {Removed: true}} {
		assert.False(t, b.Lives(unknownStream), "%+v", b.audience)
	}
}
