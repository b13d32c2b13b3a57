package node

import (
	"fmt"
	"time"

	"duva/cache"
)

// baseline holds the values of INFO's counters at the last CONFIG RESETSTAT. The counters themselves continue, and INFO
// shows the difference.
type baseline struct {
	totals
	connections, rejected                 int64
	outputDisconnects, queryDisconnects   int64
	evictedClients                        int64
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
	a.base = baseline{
		totals:            a.total(),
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
	a.rates.samples = [rateSamples]totals{}
	a.node.tally.Reset()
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
