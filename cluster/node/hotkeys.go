package node

import (
	"sync"
	"time"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/session"
)

// hotKeys counts the keys of sampled calls. The drivers of clients write to it, each after some 64 calls, so one lock is enough.
type hotKeys struct {
	mu sync.Mutex
	findings.HotKeys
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

// hotKeysGet: HOTKEYS GET
func hotKeysGet(a *nodeActor, _ *Client, call *cache.Call) {
	h, r := &a.node.hotKeys, call.Reply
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
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Reset(a.node.sys.Elapsed())
	call.Reply.OK()
}

// hotKeyCommands are the commands for HOTKEYS, which Valkey has too.
var hotKeyCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "hotkeys", Group: "server", Since: "7.0.0",
		Summary: "A container for commands about the keys that clients use most."}},
	{run: hotKeysGet, Command: cache.Command{Name: "hotkeys|get", Flags: healthFlags, Categories: cache.CategoryDangerous, Tips: latencyTips, Complexity: "O(1)",
		Summary: "Returns up to 64 keys that clients have used most in the last 10 seconds, with their calls per second."}},
	helpCommand("hotkeys", ""),
	{run: hotKeysReset, Command: cache.Command{Name: "hotkeys|reset", Flags: healthFlags, Categories: cache.CategoryDangerous, Tips: "request_policy:all_nodes response_policy:all_succeeded", Complexity: "O(1)",
		Summary: "Deletes the counts of HOTKEYS GET."}},
}
