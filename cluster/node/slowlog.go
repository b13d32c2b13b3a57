package node

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/findings"
	"duva/cluster/node/handler"
	"duva/cluster/session/auditlog"
	"duva/cluster/session/trait"
	"duva/config"
)

// commandLog holds the commands of SLOWLOG, or of another log of COMMANDLOG. Slow commands are those that took at least
// slowlog-log-slower-than: see session.Round.Slow for the measurement. A log holds the last commands, as many as its setting allows, with at
// most 5 KB each by default. Drivers of clients add to it, so it has a lock; such commands are rare.
type commandLog struct {
	node *Node
	kind logKind

	mu      sync.Mutex
	entries []slowEntry          // oldest first
	next    int64                // id of the next entry
	times   map[string]slowTimes // of all slow commands since CONFIG RESETSTAT, by name
}

// commandLogs has one log of each kind.
type commandLogs [logKinds]commandLog

func (logs *commandLogs) init(n *Node) {
	for kind := range logKinds {
		logs[kind].node, logs[kind].kind = n, kind
	}
}

type slowEntry struct {
	id, at     int64 // at is in seconds since 1970
	amount     int64 // microseconds or bytes
	args       []string
	addr, name string
}

// An event shows at most slowArgs arguments and slowArgBytes bytes of each, like an entry with the default settings.
const (
	slowArgs     = 32
	slowArgBytes = 128
	redacted     = "(redacted)"
)

// noteSlow adds the slow and the large commands of the round to COMMANDLOG, LATENCY, HOTKEYS and the findings.
func (w *work) noteSlow() {
	cfg := w.node.Config()
	if limit := cfg.SlowlogSlowerThan; limit >= 0 {
		w.logSlowerThan(limit)
	}
	limit := findings.SlowFrom
	if threshold := cfg.LatencyThreshold; threshold > 0 {
		limit = min(limit, time.Duration(min(threshold, 1000))*time.Millisecond)
	}
	w.round.Slow(limit, w.late)
	w.noteSizes(cfg)
}

// noteSlowPart adds the slow parts of a divided command to SLOWLOG. The limit 0 shows only the whole command.
func (w *work) noteSlowPart() {
	if limit := w.node.Config().SlowlogSlowerThan; limit > 0 {
		w.logSlowerThan(limit)
	}
}

func (w *work) logSlowerThan(micros int64) {
	w.round.Slow(time.Duration(min(micros, math.MaxInt64/1000))*time.Microsecond, w.slow)
}

func (w *work) recordSlow(call *cache.Call, spent time.Duration) {
	w.record(slowCommands, call, spent.Microseconds())
	w.node.commandLogs[slowCommands].addTime(call.Cmd, spent)
}

// record adds a command of the round to a log.
func (w *work) record(kind logKind, call *cache.Call, amount int64) {
	c, cfg := w.sender(call), w.node.Config()
	args := shownArgs(call, cfg.SlowlogMaxArgs, int(min(cfg.SlowlogMaxArgBytes, math.MaxInt)))
	e := slowEntry{at: w.node.sys.NowMillis() / 1000, amount: amount, args: args, addr: c.addr, name: c.sess.Name()}
	l := &w.node.commandLogs[kind]
	l.mu.Lock()
	defer l.mu.Unlock()
	e.id = l.next
	l.next++
	l.entries = append(l.entries, e)
	l.trim(kind.kept(cfg))
}

// trim drops the oldest entries until at most the given number is left.
func (l *commandLog) trim(most int64) {
	if n := int64(len(l.entries)) - most; n > 0 {
		clear(l.entries[:n])
		l.entries = l.entries[n:]
	}
}

// shownArgs returns the arguments as SLOWLOG shows them: shortened and without passwords.
func shownArgs(call *cache.Call, mostArgs, mostBytes int) (list []string) {
	args := script.ClientArgs(call)
	shown, hidden := len(args), secrets(call)
	if shown > mostArgs {
		shown = mostArgs - 1
	}
	for i, arg := range args[:shown] {
		switch more := len(arg) - mostBytes; {
		case hidden(i):
			list = append(list, redacted)
		case more > 0:
			list = append(list, fmt.Sprintf("%s... (%d more bytes)", arg[:mostBytes], more))
		default:
			list = append(list, string(arg))
		}
	}
	if more := len(args) - shown; more > 0 {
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
	case "config|set", "replicaof", "slaveof", "cluster|meet":
		return func(i int) bool { return !auditlog.Shows(call.Cmd.Name, args, i) }
	}
	return func(int) bool { return false }
}

