package importio

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyItsKeyDecidesTheStripeOfACommand(t *testing.T) {
	m := &importing{stripes: 2, lanes: []*lane{{}, {}}}
	m.target.Layout = new(flakyLeader).server(t).Node.Layout()
	lanesFor := func(format string) int {
		used := map[*lane]bool{}
		for i := range 64 {
			used[m.laneFor(bytes.Fields(fmt.Appendf(nil, format, i)))] = true
		}
		return len(used)
	}
	assert.Equal(t, 1, lanesFor("RPUSH k %d"))
	assert.Equal(t, 2, lanesFor("RPUSH %d v"))
}
