package node

import (
	"fmt"
	"time"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/node/stopwatch"
	"duva/cluster/session"
	"duva/cluster/session/trait"
	"duva/config"
)

// baseline holds the values of INFO's counters at the last CONFIG RESETSTAT. The counters themselves continue, and INFO
// shows the difference.
type baseline struct {
	totals
	connections, rejected                 int64
	outputDisconnects, queryDisconnects   int64
	evictedClients                        int64
	evictedSubscribers, delayedRequests   int64
	swept                                 time.Duration
	hits, misses, expired, evicted, moved uint64
	expiredFields                         uint64
}

// sinceThen subtracts the baseline from s.
func (b *baseline) sinceThen(s cache.Stats) cache.Stats {
	s.Hits -= b.hits
	s.Misses -= b.misses
	s.Expired -= b.expired
	s.ExpiredFields -= b.expiredFields
	s.Evicted -= b.evicted
	s.Moved -= b.moved
	return s
}

// resetStats: CONFIG RESETSTAT
func resetStats(a *nodeActor, _ *Client, call *cache.Call) {
	a.node.reportAll()
	shards := a.node.reported()
	s := &shards.stats
	a.node.all.ResetPrefixCounts()
	a.base = baseline{
		totals:            a.countChanged().totals,
		connections:       a.connections,
		outputDisconnects: a.node.outputDisconnects.Load(),
		queryDisconnects:  a.node.queryDisconnects.Load(),
		evictedClients:    a.evictedClients,
		swept:             shards.swept,
		rejected:          a.node.Rejected.Load(),
		hits:              s.Hits,
		misses:            s.Misses,
		expired:           s.Expired,
		expiredFields:     s.ExpiredFields,
		evicted:           s.Evicted,
		moved:             s.Moved,
	}
	a.base.evictedSubscribers = a.evictedSubscribers
	a.base.delayedRequests = a.node.memory.backpressure.figures().Delays
	a.rates.samples = [rateSamples]totals{}
	a.node.tally.Reset()
	a.node.resetReads()
	a.node.commandLogs[slowCommands].resetTimes()
	a.node.denials.resetCounts()
	a.node.feed.ResetSyncs()
	a.node.shared.Scripts.ResetEvicted()
	call.Reply.OK()
}

// commandsRun returns the number of commands that ran. As in Redis, refused commands do not count.
func (a *nodeActor) commandsRun() (n int64) {
	for _, c := range a.node.tally.Commands() {
		n += c.Calls
	}
	return n
}

func (a *nodeActor) errorReplies() (n int64) {
	for _, e := range a.node.tally.Errors() {
		n += e.Count
	}
	return n
}

// infoCommandStats writes a line for each command that was called. session.Tally explains how the times are measured.
func infoCommandStats(a *nodeActor, w *facts) {
	for _, c := range a.node.tally.Commands() {
		micros := c.Spent.Microseconds()
		perCall := 0.0
		if c.Calls > 0 {
			perCall = float64(c.Spent.Nanoseconds()) / 1000 / float64(c.Calls)
		}
		w.add("cmdstat_"+c.Command.Name, fmt.Sprintf("calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
			c.Calls, micros, perCall, c.Refused, c.Failed)+a.node.commandLogs[slowCommands].statsFields(c.Command))
	}
}

func infoErrorStats(a *nodeActor, w *facts) {
	for _, e := range a.node.tally.Errors() {
		w.add("errorstat_"+e.Code, fmt.Sprintf("count=%d", e.Count))
	}
}

// requestTimer times the requests of a client, or those of a shared round: see package stopwatch. It looks at the clock
// once at the end of each round, and belongs to the driver.
type requestTimer struct {
	stopwatch.Watch
	synced  time.Duration // the result of syncTime at the last lap
	off     bool          // the requests do not count, because they are those of another node or of the server itself
	writing bool          // the driver writes the first replies of a round, for which it may wait for the client
}

// syncTime returns that time, or 0 on a standalone server.
func syncTime(n *Node) time.Duration {
	if n.Clustered() {
		return n.ports.Cluster.SyncTime()
	}
	return 0
}

func (t *requestTimer) start(n *Node, now time.Duration) {
	t.Start(now)
	t.synced = syncTime(n)
}

// startTimer notes the arrival of requests, or that earlier ones continue: in their next round, or after a wait.
func (c *Client) startTimer(now time.Duration) {
	t := &c.timer
	if !t.Running() {
		t.start(c.node, now)
		return
	}
	if passed := t.Lap(now); c.patience != 0 {
		t.Blame(stopwatch.Majority, passed)
	}
	t.synced = syncTime(c.node)
}

