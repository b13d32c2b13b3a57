package driver

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/netio/outbound"
	"duva/config"
)

// A silent connection gets a ping. The deadline of the read is over then, so the ping needs one of its own.
func TestSilentConnectionsArePinged(t *testing.T) {
	var calls []string
	answers := []error{nil, outbound.ErrNoAnswer, nil, outbound.ErrNoAnswer, outbound.ErrNoAnswer}
	err := ReadNotices(func(at time.Time) error {
		assert.True(t, at.After(time.Now()))
		calls = append(calls, "until")
		return nil
	}, func() error {
		calls = append(calls, "read")
		if len(answers) == 0 {
			return outbound.ErrClosed
		}
		answer := answers[0]
		answers = answers[1:]
		return answer
	}, func() error {
		calls = append(calls, "ping")
		return nil
	})
	assert.ErrorIs(t, err, outbound.ErrNoAnswer, "the second silence in a row ends the connection")
	assert.Equal(t, []string{"until", "read", "until", "read", "until", "ping", "until", "read", "until", "read", "until", "ping", "until", "read"}, calls)
}

func TestSlowQueriesTravelAlone(t *testing.T) {
	l := &Origin{pool: new(pool), Settings: config.Origin{Timeout: time.Second}, batchSize: maxBatchKeys}
	for _, tt := range []struct {
		taken time.Duration
		want  int
	}{
		{time.Millisecond, 256}, {200 * time.Millisecond, 128}, {time.Second, 1}, {200 * time.Millisecond, 1}, {50 * time.Millisecond, 2}, {50 * time.Millisecond, 4},
	} {
		l.resize(tt.taken)
		assert.Equal(t, tt.want, l.batchSize, tt.taken)
	}
}
