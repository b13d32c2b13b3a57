package node

import (
	"math"
	"slices"
	"strings"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/node/handler"
	"duva/cluster/session/trait"
)

// healthFindings: HEALTH FINDINGS
func healthFindings(a *nodeActor, _ *Client, call *cache.Call) {
	list, r := a.watched.book.Findings(), call.Reply
	r.Array(len(list))
	for _, f := range list {
		r.Map(6)
		r.BulkString("id")
		r.BulkString(f.ID)
		r.BulkString("severity")
		r.BulkString(string(f.Severity))
		r.BulkString("since")
		r.Int(f.Since)
		r.BulkString("subject")
		r.BulkString(f.Subject)
		r.BulkString("meaning")
		r.BulkString(f.Meaning)
		r.BulkString("advice")
		r.BulkString(f.Advice)
	}
}

// healthSamples: HEALTH SAMPLES [SECONDS|MINUTES] [count]
func healthSamples(a *nodeActor, _ *Client, call *cache.Call) {
	args, count, step, ended := call.Args[2:], int64(math.MaxInt32), int64(1), a.watched.at
	if len(args) > 0 && (cache.Is(args[0], "seconds") || cache.Is(args[0], "minutes")) {
		if cache.Is(args[0], "minutes") {
			step = 60
		}
		args = args[1:]
	}
	if len(args) > 0 {
		n, ok := cache.ParseInt(args[0])
		if !ok || n < 1 || len(args) > 1 {
			call.Reply.Error(cache.ErrSyntax)
			return
		}
		count = min(n, count)
	}
	rows, requests := a.watched.history.Seconds(int(count)), a.requests.history.Seconds(int(count))
	if step == 60 {
		var age int
		rows, age = a.watched.history.Minutes(int(count))
		requests, _ = a.requests.history.Minutes(int(count))
		ended -= int64(age) * 1000
	}
	r := call.Reply
	r.Map(4)
	r.BulkString("from")
	r.Int(ended - int64(len(rows))*step*1000)
	r.BulkString("step")
	r.Int(step)
	r.BulkString("names")
	names := slices.Clone(findings.Names[:])
	for _, f := range requestFigures {
		names = append(names, f.name)
	}
	handler.AppendList(r, names)
	r.BulkString("rows")
	r.Array(len(rows))
	for i := range rows {
		r.Array(len(names))
		for _, n := range rows[i] {
			r.Int(int64(math.Round(float64(n))))
		}
		for _, f := range requestFigures {
			r.Int(int64(math.Round(float64(requests[i][f.column]))))
		}
	}
}

// advice returns the findings for MEMORY DOCTOR, or those for LATENCY DOCTOR. Each has its advice.
func (a *nodeActor) advice(memory bool) (list []string) {
	for _, f := range a.watched.book.Findings() {
		if f.Memory == memory {
			list = append(list, f.Meaning+" "+f.Advice)
		}
	}
	return list
}

// writeFindings writes the findings in the text format of Prometheus.
func (a *nodeActor) writeFindings(b *strings.Builder, sees labelRights) {
	m := metric{name: "finding", kind: gauge, help: "1: the server or the cluster needs attention; HEALTH FINDINGS explains it"}
	m.head(b, "duva_")
	written := map[string]bool{}
	for _, f := range a.watched.book.Findings() {
		// Applications name their indexes, often like their keys. All other subjects come from the operator.
		if f.ID == "index-not-stemmed" && !sees("", "HEALTH", "FINDINGS") {
			f.Subject = ""
		}
		labels := "id=" + quoted(f.ID) + ",severity=" + quoted(string(f.Severity)) + ",subject=" + quoted(f.Subject)
		if !written[labels] {
			written[labels] = true
			m.sample(b, "duva_", labels, 1)
		}
	}
}

// healthCommands are the commands for HEALTH.
var healthCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "health", Group: "server", Since: "7.0.0",
		Summary: "A container for commands about the state of the server."}},
	{run: healthEvents, Command: cache.Command{Name: "health|events", Flags: healthFlags, Categories: cache.CategoryDangerous, Tips: latencyTips, Complexity: "O(N) where N is the number of events returned.",
		Traits:  trait.ThisNode | trait.Inspects,
		Summary: "Returns the latest changes of leaders, members, settings and users.", Syntax: "[count]"}},
	{run: healthFindings, Command: cache.Command{Name: "health|findings", Flags: healthFlags, Categories: cache.CategoryDangerous, Tips: latencyTips, Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns the things that need attention, with advice."}},
	helpCommand("health", ""),
	{run: healthSamples, Command: cache.Command{Name: "health|samples", Flags: healthFlags, Categories: cache.CategoryDangerous, Tips: latencyTips, Complexity: "O(N) where N is the number of samples returned.",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns figures of the last 15 minutes by second, or of the last 24 hours by minute.", Syntax: "[SECONDS|MINUTES] [count]"}},
}

const healthFlags = cache.Loading | cache.Stale