// timed counts the answered requests if the driver is about to write their replies, and returns p. The timer continues
// for a command that waits for a leader or for the end of a pause. It stops for one that waits as BLPOP and WAIT do.
func (c *Client) timed(p Progress) Progress {
	if p != NeedInput || c.timer.off {
		return p
	}
	c.timer.Record(&c.node.nodeActor.requests.tally, c.ID())
	if !c.stopped && !c.sess.Postponed() {
		c.timer.Stop()
	}
	return p
}

// lap finds the cause of the time that a round has taken since the last lap. No batch may be running.
func (t *requestTimer) lap(w *work) {
	if t.off || w.kind == session.Idle {
		return
	}
	n := w.node
	passed := t.Lap(n.sys.Elapsed())
	if w.kind == session.Node || w.kind == session.Forward {
		if w.round.NodeCall().Cmd.Has(trait.TakesTimeout) { // ORIGIN SYNC and ORIGIN WAIT
			t.Skip(passed)
		} else if w.kind == session.Forward {
			t.Blame(stopwatch.Leader, passed)
		}
		return
	}
	if !n.HasLog() && !n.origins.Any() {
		return
	}
	cause, worked := w.awaits()
	waited, synced := max(0, passed-worked), syncTime(n)
	// A write in a cluster waits for this node's disk and for the other replicas at once. The disk gets the time of its syncs.
	if cause == stopwatch.Majority && synced > t.synced && n.Config().Fsync == config.FsyncAlways && w.round.MayWrite() {
		disk := min(waited, synced-t.synced)
		t.Blame(stopwatch.Disk, disk)
		waited -= disk
	}
	t.Blame(cause, waited)
	t.synced = synced
}

// awaits returns the cause for which the batches of a round wait, and the time for which this node has run them.
func (w *work) awaits() (cause stopwatch.Cause, worked time.Duration) {
	n, r, batches, logged := w.node, w.round, 1, w.kind == session.Log
	switch w.kind {
	case session.Replied, session.Walk:
		return stopwatch.Other, 0
	case session.Spread, session.Flush:
		batches, logged = len(r.Targets()), n.Clustered()
	case session.Exec:
		writes, shard := r.Transaction()
		logged = shard >= 0 || writes && n.journaled()
	}
	var forOrigin, far bool
	for i := range batches {
		b := r.Batch(i)
		forOrigin = forOrigin || b.First != nil && b.Waits > 0
		if logged && i < len(w.asks) {
			forOrigin, far = forOrigin || w.asks[i].forOrigin, far || w.asks[i].far
		}
		worked += b.Spent
	}
	switch {
	case forOrigin && far:
		return stopwatch.Origin, 0 // Spent has the time at the leader, which loads the keys
	case forOrigin:
		return stopwatch.Origin, worked
	case far:
		return stopwatch.Leader, 0 // Spent has the time at that node
	case logged && !n.Clustered():
		return stopwatch.Disk, worked
	case logged && (n.Config().Reads == config.ReadsLinearizable || r.MayWrite()):
		return stopwatch.Majority, worked
	}
	return stopwatch.Other, 0
}

// requestStats has the times of the requests of all clients. Only the node actor uses the fields behind the tally.
type requestStats struct {
	tally   stopwatch.Tally
	last    stopwatch.Totals // at the last sample
	history findings.History // its columns are those of requestFigures
}

// requestFigure is a figure of HEALTH SAMPLES about requests. Its column decides whether a minute has the mean or the
// highest value of its seconds.
type requestFigure struct {
	name   string
	column findings.Figure
}

// firstCause is the column of the first cause. Those of the others follow it.
const firstCause = findings.Calls + 1

var requestFigures = func() []requestFigure {
	all := []requestFigure{{"requests", findings.Calls}, {"request_p50_usec", findings.Median},
		{"request_p99_usec", findings.P99}, {"request_longest_usec", findings.Longest}}
	for cause := range stopwatch.Causes {
		all = append(all, requestFigure{"request_" + cause.String() + "_usec", firstCause + findings.Figure(cause)})
	}
	return all
}()

// sample adds the requests since the last sample to the history, in step with nodeActor.sample.
func (r *requestStats) sample(passed time.Duration) {
	all := r.tally.Totals()
	recent := all.Since(&r.last)
	r.last = all
	micros := func(percent float64) float32 { return float32(recent.Percentile(percent).Microseconds()) }
	s := findings.Sample{
		findings.Calls:  float32(float64(recent.Requests) / passed.Seconds()),
		findings.Median: micros(50), findings.P99: micros(99), findings.Longest: micros(100),
	}
	for cause, sum := range recent.Micros {
		s[firstCause+findings.Figure(cause)] = float32(float64(sum) / passed.Seconds())
	}
	r.history.Skip(int(passed/tickPeriod) - 1)
	r.history.Add(&s)
}
