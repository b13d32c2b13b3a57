package node

import (
	"fmt"
	"math"
	"sync"
	"time"

	"duva/cache"
	"duva/cluster/findings"
	"duva/config"
)

// slowLog holds the commands of SLOWLOG: those that took at least slowlog-log-slower-than. See session.Round.Slow for
// the measurement. It holds the last slowlog-max-len commands, with at most 5 KB each. Drivers of clients add to it,
// so it has a lock; slow commands are rare.
type slowLog struct {
	mu      sync.Mutex
	entries []slowEntry // oldest first
	next    int64       // id of the next entry
}

type slowEntry struct {
	id, at, micros int64 // at is in seconds since 1970
	args           []string
	addr, name     string
}

// An entry shows at most slowArgs arguments and slowArgBytes bytes of each, as in Redis.
const (
	slowArgs     = 32
	slowArgBytes = 128
	redacted     = "(redacted)"
)

// noteSlow adds the slow commands of the round to SLOWLOG and LATENCY, and to the findings.
func (w *work) noteSlow() {
	cfg := w.node.Config()
	if limit := cfg.SlowlogSlowerThan; limit >= 0 {
		w.round.Slow(time.Duration(min(limit, math.MaxInt64/1000))*time.Microsecond, w.slow)
	}
	limit := findings.SlowFrom
	if threshold := cfg.LatencyThreshold; threshold > 0 {
		limit = min(limit, time.Duration(min(threshold, 1000))*time.Millisecond)
	}
	w.round.Slow(limit, w.late)
}

func (w *work) recordSlow(call *cache.Call, spent time.Duration) {
	c := w.sender(call)
	e := slowEntry{at: w.node.sys.NowMillis() / 1000, micros: spent.Microseconds(), args: shownArgs(call), addr: c.addr, name: c.sess.Name()}
	l := &w.node.slowLog
	l.mu.Lock()
	defer l.mu.Unlock()
	e.id = l.next
	l.next++
	l.entries = append(l.entries, e)
	l.trim(w.node.Config().SlowlogMaxLen)
}

// trim drops the oldest entries until at most the given number is left.
func (l *slowLog) trim(most int64) {
	if n := int64(len(l.entries)) - most; n > 0 {
		clear(l.entries[:n])
		l.entries = l.entries[n:]
	}
}

// shownArgs returns the arguments as SLOWLOG shows them: shortened and without passwords.
func shownArgs(call *cache.Call) (list []string) {
	shown, hidden := len(call.Args), secrets(call)
	if shown > slowArgs {
		shown = slowArgs - 1
	}
	for i, arg := range call.Args[:shown] {
		switch more := len(arg) - slowArgBytes; {
		case hidden(i):
			list = append(list, redacted)
		case more > 0:
			list = append(list, fmt.Sprintf("%s... (%d more bytes)", arg[:slowArgBytes], more))
		default:
			list = append(list, string(arg))
		}
	}
	if more := len(call.Args) - shown; more > 0 {
		list = append(list, fmt.Sprintf("... (%d more arguments)", more))
	}
	return list
}

// secrets returns a function that reports whether the command's i-th argument is a password.
func secrets(call *cache.Call) func(i int) bool {
	args := call.Args
	switch call.Cmd.Name {
	case "auth":
		return func(i int) bool { return i > 0 }
	case "hello":
		return func(i int) bool {
			return i > 2 && cache.Is(args[i-1], "auth") || i > 3 && cache.Is(args[i-2], "auth")
		}
	case "import|from":
		return func(i int) bool {
			return i > 4 && cache.Is(args[i-1], "auth") || i > 5 && cache.Is(args[i-2], "auth")
		}
	case "acl|setuser":
		return func(i int) bool { return i > 1 } // as in Redis
	case "config|set":
		return func(i int) bool {
			return i > 2 && i%2 == 1 && config.IsSecret(string(args[i-1]))
		}
	}
	return func(int) bool { return false }
}

// slowlogGet: SLOWLOG GET [count]
func slowlogGet(a *nodeActor, _ *Client, call *cache.Call) {
	count := int64(10)
	switch len(call.Args) {
	case 2:
	case 3:
		n, ok := cache.ParseInt(call.Args[2])
		if !ok || n < -1 {
			call.Reply.Error("ERR count should be greater than or equal to -1")
			return
		}
		count = n
	default:
		appendSubcommandSyntax(call)
		return
	}
	l := &a.node.slowLog
	l.mu.Lock()
	defer l.mu.Unlock()
	l.trim(a.node.Config().SlowlogMaxLen)
	n := len(l.entries)
	if count >= 0 {
		n = int(min(count, int64(n)))
	}
	call.Reply.Array(n)
	for i := range n {
		l.entries[len(l.entries)-1-i].append(call)
	}
}

func (e *slowEntry) append(call *cache.Call) {
	r := call.Reply
	r.Array(6)
	r.Int(e.id)
	r.Int(e.at)
	r.Int(e.micros)
	appendList(r, e.args)
	r.BulkString(e.addr)
	r.BulkString(e.name)
}

func slowlogLen(a *nodeActor, _ *Client, call *cache.Call) {
	l := &a.node.slowLog
	l.mu.Lock()
	defer l.mu.Unlock()
	l.trim(a.node.Config().SlowlogMaxLen)
	call.Reply.Int(int64(len(l.entries)))
}

func slowlogReset(a *nodeActor, _ *Client, call *cache.Call) {
	l := &a.node.slowLog
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
	call.Reply.OK()
}

// slowlogCommands are the commands for SLOWLOG.
var slowlogCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "slowlog", Group: "server", Since: "2.2.12",
		Summary: "A container for commands about slow commands."}},
	{run: slowlogGet, Command: cache.Command{Name: "slowlog|get", Flags: slowlogFlags, Tips: "request_policy:all_nodes nondeterministic_output", Complexity: "O(N) where N is the number of entries returned",
		Summary: "Returns the latest slow commands.", Syntax: "[count]"}},
	{run: slowlogLen, Command: cache.Command{Name: "slowlog|len", Flags: slowlogFlags, Tips: "request_policy:all_nodes response_policy:agg_sum nondeterministic_output", Complexity: "O(1)",
		Summary: "Returns the number of slow commands in the log."}},
	{run: slowlogReset, Command: cache.Command{Name: "slowlog|reset", Flags: slowlogFlags, Tips: "request_policy:all_nodes response_policy:all_succeeded", Complexity: "O(N) where N is the number of entries in the slowlog",
		Summary: "Deletes all slow commands from the log."}},
	helpCommand("slowlog", "6.2.0"),
}
