package actor

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

type countedTask struct{ runs int }

func (c *countedTask) deliver() { c.runs++ }

func TestABookingWaitsUntilAllOthersOfItsNumberAreQueued(t *testing.T) {
	var b mailbox
	var c countedTask
	b.book(&booking{task: &c, number: 1})
	b.runBooked(0)
	assert.Zero(t, c.runs)
	b.runBooked(1)
	assert.Equal(t, 1, c.runs)
}
