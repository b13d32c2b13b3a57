package netio

import (
	"io"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// stall stops a script in redis.log until the test lets it continue.
type stall struct{ stopped, continues chan struct{} }

// logger returns a log that stalls outside the lock of its handler. On a slow machine the node logs a finding meanwhile.
func (s stall) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(io.Discard, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.MessageKey && a.Value.String() == "script log message" {
			close(s.stopped)
			<-s.continues
		}
		return a
	}}))
}

func TestMonitoringDoesNotWaitForABusyShard(t *testing.T) {
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		t.Parallel()
		log := stall{make(chan struct{}), make(chan struct{})}
		n := startNodeWith(t, network, log.logger())
		early, busy := n.dial(), n.dial()
		require.Equal(t, "+OK\r\n", busy.do("SET", "k", "v"))
		require.Contains(t, early.do("INFO"), "db0:keys=1,")
		require.False(t, n.node.Busy())

		busy.send(request("EVAL", "for i = 1, 1e6 do end redis.log(redis.LOG_WARNING, 'stop') return redis.call('DBSIZE')", "0"))
		<-log.stopped
		assert.Contains(t, early.do("INFO", "all"), "db0:keys=1,")
		assert.Contains(t, n.dial().do("INFO"), "db0:keys=1,")
		metrics, _ := n.node.Metrics()
		assert.Contains(t, metrics, `redis_db_keys{db="db0"} 1`)
		assert.Empty(t, n.node.Obstacle())
		assert.True(t, n.node.Busy())
		close(log.continues)
		assert.Equal(t, ":1\r\n", busy.read())
	})
}
