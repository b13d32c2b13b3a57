package driver

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio/outbound"
)

func TestBarriersShareRecentProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var probes atomic.Int32
		var result atomic.Pointer[error]
		result.Store(new(error))
		ctx, cancel := context.WithCancel(t.Context())
		p := startProber(ctx, func() error {
			probes.Add(1)
			return *result.Load()
		})
		l := new(Origin)
		r := &route{primary: new(Primary), prober: p, origins: map[*Origin]*routedOrigin{l: {prober: p}}}
		syncAfter := func(pause time.Duration) error {
			outbound.Sleep(ctx, pause)
			done := make(chan error)
			r.afterProbes(l, true, func(err error) { done <- err })(nil)
			return <-done
		}
		for range 900 {
			require.NoError(t, syncAfter(time.Millisecond))
		}
		assert.EqualValues(t, 4, probes.Load())

		require.NoError(t, syncAfter(time.Minute))
		outbound.Sleep(ctx, time.Second)
		result.Store(&errCrowded)
		assert.Equal(t, errCrowded, syncAfter(syncWindow+1))
		assert.NoError(t, p.checkServer(), "a refused login does not end the stream")

		r.primary.Demoted.Store(true)
		result.Store(&errWrongServer)
		assert.Equal(t, errWrongServer, syncAfter(1))
		assert.Equal(t, errWrongServer, p.checkServer())

		cancel()
		synctest.Wait()
		assert.Equal(t, context.Canceled, syncAfter(0))
	})
}
