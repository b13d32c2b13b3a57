package node

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/session"
	"duva/cluster/session/trait"
	"duva/config"
)

// latencyLog records the durations of slow commands for the command LATENCY: the longest in each second, for two
// events. SLOWLOG uses the same durations. The goroutines of clients write to it, but only after slow commands, so one
// lock is enough.
type latencyLog struct {
	mu     sync.Mutex
	events map[string]*latencyEvent
}

// The events, named as in Redis. Its other events are about forks and files, which do not delay commands here.
const (
	slowCommand     = "command"      // a command without the flag "fast": its duration depends on the amount of data
	slowFastCommand = "fast-command" // a command with the flag "fast"
)

// latencySamples is the number of samples that an event keeps, as in Redis. A new sample replaces the oldest one.
const latencySamples = 160

type latencyEvent struct {
	samples []latencySample // from old to new
	worst   int64           // in milliseconds, since the last LATENCY RESET
}

type latencySample struct{ at, millis int64 } // at: Unix time in seconds

// add records an event that took the given number of milliseconds.
func (l *latencyLog) add(event string, at, millis int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.events == nil {
		l.events = map[string]*latencyEvent{}
	}
	e := l.events[event]
	if e == nil {
		e = &latencyEvent{}
		l.events[event] = e
	}
	e.worst = max(e.worst, millis)
	if n := len(e.samples); n > 0 && e.samples[n-1].at == at {
		e.samples[n-1].millis = max(e.samples[n-1].millis, millis)
		return
	}
	if len(e.samples) == latencySamples {
		e.samples = slices.Delete(e.samples, 0, 1)
	}
	e.samples = append(e.samples, latencySample{at, millis})
}

// names returns the names of the recorded events, sorted.
func (l *latencyLog) names() []string { return slices.Sorted(maps.Keys(l.events)) }

// small reports whether a call has little to do, whatever its keys contain. If it takes long, the machine or the disk is the cause.
func small(call *cache.Call) bool {
	return len(call.Args) < 100 && (call.Cmd.Flags&cache.Fast != 0 || strings.HasPrefix(call.Cmd.Complexity, "O(1)"))
}

func (w *work) recordLatency(call *cache.Call, spent time.Duration) {
	if spent >= findings.SlowFrom && !small(call) {
		w.node.slowest.add(call.Cmd.Name, spent, w.node.sys.Elapsed())
	}
	if threshold := w.node.Config().LatencyThreshold; threshold == 0 || spent.Milliseconds() < threshold {
		return
	}
	event := slowCommand
	if call.Cmd.Flags&cache.Fast != 0 {
		event = slowFastCommand
	}
	w.node.latency.add(event, w.node.sys.NowMillis()/1000, spent.Milliseconds())
}

// latencyLatest: LATENCY LATEST
func latencyLatest(a *nodeActor, _ *Client, call *cache.Call) {
	l := &a.node.latency
	l.mu.Lock()
	defer l.mu.Unlock()
	names := l.names()
	call.Reply.Array(len(names))
	for _, name := range names {
		e := l.events[name]
		last := e.samples[len(e.samples)-1]
		call.Reply.Array(4)
		call.Reply.BulkString(name)
		call.Reply.Int(last.at)
		call.Reply.Int(last.millis)
		call.Reply.Int(e.worst)
	}
}

// latencyHistory: LATENCY HISTORY event
func latencyHistory(a *nodeActor, _ *Client, call *cache.Call) {
	l := &a.node.latency
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.events[string(call.Args[2])]
	if e == nil {
		call.Reply.Array(0)
		return
	}
	call.Reply.Array(len(e.samples))
	for _, s := range e.samples {
		call.Reply.Array(2)
		call.Reply.Int(s.at)
		call.Reply.Int(s.millis)
	}
}

// latencyReset: LATENCY RESET [event ...]
func latencyReset(a *nodeActor, _ *Client, call *cache.Call) {
	l := &a.node.latency
	l.mu.Lock()
	defer l.mu.Unlock()
	before := len(l.events)
	if len(call.Args) == 2 {
		clear(l.events)
	}
	for _, name := range call.Args[2:] {
		delete(l.events, string(name))
	}
	call.Reply.Int(int64(before - len(l.events)))
}

