package netio

import (
	"io"
	"log/slog"
	"net"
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
			o, _ := blockedOutlet(t, tt.exhausted, tt.inFlight)
			o.backdate(tt.blocked)
			for _, length := range tt.queued {
				o.add(tt.kind, nil, make([]byte, length))
			}
			c, open := o.state()
			assert.Equal(t, !tt.discards, open)
			if tt.discards {
				assert.Zero(t, c.Used)
			} else {
				assert.Greater(t, c.Used, len(tt.queued)*tt.queued[0])
			}
		})
	}
}

func TestANodeThatKeepsReadingIsNotStalled(t *testing.T) {
	o, remote := blockedOutlet(t, true, 1<<20)
	o.backdate(stalledWrite)
	_, err := io.CopyN(io.Discard, remote, 3<<20)
	require.NoError(t, err)
	assert.True(t, o.survivesBurst(), "the batch is old, but its write is making progress")
	o.backdate(stalledWrite)
	assert.False(t, o.survivesBurst())
}

func TestADistantNodeHasLongerBeforeItCountsAsStalled(t *testing.T) {
	o, _ := blockedOutlet(t, true, 1<<20)
	o.noteDial(stalledWrite)
	o.noteDial(10 * stalledWrite) // a dial during a stall says nothing about the distance
	o.backdate(stalledWrite)
	assert.True(t, o.survivesBurst())
	o.backdate(stalledWrite)
	assert.False(t, o.survivesBurst())
}

func TestDiscardingMessagesClosesTheConnection(t *testing.T) {
	a, b := newTestPeer(t, 1), newTestPeer(t, 2)
	a.Exhausted = func() bool { return true }
	resume := make(chan struct{})
	defer close(resume)
	b.receive = func(raft.NodeID, peer.Kind, []byte) { <-resume }
	a.meet(b)
	o := &(*a.Peers.links.Load())[b.id].data
	o.mu.Lock()
	assert.Positive(t, o.fastestDial)
	o.mu.Unlock()

	body := make([]byte, 1<<20)
	for range 48 { // more than the sockets hold
		a.Queue(b.id, peer.RaftData, nil, body)
	}
	a.Flush(b.id)
	require.Eventually(t, func() bool {
		c, _ := o.state()
		return c.Used == 0
	}, patience, time.Millisecond, "the writing goroutine takes the frames")
	for range harmlessBacklog>>20 + 1 {
		a.Send(b.id, peer.Broadcast, body)
	}
	require.Eventually(t, func() bool { // the write makes progress until the sockets are full
		o.backdate(2 * stalledWrite)
		a.Send(b.id, peer.Broadcast, nil)
		c, _ := o.state()
		return c.Used == 0
	}, patience, time.Millisecond)
	assert.Equal(t, linkEvent{b.id, false}, <-a.links)
	a.log.wait(t, "queued for a stalled node")
}

// blockedOutlet returns an outlet that is writing frames of the given length to a pipe, and the other end of the pipe.
func blockedOutlet(t *testing.T, exhausted bool, length int) (*outlet, net.Conn) {
	p := &Peers{Exhausted: func() bool { return exhausted }, log: slog.New(slog.DiscardHandler)}
	o := &outlet{link: &link{peers: p}, limit: dataBytes, open: true, abort: func() {}}
	body := make([]byte, length)
	for range 8 {
		o.add(peer.RaftData, nil, body)
	}
	local, remote := net.Pipe()
	ended := make(chan error)
	go func() { ended <- o.writeAll(local) }()
	t.Cleanup(func() {
		assert.NoError(t, remote.Close())
		assert.Error(t, <-ended)
	})
	_, err := remote.Read(make([]byte, 1))
	require.NoError(t, err)
	return o, remote
}

// backdate makes the current write look older.
func (o *outlet) backdate(by time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.writing = o.writing.Add(-by)
}

// survivesBurst queues more than harmlessBacklog, and reports whether the connection stays open.
func (o *outlet) survivesBurst() bool {
	for range harmlessBacklog>>20 + 1 {
		o.add(peer.Broadcast, nil, make([]byte, 1<<20))
	}
	_, open := o.state()
	return open
}
