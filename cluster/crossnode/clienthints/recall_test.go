package clienthints

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// lastFrame is the Links of a node with two peers. It keeps only the last frame.
type lastFrame struct {
	to    NodeID
	frame []byte
}

func (*lastFrame) Peers() []NodeID                { return []NodeID{{0}, {1}} }
func (l *lastFrame) Holders(int) []NodeID         { return l.Peers() }
func (l *lastFrame) Send(to NodeID, frame []byte) { l.to, l.frame = to, frame }

func TestARecallTakesAllListsOfAReplicaThatKnowsMore(t *testing.T) {
	const start, index = time.Minute, 20
	older, younger := &Recall{ended: true}, &Recall{ended: true, since: start}
	letters := func(dst []byte, cursor uint64) ([]byte, uint64) { return append(dst, "abc"[cursor]), (cursor + 1) % 3 }
	for name, tt := range map[string]struct {
		peers [2]*Recall // nil: the node is silent
		want  string
	}{
		"the first knows":      {[2]*Recall{older, nil}, "abc"},
		"the first is silent":  {[2]*Recall{nil, older}, "abc"},
		"the first is new":     {[2]*Recall{{}, older}, "abc"},
		"all began together":   {[2]*Recall{younger, younger}, ""},
		"both have no answers": {},
	} {
		r, links, got := new(Recall), new(lastFrame), ""
		for applied := uint64(1); applied < 300; applied++ {
			now := start + time.Duration(applied-1)*Period
			if !r.Ask(links, 0, 0, applied, now) || tt.peers[links.to[0]] == nil {
				continue
			}
			peer := links.to
			tt.peers[peer[0]].HandleFrame(links, NodeID{2}, links.frame, index, now, letters)
			got += string(r.HandleFrame(links, peer, links.frame, applied, now, nil))
			assert.True(t, got == "" || applied >= index, "%s: a list at entry %d", name, applied)
		}
		assert.Equal(t, tt.want, got, name)
		assert.True(t, r.Ended(), name)
	}
}
