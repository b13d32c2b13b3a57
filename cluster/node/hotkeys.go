package node

import (
	"sync"
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/internal/command/trait"
	"duva/cluster/session"
)

// hotKeys counts the keys of sampled calls. The drivers of clients write to it, each after some 64 calls, so one lock is enough.
type hotKeys struct {
	mu sync.Mutex
	findings.HotKeys

	survey atomic.Pointer[hotSurvey] // since HOTKEYS START; nil: there is none. The node actor changes it
}

// tick ends a window if it is over, and returns the hottest key of the last one.
func (h *hotKeys) tick(now time.Duration) findings.HotKey {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Tick(now)
	return h.Hottest
}

// noteKeys counts the keys of the round's calls for HOTKEYS. The round is complete.
func (w *work) noteKeys() {
	for c, next := w.round.Sample(0); c != nil; c, next = w.round.Sample(next) {
		if len(c.Keys) == 0 || w.kind == session.Forward { // the other node counts it
			continue
		}
		k, h := &c.Keys[next%len(c.Keys)], &w.node.hotKeys
		h.mu.Lock()
		h.Add(k.Hash, c.DB, k.Bytes)
		h.mu.Unlock()
	}
}

// hotKeysGet: HOTKEYS GET [SAMPLED]
func hotKeysGet(a *nodeActor, _ *Client, call *cache.Call) {
	h, r := &a.node.hotKeys, call.Reply
	switch s := h.survey.Load(); {
	case len(call.Args) == 3 && cache.Is(call.Args[2], "sampled"):
	case len(call.Args) > 2:
		cache.AppendWrongArity(r, call.Cmd)
		return
	case s == nil:
		r.Null()
		return
	default:
		h.running(a.node) // ends it if its time is over
		s.append(a.node, r)
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	list := h.Keys()
	r.Array(len(list))
	for _, k := range list {
		r.Map(3)
		r.BulkString("key")
		r.BulkString(k.Key)
		r.BulkString("db")
		r.Int(int64(k.DB))
		r.BulkString("qps")
		r.Int(k.Calls)
	}
}

func hotKeysReset(a *nodeActor, _ *Client, call *cache.Call) {
	h := &a.node.hotKeys
	if h.running(a.node) != nil {
		call.Reply.Error("ERR hotkey tracking session in progress, stop tracking first")
		return
	}
	h.survey.Store(nil)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Reset(a.node.sys.Elapsed())
	call.Reply.OK()
}

// hotKeyCommands are the commands for HOTKEYS.
var hotKeyCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "hotkeys", Group: "server", Since: "7.0.0",
		Summary: "A container for commands about the keys that clients use most."}},
	{run: hotKeysGet, Command: cache.Command{Name: "hotkeys|get", Flags: healthFlags, Categories: cache.CategoryDangerous, Tips: latencyTips, Complexity: "O(1)",
		Syntax: "[SAMPLED]", Traits: trait.ThisNode | trait.Inspects,
		Summary: "Returns the report of HOTKEYS START, or nil. SAMPLED returns up to 64 keys that clients have used most in the last 10 seconds."}},
	{run: hotKeysStart, Command: cache.Command{Name: "hotkeys|start", Arity: -2, Flags: cache.Admin | cache.NoScript, Tips: "request_policy:special", Since: "8.6.0", Complexity: "O(1)",
		Syntax: "METRICS count [CPU] [NET] [COUNT k:integer] [DURATION seconds] [SAMPLE ratio:integer] [SLOTS count slot:integer [slot:integer ...]]",
		Traits: trait.ThisNode, Summary: "Begins to measure the processor time and the traffic that each key causes."}},
	{run: hotKeysStop, Command: cache.Command{Name: "hotkeys|stop", Flags: cache.Admin | cache.NoScript, Tips: "request_policy:special", Since: "8.6.0", Complexity: "O(1)",
		Traits: trait.ThisNode, Summary: "Ends the measurement of HOTKEYS START, and keeps its report."}},
	helpCommand("hotkeys", ""),
	{run: hotKeysReset, Command: cache.Command{Name: "hotkeys|reset", Flags: healthFlags, Categories: cache.CategoryDangerous, Tips: "request_policy:all_nodes response_policy:all_succeeded", Complexity: "O(1)",
		Traits: trait.ThisNode, Summary: "Deletes the counts and the report of HOTKEYS GET."}},
}
