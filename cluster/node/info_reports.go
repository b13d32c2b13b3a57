package node

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin/origincache"
)

// Monitoring must keep working while a shard actor is busy, for example with a script that runs for several seconds.
// INFO, /metrics and /readyz therefore don't wait to hold all shard actors. They ask each actor for a report, and use
// its previous report if it does not answer in time.

// Report timing.
const (
	reportWait  = 500 * time.Millisecond // an actor that has not answered for this long counts as busy
	reportAge   = time.Second            // an actor that is not busy refreshes its report once it is this old
	unreadyTime = 30 * time.Second       // a node is not ready once an actor has been busy for this long
)

// report is a snapshot of a shard actor's statistics.
type report struct {
	at    time.Duration // when reads was sampled, in actor.System.Elapsed time
	stats cache.Stats   // covers the shards that keyless commands see
	reads *cache.ReadSample
	swept time.Duration

	trackedBytes, trackedKeys, trackedItems int
	backlogs                                []origincache.BacklogSum // per origin; nil if no origin has `write behind`

	// These come from node-wide state that any shard actor's holder may read. Only the first actor's report sets them.
	trackers, prefixes int
	logFailed          bool
}

func (r *report) isZero() bool { return r.stats.Databases == nil }

// reporter passes a shard actor's reports to other goroutines.
type reporter struct {
	mu      sync.Mutex
	last    report // written only by the actor's holder; zero before the first turn
	hold    actor.Hold
	since   time.Duration    // when hold was started
	waiting []*reportRequest // empty unless hold has been started; stops growing while the actor is busy
}

// reportRequest waits for the reports of all shard actors that are not busy.
type reportRequest struct {
	left  atomic.Int64
	once  sync.Once
	then  func()
	brief bool // the request needs no samples; see renewReport
}

func (q *reportRequest) answered() {
	if q.left.Add(-1) == 0 {
		q.once.Do(q.then)
	}
}

// requestReports refreshes the shard actors' reports, and runs the callback exactly once, possibly on an actor. That
// takes at most reportWait. It may be called from any goroutine, including an actor.
func (n *Node) requestReports(then func()) { n.requestOf(n.shards, &reportRequest{then: then}) }

// reportIdle synchronously refreshes the counters of the idle shard actors, if the requested INFO sections need them.
// This saves a goroutine and a timer per actor. It returns the actors that still have to be asked.
func (n *Node) reportIdle(want []string) (busy []*shardActor) {
	needed := slices.ContainsFunc(sections, func(s section) bool { return !s.local && s.in(want) })
	for _, a := range n.shards {
		if needed && !n.shardRefs[a.owner].Token().TryHold(func() { a.renewReport(false) }) {
			busy = append(busy, a)
		}
	}
	return busy
}

// requestOf is like requestReports, but only asks the given actors.
func (n *Node) requestOf(actors []*shardActor, q *reportRequest) {
	q.left.Store(int64(len(actors)) + 1)
	for _, a := range actors {
		if !a.requestReport(q) {
			q.answered()
		}
	}
	actor.After(n.sys, reportWait, n.reportTimeouts, q)
	q.answered()
}

// reportTimeout lets INFO reply with a busy shard actor's previous report once reportWait has passed. It is a dedicated
// actor with no other work, so that no script can delay it.
type reportTimeout struct{}

// Receive implements actor.Receiver.
func (reportTimeout) Receive(q *reportRequest) { q.once.Do(q.then) }

// requestReport asks the actor to answer q. It returns false if the actor is known to be busy.
func (a *shardActor) requestReport(q *reportRequest) bool {
	r, now := &a.reporter, a.node.sys.Elapsed()
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case len(r.waiting) == 0:
		r.since = now
		r.hold.StartAfter(a.node.sys, 0, a.answerReports, a.node.shardRefs[a.owner].Token())
	case now-r.since >= reportWait:
		return false
	}
	r.waiting = append(r.waiting, q)
	return true
}

// answerReports refreshes the report and answers the waiting requests.
func (a *shardActor) answerReports() {
	r := &a.reporter
	r.mu.Lock()
	waiting := r.waiting
	r.waiting = nil
	r.mu.Unlock()
	a.renewReport(slices.ContainsFunc(waiting, func(q *reportRequest) bool { return !q.brief }))
	for _, q := range waiting {
		q.answered()
	}
}

