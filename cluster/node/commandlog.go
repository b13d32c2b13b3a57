package node

import (
	"math"
	"slices"

	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/config"
)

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
func onNamedLog(run func(*Node, logKind, *cache.Call)) func(*nodeActor, *Client, *cache.Call) {
	return func(a *nodeActor, _ *Client, call *cache.Call) {
		kind := slices.IndexFunc(logNames[:], func(name string) bool { return cache.Is(call.Args[len(call.Args)-1], name) })
		if kind < 0 {
			call.Reply.Error("ERR type should be one of the following: slow, large-request, large-reply")
			return
		}
		run(a.node, logKind(kind), call)
	}
}

// commandLogGet: COMMANDLOG GET count type
func commandLogGet(n *Node, kind logKind, call *cache.Call) { n.showLog(kind, call.Args[2], call) }

const logSyntax = "<SLOW|LARGE-REQUEST|LARGE-REPLY>"

// commandLogCommands are the commands for COMMANDLOG, which is from Valkey.
var commandLogCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "commandlog", Group: "server", Since: "8.1.0",
		Summary: "A container for commands about slow and large commands."}},
	{run: onNamedLog(commandLogGet), Command: cache.Command{Name: "commandlog|get", Flags: slowlogFlags, Tips: "request_policy:all_nodes nondeterministic_output",
		Traits: viewsNode, Complexity: "O(N) where N is the number of entries returned", Summary: "Returns the latest entries of a log.", Syntax: "count " + logSyntax}},
	{run: onNamedLog((*Node).countLog), Command: cache.Command{Name: "commandlog|len", Flags: slowlogFlags, Tips: "request_policy:all_nodes response_policy:agg_sum nondeterministic_output",
		Traits: viewsNode, Complexity: "O(1)", Summary: "Returns the number of entries in a log.", Syntax: logSyntax}},
	{run: onNamedLog((*Node).resetLog), Command: cache.Command{Name: "commandlog|reset", Flags: slowlogFlags, Tips: "request_policy:all_nodes response_policy:all_succeeded",
		Traits: trait.ThisNode | trait.Audited | trait.Tokenless, Complexity: "O(N) where N is the number of entries in the log", Summary: "Deletes all entries of a log.", Syntax: logSyntax}},
	helpCommand("commandlog", ""),
}
