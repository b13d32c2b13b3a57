package node

import (
	"duva/cache"
	"duva/resp"
)

// Each replicated node serves reads, and tells the others of some at best. So before a round with OBJECT IDLETIME
// runs, the node asks the others for the idle times of these keys, and adopts the lowest. A node that does not answer
// is left out.

// idleTimeWave is the number of keys for which a round asks at once. Those of a longer transaction wait. Each
// takes a connection to each peer, and with more, these would be opened anew for each wave.
const idleTimeWave = 16

// prefetchIdleTimes begins to fetch the idle times for a round, and reports whether it needs any. Emit then calls
// endPrefetch.
func (c *Client) prefetchIdleTimes(w *work) bool {
	calls := c.sess.IdleTimeCalls(w.round)
	if calls == nil || w.askedIdle || !c.node.Replicated() {
		return false
	}
	w.askedIdle, w.prefetching, w.prefetchFor = true, true, wholeRound
	c.join.Add(1)
	c.fetchIdleTimes(calls)
	return true
}

func (c *Client) fetchIdleTimes(calls []*cache.Call) {
	if len(calls) == 0 {
		c.join.Done()
		return
	}
	wave, asked, owner := calls[:min(len(calls), idleTimeWave)], c.node.now(), c.node.shards[0]
	replies, missing := make([][]peerReply, len(wave)), len(wave)
	adopt := func() {
		for i, call := range wave {
			for _, r := range replies[i] {
				if v := r.value(); v.Kind == resp.KindInt && c.node.Replicated() { // the shard may have split
					owner.space.HearIdleTime(call.DB, &call.Keys[0], v.Int, asked)
				}
			}
		}
		c.fetchIdleTimes(calls[len(wave):])
	}
	for i, call := range wave {
		args := [][]byte{[]byte("object"), []byte("idletime"), call.Keys[0].Bytes}
		c.node.gather(gathering{command: c.sess.AppendForwarded(nil, call.DB, args)}, func(all []peerReply) {
			replies[i] = all
			missing--
			if missing == 0 {
				owner.schedule(adopt)
			}
		})
	}
}
