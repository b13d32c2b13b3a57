package logs_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor/logs"
)

func TestSeldomAllowsOneLineASecondAtFirst(t *testing.T) {
	var s logs.Seldom
	now := time.Now()
	for _, tt := range []struct {
		after time.Duration
		want  int
	}{{0, 1}, {0, 0}, {999 * time.Millisecond, 0}, {time.Second, 3}, {1999 * time.Millisecond, 0}, {time.Hour, 2}, {time.Hour, 0}} {
		assert.Equal(t, tt.want, s.Count(now.Add(tt.after)), tt.after)
	}
}

func TestSeldomAllowsOneLineAMinuteIfTheEventsContinue(t *testing.T) {
	var s logs.Seldom
	now, lines, events := time.Now(), 0, 0
	for i := range 36_000 { // about ten each second, for an hour; no event comes exactly at the end of a pause
		if n := s.Count(now.Add(time.Duration(i) * 100_001 * time.Microsecond)); n > 0 {
			lines, events = lines+1, events+n
		}
	}
	assert.InDelta(t, 65, lines, 2)
	assert.InDelta(t, 36_000, events, 600)
	assert.Equal(t, 1, min(1, s.Count(now.Add(2*time.Hour))))
	assert.Equal(t, 1, s.Count(now.Add(2*time.Hour+time.Second)), "after a calm hour it begins again with a second")
}
