package replica

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// This test runs the actors on goroutines, real files and the real clock, for the race detector. Three nodes hold four
// groups, and each command is proposed until it is committed.
func TestGroupsOnGoroutinesAndFiles(t *testing.T) {
	simtest.Slow(t)
	nodes, done := realGroups(t, []string{t.TempDir(), t.TempDir(), t.TempDir()})
	of := map[uint64]int{} // by proposal: its group
	next := uint64(0)
	ask := func(g int, at int) {
		next++
		of[next] = g
		data := fmt.Appendf(nil, "command %d", next)
		require.True(t, nodes[at].Propose(raft.Group(g), raft.Proposal{ID: next, Data: data, Sum: Sum(data)}))
	}
	for i := range 100 {
		ask(i%4, i%3)
	}
	for committed := 0; committed < 100; {
		select {
		case o := <-done:
			if o.Result == raft.Committed {
				committed++
				continue
			}
			at := int(next % 3)
			if o.Leader != 0 {
				at = int(o.Node[0]) - 1
			}
			ask(of[o.ID], at)
		case <-time.After(time.Minute):
			require.Fail(t, "nothing happens", "%d of 100 are committed", committed)
		}
	}
	for _, h := range nodes {
		require.NoError(t, h.Close("the end"))
	}
}

func realGroups(t *testing.T, dirs []string) ([]*Host, chan raft.Outcome) {
	nodes := make([]*Host, len(dirs))
	done := make(chan raft.Outcome, 1<<16)
	ready := make(chan struct{})
	for i, dir := range dirs {
		disk := vfs.OS(dir)
		log, _, err := Open(disk, persist.Options{New: persist.Identity{Node: raft.NodeID{byte(i + 1)}}, SegmentBytes: 64 << 10, MaxBytes: 1 << 20})
		require.NoError(t, err)
		h, err := New(actor.New(actor.Options{}), log, Options{
			Groups: []raft.Group{0, 1, 2, 3}, ChunkBytes: 100,
			Raft: raft.Options{SnapshotBytes: 2000, CacheBytes: 1},
			Origin: func(raft.Group) (raft.Point, bool) {
				return raft.Origin(raft.ReplicaID(i+1), raft.NodeID{1}, raft.NodeID{2}, raft.NodeID{3}), true
			},
			Ports: Ports{
				Disk: disk, Log: slog.New(slog.DiscardHandler), State: func(raft.Group) StateMachine { return &lines{} },
				Send: func(to raft.NodeID, m *raft.Message) {
					<-ready
					c := m.Clone()
					nodes[to[0]-1].Receive(&c)
				},
				Done: func(_ raft.Group, o raft.Outcome) { done <- o },
				Stop: func(err error) { t.Error(err) },
			},
		})
		require.NoError(t, err)
		nodes[i] = h
	}
	close(ready)
	return nodes, done
}