// latencyDoctor: LATENCY DOCTOR
func latencyDoctor(a *nodeActor, _ *Client, call *cache.Call) {
	var b strings.Builder
	for _, advice := range a.advice(false) {
		b.WriteString(" * " + advice + "\n")
	}
	limit := a.node.Config().LatencyThreshold
	if limit == 0 {
		call.Reply.Verbatim("txt", b.String()+"Latency is not monitored, because latency-monitor-threshold is 0. To monitor it, use CONFIG SET latency-monitor-threshold <milliseconds>.")
		return
	}
	l := &a.node.latency
	l.mu.Lock()
	defer l.mu.Unlock()
	names := l.names()
	for _, name := range names {
		e := l.events[name]
		sum := int64(0)
		for _, s := range e.samples {
			sum += s.millis
		}
		fmt.Fprintf(&b, "%s: slow calls (%[3]d ms or longer) occurred in %[2]d different seconds. The slowest took %[4]d ms; the slowest of each second took %[5]d ms on average.\n",
			name, len(e.samples), limit, e.worst, sum/int64(len(e.samples)))
	}
	if len(names) == 0 {
		fmt.Fprintf(&b, "No command has taken %d ms or longer.\n", limit)
	} else {
		b.WriteString("SLOWLOG GET lists the slow commands.\n")
	}
	call.Reply.Verbatim("txt", b.String())
}

// Size of a graph. Samples that do not fit into its columns are drawn in another graph below.
const (
	graphColumns = 80
	graphRows    = 4
	graphSteps   = 3 // heights that a bar can have within one row: _ o #
)

// latencyGraph: LATENCY GRAPH event
//
// The graph looks as in Redis. It has a bar for each second in which the event occurred, from old to new. The age of
// each bar stands below it, written from top to bottom.
//
//	command - high 300 ms, low 3 ms (all time high 300 ms)
//	--------------------------------------------------------------------------------
//	    #
//	    |
//	  _ |
//	__|_|
//
//	65431
//	sssss
func latencyGraph(a *nodeActor, _ *Client, call *cache.Call) {
	l, name := &a.node.latency, string(call.Args[2])
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.events[name]
	if e == nil {
		call.Reply.Error("ERR No samples available for event '" + session.Shown([]byte(name)) + "'")
		return
	}
	call.Reply.Verbatim("txt", e.graph(name, a.node.sys.NowMillis()/1000))
}

