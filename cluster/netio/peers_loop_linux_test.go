package netio

import (
	"bytes"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/peer"
	"duva/raft"
)

func TestALoopHandsAPeerBackForALongFrame(t *testing.T) {
	type arrival struct {
		body   []byte
		looped bool
	}
	n, a, b := startNode(t, "tcp"), newTestPeer(t, 1), newTestPeer(t, 2)
	arrivals := make(chan arrival, 1)
	b.receive = func(_ raft.NodeID, _ peer.Kind, body []byte) {
		arrivals <- arrival{body, bytes.Contains(debug.Stack(), []byte("(*loop).hear"))}
	}
	b.SetServer(n.server)
	a.meet(b)
	looped := func(body []byte) bool {
		a.Send(b.id, peer.RaftData, body)
		got := <-arrivals
		require.True(t, bytes.Equal(body, got.body), "a frame of %d bytes has changed", len(body))
		return got.looped
	}
	entersLoop := func() bool {
		for range 100 * calmReads {
			if looped([]byte("short")) {
				return true
			}
		}
		return false
	}
	require.True(t, entersLoop())
	assert.False(t, looped(bytes.Repeat([]byte("long"), loopedFrame)))
	assert.True(t, entersLoop(), "the connection returns after the long frame")
}
