package placement

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/topology"
)

func TestANewClusterGivesOutItsSlotsInTheOrderOfTheAddresses(t *testing.T) {
	for _, addresses := range [][]string{
		{"h:900", "h:7000", "h:7001"},
		{"10.0.0.8:1", "10.0.0.9:1", "10.0.0.10:1", "10.0.1.1:1"},
		{"a:1", "n-2.x:1", "n-9.x:1", "n-10.x:1", "o:1", "p:1"},
	} {
		for founder := range addresses {
			c := cluster{t, topology.New(12)}
			for n := range addresses {
				member := node(n + 1)
				member.Client = addresses[(founder+n)%len(addresses)]
				if n == 0 {
					c.apply(topology.Entry{Kind: topology.CreateEntry, Node: member, Number: 3})
					continue
				}
				c.apply(topology.Entry{Kind: topology.JoinEntry, Node: member, Meet: true})
				c.plan(Input{})
			}
			c.plan(Input{Even: true})
			c.checkEven("a new cluster")
			for s, shard := range c.Shards {
				assert.Equal(t, addresses[s*len(addresses)/12], c.Member(shard.Preferred()).Client, "shard %d", s)
			}
		}
	}
}