// slowlogGet: SLOWLOG GET [count]
func slowlogGet(a *nodeActor, _ *Client, call *cache.Call) {
	switch len(call.Args) {
	case 2:
		a.node.commandLogs[slowCommands].show([]byte("10"), call)
	case 3:
		a.node.commandLogs[slowCommands].show(call.Args[2], call)
	default:
		appendSubcommandSyntax(call)
	}
}

// show replies with the latest entries of a log. most is the argument with their number.
func (l *commandLog) show(most []byte, call *cache.Call) {
	count, ok := cache.ParseInt(most)
	if !ok || count < -1 {
		call.Reply.Error("ERR count should be greater than or equal to -1")
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.trim(l.kind.kept(l.node.Config()))
	shown := len(l.entries)
	if count >= 0 {
		shown = int(min(count, int64(shown)))
	}
	call.Reply.Array(shown)
	for i := range shown {
		l.entries[len(l.entries)-1-i].append(call)
	}
}

func (e *slowEntry) append(call *cache.Call) {
	r := call.Reply
	r.Array(6)
	r.Int(e.id)
	r.Int(e.at)
	r.Int(e.amount)
	handler.AppendList(r, e.args)
	r.BulkString(e.addr)
	r.BulkString(e.name)
}

func slowlogLen(a *nodeActor, _ *Client, call *cache.Call) {
	a.node.commandLogs[slowCommands].count(call)
}
func slowlogReset(a *nodeActor, _ *Client, call *cache.Call) {
	a.node.commandLogs[slowCommands].reset(call)
}

func (l *commandLog) count(call *cache.Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.trim(l.kind.kept(l.node.Config()))
	call.Reply.Int(int64(len(l.entries)))
}

func (l *commandLog) reset(call *cache.Call) {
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
		Traits: viewsNode, Summary: "Returns the latest slow commands.", Syntax: "[count]"}},
	{run: slowlogLen, Command: cache.Command{Name: "slowlog|len", Flags: slowlogFlags, Tips: "request_policy:all_nodes response_policy:agg_sum nondeterministic_output", Complexity: "O(1)",
		Traits: viewsNode, Summary: "Returns the number of slow commands in the log."}},
	{run: slowlogReset, Command: cache.Command{Name: "slowlog|reset", Flags: slowlogFlags, Tips: "request_policy:all_nodes response_policy:all_succeeded", Complexity: "O(N) where N is the number of entries in the slowlog",
		Traits: trait.ThisNode | trait.Audited | trait.Tokenless, Summary: "Deletes all slow commands from the log."}},
	helpCommand("slowlog", "6.2.0"),
}

// logKind names one of the logs of COMMANDLOG.
type logKind int

const (
	slowCommands logKind = iota // SLOWLOG shows the same
	largeRequests
	largeReplies
	logKinds
)

var logNames = [logKinds]string{"slow", "large-request", "large-reply"}

// kept returns the greatest number of entries in a log.
func (k logKind) kept(cfg *config.Config) int64 {
	return [logKinds]int64{cfg.SlowlogMaxLen, cfg.LargeRequestMaxLen, cfg.LargeReplyMaxLen}[k]
}

// leastLogged returns the least size that a setting such as commandlog-reply-larger-than asks for.
func leastLogged(setting int64) int64 {
	if setting < 0 {
		return math.MaxInt64
	}
	return setting
}

// noteSizes adds the large commands of the round to COMMANDLOG, and all of them to the survey of HOTKEYS START.
func (w *work) noteSizes(cfg *config.Config) {
	s := w.node.hotKeys.running(w.node)
	if s == nil {
		w.round.Sized(leastLogged(cfg.LargeRequest), leastLogged(cfg.LargeReply), w.large)
		return
	}
	w.round.Slow(0, s.addTime)
	w.round.Sized(0, 0, func(call *cache.Call, request, reply int64) {
		s.add(netMetric, call, request+reply)
		w.recordSizes(call, request, reply)
	})
}

