package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/session"
)

func TestANodeThatLooksStandaloneDumpsAllShardsOrNone(t *testing.T) {
	layout := (&cache.Layout{Shards: 1, Owners: 1, Databases: 1}).Fork()
	layout.Split(0)
	n := &Node{layout: layout, shared: &session.Shared{Layout: layout}}
	n.shared.SetReplicated(true)
	for _, c := range []struct {
		forwards, held, refuses bool
		synced                  []int
	}{{true, true, false, []int{1, 2, 3}}, {true, false, true, []int{1, 2, 3}}, {false, false, false, []int{1}}} {
		n.shared.ForwardCommands(c.forwards)
		n.shared.SetRoutes(&session.Routes{Member: true, Layout: layout, Shards: []session.Route{
			1: {Led: true, Held: true}, 2: {Held: true, Address: "a:1"}, 3: {Held: c.held, Address: "b:1"},
		}})
		synced, err := n.SyncedShards()
		require.NoError(t, err)
		require.Equal(t, c.synced, synced)
		require.Equal(t, c.refuses, n.hasOnlyPart())
	}
}
