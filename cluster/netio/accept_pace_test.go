package netio

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAListenerWaitsOnlyWhileConnectionsPileUpAtACongestedNode(t *testing.T) {
	for name, tt := range map[string]struct {
		congested bool
		growth    int64 // of the open connections, with each new one
		want      int
	}{
		"a pool connects":                  {false, 1, 0},
		"clients connect for each request": {true, 0, 0},
		"retries leave their connections":  {true, 1, (1000 - spareConnections) * maxPauses},
	} {
		var p acceptPace
		pauses := 0
		for i := range int64(1000) {
			for p.waits(tt.congested, 500+i*tt.growth) {
				pauses++
			}
		}
		assert.Equal(t, tt.want, pauses, name)
		assert.False(t, p.waits(false, 5000), name)
	}
}