// graph draws the samples of an event. now is a Unix time in seconds.
func (e *latencyEvent) graph(name string, now int64) string {
	low, high := e.samples[0].millis, e.samples[0].millis
	for _, s := range e.samples {
		low, high = min(low, s.millis), max(high, s.millis)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s - high %d ms, low %d ms (all time high %d ms)\n%s\n", name, high, low, e.worst, strings.Repeat("-", graphColumns))
	for from := 0; from < len(e.samples); from += graphColumns {
		if from > 0 {
			b.WriteByte('\n')
		}
		drawBars(&b, e.samples[from:min(len(e.samples), from+graphColumns)], low, high)
		drawAges(&b, e.samples[from:min(len(e.samples), from+graphColumns)], now)
	}
	return b.String()
}

// drawBars draws a bar for each sample, and an empty line below.
func drawBars(b *strings.Builder, samples []latencySample, low, high int64) {
	for row := range graphRows + 1 {
		below := (graphRows - 1 - row) * graphSteps
		for _, s := range samples {
			step := int(min((s.millis-low)*graphRows*graphSteps/max(1, high-low), graphRows*graphSteps-1)) - below
			switch {
			case row == graphRows || step < 0:
				b.WriteByte(' ')
			case step < graphSteps:
				b.WriteByte("_o#"[step])
			default:
				b.WriteByte('|')
			}
		}
		b.WriteByte('\n')
	}
}

// drawAges writes the age of each sample from top to bottom.
func drawAges(b *strings.Builder, samples []latencySample, now int64) {
	ages, rows := make([]string, len(samples)), 0
	for i, s := range samples {
		ages[i] = shortAge(now - s.at)
		rows = max(rows, len(ages[i]))
	}
	for row := range rows {
		for _, age := range ages {
			if row < len(age) {
				b.WriteByte(age[row])
			} else {
				b.WriteByte(' ')
			}
		}
		b.WriteByte('\n')
	}
}

func shortAge(seconds int64) string {
	switch {
	case seconds < 60:
		return fmt.Sprintf("%ds", seconds)
	case seconds < 3600:
		return fmt.Sprintf("%dm", seconds/60)
	case seconds < 24*3600:
		return fmt.Sprintf("%dh", seconds/3600)
	}
	return fmt.Sprintf("%dd", seconds/86400)
}

// infoLatencyStats writes the percentiles of each command that has a histogram. session.Tally explains how the times
// are measured.
func infoLatencyStats(a *nodeActor, w *facts) {
	cfg := a.node.Config()
	if !cfg.LatencyTracking {
		return
	}
	for _, l := range a.node.tally.Latencies() {
		var parts []string
		for _, p := range cfg.LatencyPercents {
			parts = append(parts, fmt.Sprintf("p%s=%.3f", config.PercentText(p), float64(l.Histogram.Percentile(p).Nanoseconds())/1000))
		}
		w.add("latency_percentiles_usec_"+l.Command.Name, strings.Join(parts, ","))
	}
}

// latencyHistogram: LATENCY HISTOGRAM [command ...]
//
// The reply leaves out unknown commands and commands that were never called. The name of a container selects all its
// subcommands.
func latencyHistogram(a *nodeActor, _ *Client, call *cache.Call) {
	var list []session.Latency
	if len(call.Args) == 2 {
		list = a.node.tally.Latencies()
	}
	for _, name := range call.Args[2:] {
		cmd := a.node.shared.Table.LookupFull(name)
		if cmd == nil {
			continue
		}
		for _, c := range append([]*cache.Command{cmd}, cmd.Sub...) {
			if l, ok := a.node.tally.Latency(c); ok {
				list = append(list, l)
			}
		}
	}
	call.Reply.Map(len(list))
	for i := range list {
		call.Reply.BulkString(list[i].Command.Name)
		writeHistogram(call, &list[i].Histogram)
	}
}

// writeHistogram writes the number of calls that took up to 1024 ns, up to twice as long, and so on. Redis shows these
// limits in whole microseconds, after it has added the width of a bucket, 1/128. The same rounding makes the replies
// equal.
func writeHistogram(call *cache.Call, h *session.Histogram) {
	var limits, counts []int64
	h.Doublings(func(limit time.Duration, shorter int64) {
		limits = append(limits, (int64(limit)+int64(limit)/128-1)/1000)
		counts = append(counts, shorter)
	})
	r := call.Reply
	r.Map(2)
	r.BulkString("calls")
	r.Int(h.Count)
	r.BulkString("histogram_usec")
	r.Map(len(limits))
	for i := range limits {
		r.Int(limits[i])
		r.Int(counts[i])
	}
}

// latencyCommands are the commands for LATENCY.
var latencyCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "latency", Group: "server", Since: "2.8.13",
		Summary: "A container for commands about latency."}},
	{run: latencyLatest, Command: cache.Command{Name: "latency|latest", Flags: configFlags, Tips: latencyTips, Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns the latest and the highest latency of each event."}},
	{run: latencyHistory, Command: cache.Command{Name: "latency|history", Flags: configFlags, Tips: latencyTips, Complexity: "O(1)",
		Traits:  trait.ThisNode | trait.Inspects,
		Summary: "Returns the latencies of an event in up to 160 different seconds.", Syntax: "event"}},
	{run: latencyGraph, Command: cache.Command{Name: "latency|graph", Flags: configFlags, Tips: latencyTips, Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Draws a graph of the latencies of an event.",
		Syntax: "event"}},
	{run: latencyHistogram, Command: cache.Command{Name: "latency|histogram", Flags: configFlags, Tips: latencyTips, Since: "7.0.0", Complexity: "O(N) where N is the number of commands with latency information being retrieved.",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns the distribution of the latencies of commands.",
		Syntax: "[command ...]"}},
	{run: latencyReset, Command: cache.Command{Name: "latency|reset", Flags: configFlags, Tips: "request_policy:all_nodes response_policy:agg_sum", Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Audited, Summary: "Deletes the latencies of some events, or of all.",
		Syntax: "[event ...]"}},
	{run: latencyDoctor, Command: cache.Command{Name: "latency|doctor", Flags: configFlags, Tips: latencyTips, Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Explains the latencies in words."}},
	helpCommand("latency", ""),
}
