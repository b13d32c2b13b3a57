package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAClientHasLeftIfItWaitedBeforeItsInputEnded(t *testing.T) {
	const limit = 10 * time.Second
	for ends, want := range map[time.Duration]time.Duration{
		0:                      limit,
		probePeriod / 2:        limit,
		probePeriod + 1:        2 * probePeriod,
		time.Second:            time.Second,
		time.Minute - limit/10: time.Minute - limit/10,
	} {
		d, now := departure{nextProbe: probePeriod, lenientTo: limit}, time.Duration(0)
		for now < time.Hour && !d.left(now, func() bool { return now >= ends }) {
			now += lifetimeTick
		}
		assert.Equal(t, want, now, "the input ends after %v", ends)
	}
}
