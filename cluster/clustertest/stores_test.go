package clustertest

import (
	"testing"
	"time"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

// After a conflict, commands run again in the turn in which their store has ended.
func TestBusyWritersHaveOneStoreInFlight(t *testing.T) { // origin:O5
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 4}, func(_ *testing.T, bare *nodetest.World) {
		newWorld(bare, Plan{
			Servers: 1, Shards: 1, Factor: 1, Through: 2, Think: 10 * time.Millisecond, Duration: time.Minute,
			SyncMax: time.Millisecond, Segment: 256 << 10, Snapshot: 16 << 20,
		}).run()
	})
}
