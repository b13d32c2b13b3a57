package node

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/origincache"
)

// Monitoring must work while a shard actor is busy, for example with a script of several seconds. So INFO, /metrics and /readyz do not
// hold the shard actors. They ask each of them for a report, and take its previous one if it does not answer in time.

// Times of reports.
const (
	reportWait  = 500 * time.Millisecond // after this time without an answer, an actor counts as busy
	reportAge   = time.Second            // an actor that is not busy renews its report at least so often
	unreadyTime = 30 * time.Second       // a node is not ready while an actor has been busy for so long
)

// report has the figures of a shard actor at one instant.
type report struct {
	at    time.Duration // when the reads were sampled, by actor.System.Elapsed
	stats cache.Stats   // of the shards that commands without keys see
	reads *cache.ReadSample
	swept time.Duration

	trackedBytes, trackedKeys, trackedItems int
	backlogs                                []origincache.BacklogSum // by origin; nil: no origin has `write behind`

	// The holder of any shard actor may read the sources of these. Only the report of the first actor has them.
	trackers, prefixes int
	logFailed          bool
}

func (r *report) isZero() bool { return r.stats.Databases == nil }

// reporter passes the reports of a shard actor to other goroutines.
type reporter struct {
	mu      sync.Mutex
	last    report // only the holder of the actor writes it; zero before the first turn
	hold    actor.Hold
	since   time.Duration    // when hold was started
	waiting []*reportRequest // empty: hold has not been started. It does not grow while the actor is busy
}

// reportRequest waits for the reports of all shard actors that are not busy.
type reportRequest struct {
	left  atomic.Int64
	once  sync.Once
	then  func()
	brief bool // it needs no samples: see renewReport
}

func (q *reportRequest) answered() {
	if q.left.Add(-1) == 0 {
		q.once.Do(q.then)
	}
}

// requestReports renews the reports of the shard actors, and then calls a function once, perhaps in the turn of an
// actor. That takes reportWait at most. Any goroutine may call it, also in a turn.
func (n *Node) requestReports(then func()) { n.requestOf(n.shards, &reportRequest{then: then}) }

// reportIdle renews the counters of the idle shard actors at once, if the arguments of INFO need them. That saves a
// goroutine and a timer for each. It returns the actors that still have to be asked.
func (n *Node) reportIdle(want []string) (busy []*shardActor) {
	needed := slices.ContainsFunc(sections, func(s section) bool { return !s.local && s.in(want) })
	for _, a := range n.shards {
		if needed && !n.shardRefs[a.owner].Token().TryHold(func() { a.renewReport(false) }) {
			busy = append(busy, a)
		}
	}
	return busy
}

// requestOf is requestReports for some of the actors.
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

// reportTimeout lets INFO answer with the previous figures of a busy shard actor, after reportWait. It is an actor of
// its own that has no other work, so no script can delay it.
type reportTimeout struct{}

// Receive implements actor.Receiver.
func (reportTimeout) Receive(q *reportRequest) { q.once.Do(q.then) }

// requestReport makes the actor answer a request. It returns false if the actor is known to be busy.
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

// answerReports renews the report for the requests that wait.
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

// busyTime returns the longest time for which a shard actor has not answered a request.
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

// awaitReports is requestReports for a caller that is not in a turn. It returns false if the node has stopped.
func (n *Node) awaitReports() bool {
	var join actor.Join
	join.Bind(n.sys)
	join.Add(1)
	n.requestReports(join.Done)
	return join.Wait() && !n.sys.Stopped()
}

// Busy reports whether a shard actor does not answer within half a second. Do not call it from a turn of an actor.
func (n *Node) Busy() bool { return n.awaitReports() && n.busyTime() >= reportWait }

// RunsScript reports whether a script has been running for more than a moment. Any goroutine may call it.
func (n *Node) RunsScript() bool { return n.shared.Scripts.Busy() }

// reportWhenDue renews the report of the actor if it is old.
func (a *shardActor) reportWhenDue() {
	if last := &a.reporter.last; last.isZero() || a.node.sys.Elapsed()-last.at >= reportAge {
		a.report()
	}
}

// reportAll renews all reports. The caller holds the tokens of all shard actors.
func (n *Node) reportAll() {
	for _, a := range n.shards {
		a.report()
	}
}

// report renews the report of the actor.
func (a *shardActor) report() { a.renewReport(true) }

// renewReport can leave out the samples of reads and prefixes, which take long, and which INFO does not show.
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

// reported returns the sum of the last reports.
func (n *Node) reported() report { return n.reportedIn(nil) }

// reportedIn is reported, but reuses the Databases of an earlier result.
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

// Observes reports whether the last command of the client was INFO. Its driver must not share a goroutine with clients that run scripts.
func (c *Client) Observes() bool {
	last := c.sess.Last()
	return last != nil && last.Name == "info"
}
