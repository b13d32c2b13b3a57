package broadcast

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func (e *end) publishSteps(n int) {
	for range n {
		e.Publish(Message{Channel: []byte("m"), Text: make([]byte, backlogStep)}, 0, nil)
	}
}

func TestOnlyAStalledPeerMissesMessagesForLackOfMemory(t *testing.T) {
	for name, tt := range map[string]struct {
		heard         bool
		room, backlog int64 // in steps
		want          []string
	}{
		"healthy":      {true, 2, 0, []string{"m", "m", "m", "m", "next"}},
		"with room":    {false, 9, 4, []string{"m", "m", "m", "m", "next"}},
		"without room": {false, 2, 2, []string{"m", "m", "gap", "next"}},
	} {
		a, b := newEnd(), newEnd()
		a.room = tt.room * backlogStep
		a.SetPeers([]Peer{{Link: 1, Heard: tt.heard}})
		a.publishSteps(socketSteps + 4)
		assert.Equal(t, tt.backlog*backlogStep, a.Backlog(), name)
		settle(t, a, b, 0)
		assert.Zero(t, a.Backlog(), name)
		a.publish("next", Patience)
		a.pass(b, Patience)
		assert.Equal(t, tt.want, b.got[socketSteps:], name)
	}
}

func TestABacklogEndsWithItsConnection(t *testing.T) {
	a := newEnd()
	for _, link := range []uint64{1, 0, 2} {
		a.SetPeers([]Peer{{Link: link}})
		assert.Zero(t, a.Backlog(), link)
		a.publishSteps(socketSteps + 2)
		assert.Equal(t, link != 0, a.Backlog() > 0, link)
	}
}

func TestALongMessageCountsOnceForAllStalledPeers(t *testing.T) {
	a := newEnd()
	a.SetPeers([]Peer{{ID: NodeID{1}, Link: 1}, {ID: NodeID{2}, Link: 2}})
	a.publishSteps(20)
	assert.EqualValues(t, (20-2*socketSteps)*backlogStep, a.Backlog())
}
