package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/raft"
)

func TestOnlySmallSyncsOfManyWritersWaitForEachOther(t *testing.T) {
	const quick = 200 * time.Microsecond
	many := make([]savedPart, 4)
	for name, tt := range map[string]struct {
		flush   batch
		took    time.Duration
		crowded bool
		want    raft.Time
	}{
		"a quick disk":  {batch{parts: many, synced: true}, quick, true, raft.Time(quick / 2)},
		"a slow disk":   {batch{parts: many, synced: true}, time.Second, true, maxFlushDelay},
		"few clients":   {batch{parts: many, synced: true}, quick, false, 0},
		"one group":     {batch{parts: many[:1], synced: true}, quick, true, 0},
		"a weak policy": {batch{parts: many}, quick, true, 0},
		"long values":   {batch{parts: many, synced: true, bytes: 1 << 20}, quick, true, 0},
	} {
		h := &Host{sys: actor.New(actor.Options{})}
		h.opt.Ports.Clock = func() time.Duration { return tt.took }
		d := &driver{host: h, stepped: h.now()}
		for range 100 {
			d.delayNextFlush(&tt.flush)
		}
		h.sys.Crowd(tt.crowded)
		d.delayNextFlush(&tt.flush)
		assert.Equal(t, tt.want, max(0, d.groupCommit.until-d.stepped), name)
		assert.Equal(t, tt.want > 0, d.flushWaits(), name)
		h.sys.Stop()
	}
}
