package session

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The tick comes from the leader, whose clock may be behind that of this node.
func TestATransactionBeginsNoLaterThanItsFirstScript(t *testing.T) {
	const admitted = 100
	for tick, want := range map[int64]int64{0: admitted, 90: 90, 110: admitted} {
		var r Round
		r.calls = make([]call, 4) // the header, TIME, the script and EXEC
		r.calls[2].Tick = tick
		assert.Equal(t, want, r.execBegan(admitted), "tick %d", tick)
	}
}
