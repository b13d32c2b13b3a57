package session

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/resp"
)

func TestATourBeginsAgainIfALeaderHasChanged(t *testing.T) {
	d := &division{
		cmd: new(cache.Command), args: [][]byte{[]byte("origin")},
		layout: cache.Layout{Shards: 1}, routes: &Routes{Shards: []Route{{Peer: "old"}}},
	}
	e := eachLeader{division: d}
	var visited []string
	for part, leader := e.next(); part != nil; part, leader = e.next() {
		if leader != "" {
			visited = append(visited, leader)
			d.routes.Shards[0].Peer = "new"
		}
		e.add(resp.Value{Int: 1})
	}
	assert.Equal(t, []string{"old", "new"}, visited)
	assert.Empty(t, d.errText)
	assert.EqualValues(t, 1, e.result.Int)
}
