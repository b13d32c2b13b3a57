package importio

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestACopyBeforeThePauseMayTakeAsLongAsThePause(t *testing.T) {
	restore, err := new(flakyLeader).server(t).newRestore(Replace)
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		await := func(copyTime, pause time.Duration) error {
			f := finishing{m: &importing{plan: restore.plan, running: t.Context()}, pause: pause}
			began := time.Now()
			return f.poll(time.Time{}, func() bool { return time.Since(began) >= copyTime })
		}
		assert.NoError(t, await(CatchUpTime+time.Second, 2*CatchUpTime))
		assert.NoError(t, await(2*time.Second, time.Second))
		assert.ErrorIs(t, await(CatchUpTime+time.Second, time.Second), errLate)
	})
}