func (w *work) recordSizes(call *cache.Call, request, reply int64) {
	cfg := w.node.Config()
	if request >= leastLogged(cfg.LargeRequest) {
		w.record(largeRequests, call, request)
	}
	if reply >= leastLogged(cfg.LargeReply) {
		w.record(largeReplies, call, reply)
	}
}

// onNamedLog returns the function of a subcommand whose last argument names a log.
func onNamedLog(run func(*commandLog, *cache.Call)) func(*nodeActor, *Client, *cache.Call) {
	return func(a *nodeActor, _ *Client, call *cache.Call) {
		kind := slices.IndexFunc(logNames[:], func(name string) bool { return cache.Is(call.Args[len(call.Args)-1], name) })
		if kind < 0 {
			call.Reply.Error("ERR type should be one of the following: slow, large-request, large-reply")
			return
		}
		run(&a.node.commandLogs[kind], call)
	}
}

// commandLogGet: COMMANDLOG GET count type
func commandLogGet(l *commandLog, call *cache.Call) { l.show(call.Args[2], call) }

const logSyntax = "<SLOW|LARGE-REQUEST|LARGE-REPLY>"

// commandLogCommands are the commands for COMMANDLOG, which is from Valkey.
var commandLogCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "commandlog", Group: "server", Since: "8.1.0",
		Summary: "A container for commands about slow and large commands."}},
	{run: onNamedLog(commandLogGet), Command: cache.Command{Name: "commandlog|get", Flags: slowlogFlags, Tips: "request_policy:all_nodes nondeterministic_output",
		Traits: viewsNode, Complexity: "O(N) where N is the number of entries returned", Summary: "Returns the latest entries of a log.", Syntax: "count " + logSyntax}},
	{run: onNamedLog((*commandLog).count), Command: cache.Command{Name: "commandlog|len", Flags: slowlogFlags,
		Tips:   "request_policy:all_nodes response_policy:agg_sum nondeterministic_output",
		Traits: viewsNode, Complexity: "O(1)", Summary: "Returns the number of entries in a log.", Syntax: logSyntax}},
	{run: onNamedLog((*commandLog).reset), Command: cache.Command{Name: "commandlog|reset", Flags: slowlogFlags,
		Tips:   "request_policy:all_nodes response_policy:all_succeeded",
		Traits: trait.ThisNode | trait.Audited | trait.Tokenless, Complexity: "O(N) where N is the number of entries in the log", Summary: "Deletes all entries of a log.", Syntax: logSyntax}},
	helpCommand("commandlog", ""),
}

// slowTimes sums up slow commands for INFO, also those that the slow log has dropped since.
type slowTimes struct {
	count        int64
	sum, longest time.Duration
}

func (t slowTimes) plus(other slowTimes) slowTimes {
	return slowTimes{t.count + other.count, t.sum + other.sum, max(t.longest, other.longest)}
}

func (l *commandLog) addTime(cmd *cache.Command, spent time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.times == nil {
		l.times = map[string]slowTimes{}
	}
	l.times[cmd.Name] = l.times[cmd.Name].plus(slowTimes{1, spent, spent})
}

func (l *commandLog) resetTimes() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.times = nil
}

// infoTimes writes the sums of all slow commands.
func (l *commandLog) infoTimes(w *facts) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var all slowTimes
	for _, t := range l.times {
		all = all.plus(t)
	}
	w.add("slowlog_commands_count", all.count)
	w.add("slowlog_commands_time_ms_max", inMillis(all.longest))
	w.add("slowlog_commands_time_ms_sum", inMillis(all.sum))
}

// statsFields returns the end of a command's line in INFO commandstats. It is empty unless the command has been slow.
func (l *commandLog) statsFields(cmd *cache.Command) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	t, slow := l.times[cmd.Name]
	if !slow {
		return ""
	}
	return fmt.Sprintf(",slowlog_count=%d,slowlog_time_ms_sum=%s,slowlog_time_ms_max=%s",
		t.count, inMillis(t.sum), inMillis(t.longest))
}

func inMillis(d time.Duration) string { return fmt.Sprintf("%.2f", d.Seconds()*1000) }
