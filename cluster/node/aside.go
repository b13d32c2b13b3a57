package node

import "duva/config"

// News from a replica usually runs on the goroutine that reads the messages of another node. A script of seconds would
// cut this node off there, with all its shards. So a shard actor moves to a worker before it applies a span that may
// stall, or runs the scripts of reads that have been confirmed.

// stepAside makes a worker continue with news from a replica, after the messages that wait.
func (a *shardActor) stepAside(shard int, m shardMessage) {
	a.node.shardRefs[a.owner].Detach()
	a.node.tellShard(shard, m)
}

// scriptsStepAside reports whether all long scripts run on workers, because each waits for news from a replica.
func (n *Node) scriptsStepAside() bool {
	return n.Clustered() && n.Config().Reads == config.ReadsLinearizable
}
