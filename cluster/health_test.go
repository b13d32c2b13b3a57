package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The check of the next start asks for it, and may run while Start still reads the disk.
func TestAMemberIsNotReadyBeforeItHasPublishedItsState(t *testing.T) {
	assert.NotEmpty(t, new(Member).Obstacle())
}
