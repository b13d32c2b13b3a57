package placement

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/topology"
	"duva/raft"
)

// foundInZones returns a cluster that has grown node by node. Each letter is the zone of a node.
func foundInZones(t *testing.T, shards, factor int, zones string) cluster {
	c := cluster{t, topology.New(shards)}
	for i, zone := range zones {
		e := topology.Entry{Kind: topology.JoinEntry, Node: node(i + 1), Number: factor}
		if e.Node.Highest, e.Node.Zone = topology.TraitsLevel, string(zone); i == 0 {
			e.Kind = topology.CreateEntry
		}
		c.apply(e)
		c.plan(Input{})
	}
	c.plan(Input{Even: true})
	return c
}

// votes returns the number of voters in each zone.
func (c cluster) votes(want []topology.Want) map[string]int {
	votes := map[string]int{}
	for _, w := range want {
		if w.Voter {
			votes[c.Member(w.Node).Zone]++
		}
	}
	return votes
}

func TestNoShardNeedsOneOfThreeZones(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		zones, factor := []byte("abc"), 3+r.IntN(4)
		if factor >= 5 {
			zones = append(zones, "ab"...)
		}
		for range r.IntN(6) {
			zones = append(zones, "abcd"[r.IntN(4)])
		}
		r.Shuffle(len(zones), func(i, j int) { zones[i], zones[j] = zones[j], zones[i] })
		c := foundInZones(t, 1+r.IntN(20), factor, string(zones))
		for s := range c.Shards {
			require.Empty(t, c.NeededZone(s), "zones %s, factor %d: shard %d has the votes %v", zones, factor, s, c.votes(c.Shards[s].Want))
		}
	}
}

func TestNodesOfAZoneHaveEqualShares(t *testing.T) {
	replicas, leads := foundInZones(t, 12, 3, "aaabbc").shares()
	for n, want := range []int{4, 4, 4, 6, 6, 12} {
		assert.Equal(t, want, replicas[id(n+1)], "replicas of node %d", n+1)
		assert.Equal(t, 2, leads[id(n+1)], "leads of node %d", n+1)
	}
}

func TestADeadNodeIsReplacedInItsZone(t *testing.T) {
	c := foundInZones(t, 12, 3, "aabbbcc")
	dead := []raft.NodeID{id(1)}
	moved := c.plan(Input{Silent: dead, Dead: dead})
	require.Len(t, moved, 6)
	for _, to := range moved {
		assert.Equal(t, id(2), to)
	}
}

func TestTwoZonesShareTheReplicasAndOneIsNeeded(t *testing.T) {
	c := foundInZones(t, 8, 3, "aaab")
	for s := range c.Shards {
		assert.Equal(t, map[string]int{"a": 2, "b": 1}, c.votes(c.Shards[s].Want), "shard %d", s)
		assert.Equal(t, "a", c.NeededZone(s))
	}
}

func TestVotersOfTheMetaGroupAreSpreadOverTheZones(t *testing.T) {
	c := foundInZones(t, 1, 3, "aaaabbc")
	want := Meta(&Input{Topology: c.Topology}, id(2), nil)
	assert.Equal(t, topology.Want{Node: id(2), Voter: true}, want[0])
	assert.Equal(t, map[string]int{"a": 2, "b": 2, "c": 1}, c.votes(want))
}
