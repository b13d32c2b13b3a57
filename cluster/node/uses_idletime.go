package node

import (
	"duva/cache"
	"duva/cluster/internal/nodeports"
	"duva/resp"
)

// Each replicated node serves reads, and tells the others of some at best. So before a round with OBJECT IDLETIME
// runs, the node asks the others for the idle times of these keys, and adopts the lowest. A node that does not answer
// is left out.

// idleTimeWave limits the keys in one pipeline to a peer, whose replies are read only after all of it has been sent.
const idleTimeWave = 1024

// prefetchIdleTimes begins to fetch the idle times for a round, and reports whether it needs any. Emit then calls
// endPrefetch.
func (c *Client) prefetchIdleTimes(w *work) bool {
	calls := c.sess.IdleTimeCalls(w.round)
	if calls == nil || w.askedIdle || !c.node.Replicated() {
		return false
	}
	lines, ok := c.node.ports.Cluster.(nodeports.PeerLines[Line])
	peers := w.round.Routes().Peers
	if !ok || len(peers) == 0 {
		return false
	}
	w.askedIdle, w.prefetching, w.prefetchFor = true, true, wholeRound
	c.join.Add(len(peers))
	for _, peer := range peers {
		c.fetchIdleTimes(lines.LineTo(peer), calls)
	}
	return true
}

// fetchIdleTimes asks one peer, wave by wave, and then closes the line.
func (c *Client) fetchIdleTimes(line Line, calls []*cache.Call) {
	if len(calls) == 0 {
		line.Close()
		c.join.Done()
		return
	}
	wave, asked, owner := calls[:min(len(calls), idleTimeWave)], c.node.now(), c.node.shards[0]
	var commands []byte
	for _, call := range wave {
		args := [][]byte{[]byte("object"), []byte("idletime"), call.Keys[0].Bytes}
		commands = c.sess.AppendForwarded(commands, call.DB, args)
	}
	// A line takes a single command for a WATCH, and would need a further round trip to undo it.
	commands = resp.AppendCommandString(commands, "ping")
	line.Forward(2, commands, len(wave)+1, func(answer []byte, _ bool, _ error) {
		owner.schedule(func() {
			for _, call := range wave {
				v, n, err := resp.Decode(answer)
				if err != nil || !c.node.Replicated() { // the line may have failed, or the shard may have split
					break
				}
				answer = answer[n:]
				if v.Kind == resp.KindInt {
					owner.space.HearIdleTime(call.DB, &call.Keys[0], v.Int, asked)
				}
			}
			c.fetchIdleTimes(line, calls[len(wave):])
		})
	})
}
