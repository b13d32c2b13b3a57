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
	const mib = 1 << 20
	small, large := []int{mib, mib, mib, mib, mib}, []int{5 * mib}
	for _, tt := range []struct {
		name      string
		exhausted bool
		blocked   time.Duration
		inFlight  int // the longest frame of the blocked write
		kind      peer.Kind
		queued    []int
		discards  bool
	}{
		{"all conditions hold", true, stalledWrite, mib, peer.Broadcast, small, true},
		{"enough memory", false, stalledWrite, mib, peer.Broadcast, small, false},
		{"a write that has just begun", true, 0, mib, peer.Broadcast, small, false},
		{"a short backlog", true, stalledWrite, mib, peer.Broadcast, small[:3], false},
		{"log entries", true, stalledWrite, mib, peer.RaftData, small, false},
		{"a large message is queued", true, stalledWrite, mib, peer.Broadcast, large, false},
		{"a large frame is being written", true, stalledWrite, 5 * mib, peer.Broadcast, small, false},
		{"a long stall with large frames", true, largeFrameFactor * stalledWrite, 5 * mib, peer.Broadcast, large, true},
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

			o := &(*a.Peers.links.Load())[b.id].data
			require.Eventually(t, func() bool { return !o.congested() }, patience, time.Millisecond)
			body := make([]byte, 5*mib)
			for queued := 0; queued < 48*mib; queued += tt.inFlight { // more than the sockets hold
				a.Queue(b.id, peer.RaftData, body[:tt.inFlight])
			}
			a.Flush(b.id)
			require.Eventually(t, func() bool {
				c, _ := o.state()
				return c.Used == 0
			}, patience, time.Millisecond, "the writing goroutine takes the frames")
			o.mu.Lock()
			o.writing = o.writing.Add(-tt.blocked)
			o.mu.Unlock()

			for _, length := range tt.queued {
				a.Send(b.id, tt.kind, body[:length])
			}
			c, open := o.state()
			if !tt.discards {
				assert.True(t, open)
				assert.Greater(t, c.Used, len(tt.queued)*tt.queued[0])
				return
			}
			require.Zero(t, c.Used)
			assert.Equal(t, linkEvent{b.id, false}, <-a.links)
			a.log.wait(t, "queued for a stalled node")
		})
	}
}
