package membership

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnotherProcessNeedsALaterLife(t *testing.T) {
	known := Process{Life: 2, Salt: 1, Peer: "a"}
	assert.Contains(t, Outdates(known, Process{Life: 1, Salt: 2, Peer: "b"}), "an old copy")
	assert.Contains(t, Outdates(known, Process{Life: 2, Salt: 2, Peer: "b"}), "two processes")
	assert.Empty(t, Outdates(known, Process{Life: 3, Salt: 2, Peer: "b"}))
}
