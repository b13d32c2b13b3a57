package node

import (
	"bytes"
	"slices"
	"strconv"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/session"
	"duva/resp"
)

// execFlush repeats the flushes of a transaction on the other shards in this node's part: see session.Route.Flushed.
// It has one step under way at a time. If a shard has no leader for longestWait, the reply to EXEC is UNKNOWN.
type execFlush struct {
	work  *work
	open  []clearing
	until time.Duration // the end of the wait for a leader; 0: none is missing
}

// clearing is a call of cache.ClearShard.
type clearing struct {
	shard int
	args  [][]byte
}

// flushOthers begins an execFlush, which ends the client's request.
func (c *Client) flushOthers(w *work) {
	f, routes := &execFlush{work: w}, w.round.Routes()
	_, first := w.round.Transaction()
	for _, shard := range routes.Layout.Present() {
		if shard == first || !routes.Flushes(shard) {
			continue
		}
		for _, args := range w.round.Clearings(shard) {
			f.open = append(f.open, clearing{shard, args})
		}
	}
	f.stepAfter(0)
}

func (f *execFlush) stepAfter(pause time.Duration) {
	n := f.work.node
	new(actor.Hold).StartAfter(n.sys, pause, f.step, n.shardTokens()...)
}

// step empties all open shards that this node leads, or else one of the others. The caller holds all shard actors.
func (f *execFlush) step() {
	n := f.work.node
	f.followSplits(n.shared.Routes())
	led := slices.DeleteFunc(slices.Clone(f.open), func(c clearing) bool {
		return !n.layout.Has(c.shard) || !n.logOf(c.shard).Leads()
	})
	switch {
	case len(led) > 0:
		f.propose(led)
	case len(f.open) > 0:
		n.ports.Cluster.Forward(f.open[0].shard, 2, resp.AppendCommand(nil, f.open[0].args...), false, f.answered)
	default:
		f.end(true)
	}
}

// followSplits replaces each open call for a shard that has split by calls for its heirs.
func (f *execFlush) followSplits(routes *session.Routes) {
	var open []clearing
	for _, c := range f.open {
		for _, heir := range routes.Heirs(c.shard) {
			args := slices.Clone(c.args)
			args[1] = strconv.AppendInt(nil, int64(heir), 10)
			open = append(open, clearing{heir, args})
		}
	}
	f.open = open
}

// propose passes calls to the logs. A log returns them during a pause, or if this node has ceased to lead.
func (f *execFlush) propose(led []clearing) {
	n, j := f.work.node, &job{calls: make([]cache.Call, len(led))}
	j.parts = j.parts[:0]
	for i, c := range led {
		j.calls[i] = cache.Call{Cmd: &cache.ClearShard, Args: c.args, Now: n.now()}
		j.partFor(c.shard).batch.Add(&j.calls[i])
	}
	j.send(n, func() {
		for _, c := range led {
			if j.partFor(c.shard).batch.First == nil {
				f.open = slices.DeleteFunc(f.open, func(open clearing) bool { return open.shard == c.shard })
			}
		}
		if j.refused() || len(f.open) == 0 {
			f.end(!j.refused())
			return
		}
		f.stepAfter(retryPeriod)
	})
	for _, a := range n.shards {
		a.complete()
	}
}

// answered takes the answer of another leader to the first open call.
func (f *execFlush) answered(answer []byte, sent bool, err error) {
	now := f.work.node.sys.Elapsed()
	if f.until == 0 {
		f.until = now + longestWait
	}
	unrun := err != nil && !sent || bytes.HasPrefix(answer, []byte("-MOVED "))
	switch {
	case err == nil && bytes.HasPrefix(answer, []byte("+OK")):
		f.open, f.until = f.open[1:], 0
		f.stepAfter(0)
	case unrun && now < f.until:
		f.stepAfter(returnedWait)
	default:
		f.end(false)
	}
}

func (f *execFlush) end(complete bool) {
	f.work.round.Flushed(complete)
	f.work.client.join.Done()
}
