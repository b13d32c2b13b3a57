package netio

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/peer"
	"duva/raft"
)

func TestMessagesForAStalledNodeAreDiscardedOnlyWhenMemoryRunsOut(t *testing.T) {
	for _, tt := range []struct {
		name      string
		exhausted bool
		blocked   time.Duration
		kind      peer.Kind
		mebibytes int
		discards  bool
	}{
		{"all conditions hold", true, stalledWrite, peer.Broadcast, 5, true},
		{"enough memory", false, stalledWrite, peer.Broadcast, 5, false},
		{"a write that has just begun", true, 0, peer.Broadcast, 5, false},
		{"a short backlog", true, stalledWrite, peer.Broadcast, 3, false},
		{"log entries", true, stalledWrite, peer.RaftData, 5, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a, b := newTestPeer(t, 1), newTestPeer(t, 2)
			a.Exhausted = func() bool { return tt.exhausted }
			stalled, resume := make(chan struct{}), make(chan struct{})
			defer close(resume)
			stall := sync.OnceFunc(func() {
				close(stalled)
				<-resume
			})
			b.receive = func(raft.NodeID, peer.Kind, []byte) { stall() }
			a.meet(b)
			a.Send(b.id, peer.RaftData, nil)
			<-stalled

			large := make([]byte, 48<<20) // more than the sockets hold
			a.Send(b.id, peer.RaftData, large)
			o := &(*a.Peers.links.Load())[b.id].data
			require.Eventually(t, func() bool {
				c, _ := o.state()
				return c.Used == 0
			}, patience, time.Millisecond, "the writing goroutine takes the frame")
			o.mu.Lock()
			o.writing = o.writing.Add(-tt.blocked)
			o.mu.Unlock()

			for range tt.mebibytes {
				a.Send(b.id, tt.kind, large[:1<<20])
			}
			c, open := o.state()
			if !tt.discards {
				assert.True(t, open)
				assert.Greater(t, c.Used, tt.mebibytes<<20)
				return
			}
			require.Zero(t, c.Used)
			assert.Equal(t, linkEvent{b.id, false}, <-a.links)
			a.log.wait(t, "queued for a stalled node")
		})
	}
}