// busyTime returns how long the oldest unanswered report request has been waiting for a shard actor.
func (n *Node) busyTime() (longest time.Duration) {
	for _, a := range n.shards {
		a.reporter.mu.Lock()
		if len(a.reporter.waiting) > 0 {
			longest = max(longest, n.sys.Elapsed()-a.reporter.since)
		}
		a.reporter.mu.Unlock()
	}
	return longest
}

// awaitReports is a blocking requestReports, for callers outside an actor. It returns false if the node has stopped.
func (n *Node) awaitReports() bool {
	var join actor.Join
	join.Bind(n.sys)
	join.Add(1)
	n.requestReports(join.Done)
	return join.Wait() && !n.sys.Stopped()
}

// Busy reports whether any shard actor fails to answer within half a second. It must not be called from an actor.
func (n *Node) Busy() bool { return n.awaitReports() && n.busyTime() >= reportWait }

// RunsScript reports whether a script has been running for more than a moment. It is safe for concurrent use.
func (n *Node) RunsScript() bool { return n.shared.Scripts.Busy() }

// reportWhenDue refreshes the actor's report if it is stale.
func (a *shardActor) reportWhenDue() {
	if last := &a.reporter.last; last.isZero() || a.node.sys.Elapsed()-last.at >= reportAge {
		a.report()
	}
}

// reportAll refreshes all reports. The caller must hold the tokens of all shard actors.
func (n *Node) reportAll() {
	for _, a := range n.shards {
		a.report()
	}
}

// report refreshes the actor's report, including the samples.
func (a *shardActor) report() { a.renewReport(true) }

// renewReport refreshes the actor's report. If samples is false and there is an earlier report, it skips sampling reads
// and prefixes, which is slow and which INFO does not need.
func (a *shardActor) renewReport(samples bool) {
	n, space := a.node, a.space
	if routes := n.shared.Routes(); routes != nil && !n.Replicated() {
		space = space.Only(routes.Shows)
	}
	last := &a.reporter.last
	r := report{
		at: last.at, reads: last.reads, stats: last.stats, swept: a.swept,
		trackedBytes: a.tracked.Bytes(), trackedKeys: a.tracked.Keys(), trackedItems: a.tracked.Items(),
	}
	if a.owner == 0 {
		r.trackers, r.prefixes, r.logFailed = len(n.trackers), n.tracking.Prefixes(), n.journaled() && n.journal.failed
	}
	r.backlogs = a.origins.SumBacklogs()
	if samples || last.isZero() {
		r.at, r.reads = n.sys.Elapsed(), a.space.SampleReads()
		a.space.SamplePrefixes()
	}
	a.reporter.mu.Lock()
	defer a.reporter.mu.Unlock()
	*last = r
	space.ReadStats(&last.stats)
}

// reported returns the sum of the latest reports.
func (n *Node) reported() report { return n.reportedIn(nil) }

// reportedIn is like reported, but reuses the Databases slice of an earlier result.
func (n *Node) reportedIn(databases []cache.DatabaseStats) (sum report) {
	sum.stats.Databases = slices.Grow(databases[:0], n.layout.Databases)[:n.layout.Databases]
	clear(sum.stats.Databases)
	sum.backlogs = make([]origincache.BacklogSum, n.origins.Len())
	for _, a := range n.shards {
		a.reporter.mu.Lock()
		r := &a.reporter.last
		sum.stats.Add(&r.stats)
		sum.swept += r.swept
		sum.trackedBytes += r.trackedBytes
		sum.trackedKeys += r.trackedKeys
		sum.trackedItems += r.trackedItems
		for id, b := range r.backlogs {
			sum.backlogs[id].Add(b)
		}
		if a.owner == 0 {
			sum.trackers, sum.prefixes, sum.logFailed = r.trackers, r.prefixes, r.logFailed
		}
		a.reporter.mu.Unlock()
	}
	return sum
}

// Observes reports whether the client's last command was INFO. Such a client's connection must not share a goroutine
// with clients that run scripts.
func (c *Client) Observes() bool {
	last := c.sess.Last()
	return last != nil && last.Name == "info"
}
