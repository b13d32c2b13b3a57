package node

import "duva/cluster/level"

// When Redisson connects, it sends PUBSUB SHARDNUMSUB 0. If that succeeds, its locally cached maps use shard channels.
// Redisson 4.8 does not renew those subscriptions when their slots move, which they do whenever a node restarts, and
// the maps then serve stale values forever. After an error, it uses plain channels, which don't move.

const errRedissonProbe = "ERR Redisson detects shard channels with this exact command, and loses them when slots " +
	"move. To count the subscribers of the channel 0, send PUBSUB SHARDNUMSUB 0 0"

// failsRedissonProbe reports whether a PUBSUB SHARDNUMSUB is Redisson's probe, on a node whose shard channels move.
func (n *Node) failsRedissonProbe(args [][]byte) bool {
	if len(args) != 3 || string(args[2]) != "0" || n.shared.Mode() != "cluster" {
		return false
	}
	routes := n.shared.Routes()
	if routes == nil || !routes.KnowsCluster() {
		return true
	}
	return routes.Level >= level.PlainRedisson && !n.shared.Spreads(routes)
}
