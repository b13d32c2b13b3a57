package node

import (
	"duva/cache"
	"duva/resp"
)

// In a replicated cluster, every node serves reads, and does not hear of all the reads on the others. Before running
// commands that include OBJECT IDLETIME, a node therefore asks the others for those keys' idle times, and adopts the
// lowest. Nodes that do not answer are ignored.

// idleTimeBatch limits the number of keys in one pipeline to a peer, because its replies are only read after all of it
// has been sent.
const idleTimeBatch = 1024

// prefetchIdleTimes starts fetching the idle times that a round of commands needs from other nodes, and reports whether
// it did. If so, Emit later calls endPrefetch.
func (c *Client) prefetchIdleTimes(w *work) bool {
	calls := c.sess.IdleTimeCalls(w.round)
	if calls == nil || w.askedIdle || !c.node.Replicated() {
		return false
	}
	peers := w.round.Routes().Peers
	if len(peers) == 0 {
		return false
	}
	w.askedIdle, w.prefetching, w.prefetchFor = true, true, wholeRound
	c.join.Add(len(peers))
	for _, peer := range peers {
		c.fetchIdleTimes(c.node.ports.Cluster.LineTo(peer), calls)
	}
	return true
}

// fetchIdleTimes queries one peer in batches, and then closes the connection to it.
func (c *Client) fetchIdleTimes(line Line, calls []*cache.Call) {
	if len(calls) == 0 {
		line.Close()
		c.join.Done()
		return
	}
	batch, asked, owner := calls[:min(len(calls), idleTimeBatch)], c.node.now(), c.node.shards[0]
	var commands []byte
	for _, call := range batch {
		args := [][]byte{[]byte("object"), []byte("idletime"), call.Keys[0].Bytes}
		commands = c.sess.AppendForwarded(commands, call.DB, args)
	}
	// Add a PING, because a Line assumes that a lone command is a WATCH, and would spend another round trip undoing it.
	commands = resp.AppendCommandString(commands, "ping")
	line.Forward(2, commands, len(batch)+1, func(answer []byte, _ bool, _ error) {
		owner.schedule(func() {
			for _, call := range batch {
				v, n, err := resp.Decode(answer)
				// Stop if the connection has failed, or if the shard has split in the meantime.
				if err != nil || !c.node.Replicated() {
					break
				}
				answer = answer[n:]
				if v.Kind == resp.KindInt {
					owner.space.ReceiveIdleTime(call.DB, &call.Keys[0], v.Int, asked)
				}
			}
			c.fetchIdleTimes(line, calls[len(batch):])
		})
	})
}
