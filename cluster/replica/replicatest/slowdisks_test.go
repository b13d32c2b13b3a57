package replicatest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/persist"
	"duva/raft"
)

// Under a weak policy, followers acknowledge entries without a sync, so they look healthy to a stalled leader.
func TestLeadersServeReadsWhileAllDisksAreSlow(t *testing.T) { // raft:D12
	simtest.Slow(t)
	for _, policy := range []persist.Policy{persist.FsyncAlways, persist.FsyncEverySec} {
		for _, nodes := range []int{2, 3, 5} {
			t.Run(fmt.Sprintf("policy %d on %d nodes", policy, nodes), func(t *testing.T) {
				w := NewWorld(Plan{
					Seed: 1, Nodes: nodes, Voters: nodes, Groups: 3, Keys: 1, Fsync: policy, Scan: 100,
					ChunkBytes: 256 << 10, SegmentBytes: 256 << 10, LogMax: 1 << 20, SnapshotLog: 256 << 10,
					Raft:    raft.Options{TailBytes: 1 << 20, CacheBytes: 1 << 20, AppendBytes: 1 << 20, Window: 2},
					DownMax: time.Second, Faults: Faults{SyncMax: time.Millisecond},
				}, false)
				w.startAll()
				w.run(3 * time.Second)
				for range 80 {
					var reads []*op
					for g := range raft.Group(w.Plan.Groups) {
						l := w.leader(g)
						require.NotNil(t, l, "group %d at %v", g, w.now())
						w.put(l, g)
						read := &op{node: l, group: g, of: raft.OfRead}
						require.True(t, w.submit(read))
						reads = append(reads, read)
					}
					for range 10 {
						for _, n := range w.nodes {
							n.weather.stall = 2 * time.Second
						}
						w.run(10 * time.Millisecond)
					}
					require.Empty(t, w.fault)
					for _, read := range reads {
						require.Equal(t, raft.Committed, read.result, "group %d at %v", read.group, w.now())
					}
				}
				w.peace()
				require.Empty(t, w.fault)
			})
		}
	}
}
