package origin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAReasonRepeatsUntilItPauses(t *testing.T) {
	for _, tt := range []struct {
		reason       Reason
		times        int
		period, idle time.Duration
		want         int
	}{
		{ReasonSchema, 4, time.Second, 0, 0},
		{ReasonSchema, 5, 5 * time.Minute, 9 * time.Minute, 1},
		{ReasonSchema, 5, time.Second, 10 * time.Minute, 0},
		{ReasonSchema, 50, time.Hour, 0, 0},
		{ReasonCommand, 50, time.Second, 0, 0},
	} {
		counts, now := new(Invalidations), time.Duration(0)
		for range tt.times {
			now += tt.period
			counts = counts.With(tt.reason, now)
		}
		assert.EqualValues(t, tt.times, counts.Counts[tt.reason])
		assert.Len(t, counts.Repeated(now+tt.idle), tt.want, "%+v", tt)
	}
}
