package node

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/session/trait"
	"duva/config"
)

// monitorCommands are the commands for MONITOR.
var monitorCommands = []command{
	{run: monitor, Command: cache.Command{Name: "monitor", Flags: cache.Admin | cache.NoScript | cache.Loading | cache.Stale, Group: "server", Since: "1.0.0",
		Traits:  trait.ThisNode | trait.Audited | trait.Converses,
		Summary: "Shows the commands of all clients as they run, until RESET or QUIT."}},
}

// monitor: MONITOR. As in Redis, a client that is already a monitor receives no reply.
//
// Monitors see the commands of a client when its replies are written: those of one client in their order, those of
// different clients in approximate order. As in Redis, they do not see refused commands or commands for
// administrators. A monitor that does not read is disconnected: see Client.Push.
func monitor(a *nodeActor, c *Client, call *cache.Call) {
	if c.inTransaction() {
		call.Reply.Error("ERR MONITOR isn't allowed for DENY BLOCKING client")
		return
	}
	if c.sess.Monitoring() {
		return
	}
	c.sess.SetMonitor()
	c.monitors = true
	c.setWatching(true)
	a.node.editMonitors(func(list []*Client) []*Client { return append(list, c) })
	call.Reply.OK()
}

// monitors is the list of the clients in MONITOR mode. It is read once per round, and is nil if there are none.
type monitors struct {
	atomic.Pointer[[]*Client]
	order sync.Mutex // so that all of them get their lines in the same order
}

func (m *monitors) push(list []*Client, lines []byte, now time.Duration) {
	m.order.Lock()
	for _, c := range list {
		c.addLines(lines, now)
	}
	m.order.Unlock()
	for _, c := range list {
		c.inbox.put(func(*inbox) {}) // a driver may run at once when it is woken, so not under the lock
	}
}

// editMonitors replaces the list of monitors by an edited copy, because other goroutines may be reading the old one.
func (n *Node) editMonitors(edit func([]*Client) []*Client) {
	for {
		old := n.monitors.Load()
		var list []*Client
		if old != nil {
			list = slices.Clone(*old)
		}
		next := &list
		list = edit(list)
		if len(list) == 0 {
			next = nil
		}
		if n.monitors.CompareAndSwap(old, next) {
			return
		}
	}
}

// checkMonitor runs before replies are written. It stops the lines if the client has left MONITOR mode, or has turned
// replies off.
func (c *Client) checkMonitor() {
	if c.sess.Monitoring() {
		c.setWatching(!c.sess.Muted())
		return
	}
	c.setWatching(false)
	c.leaveMonitors()
}

// leaveMonitors removes the client from the list of monitors.
func (c *Client) leaveMonitors() {
	if c.monitors {
		c.monitors = false
		c.node.editMonitors(func(list []*Client) []*Client {
			return slices.DeleteFunc(list, func(other *Client) bool { return other == c })
		})
	}
}

func (c *Client) setWatching(watching bool) {
	c.inbox.mu.Lock()
	defer c.inbox.mu.Unlock()
	c.inbox.watching = watching
}

// showMonitors sends the commands of the round to all monitors.
func (w *work) showMonitors(list []*Client) {
	w.lines = w.lines[:0]
	w.round.Ran(w.show)
	if len(w.lines) > 0 {
		w.node.monitors.push(list, w.lines, w.node.sys.Elapsed())
	}
	if cap(w.lines) > pooledLines {
		w.lines = nil
	}
}

// exempt reports whether the client is exempt from the timeout of idle clients: during a pause, under backpressure,
// as a monitor and as a subscriber.
func (c *Client) exempt() bool {
	p := c.public.profile.Load()
	waits := c.public.blocked.Load() || c.admission.delayed.Load()
	return waits || p != nil && p.monitor || c.Subscribed() || c.public.follows.Load()
}

// pooledLines bounds the memory for lines that a work keeps when it returns to the pool.
const pooledLines = 64 << 10

// addLines is Push for lines of MONITOR, but does not wake the driver. It drops them if the client is no monitor now.
func (c *Client) addLines(b []byte, now time.Duration) {
	in := &c.inbox
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.watching && c.within(len(b), now) {
		in.full.Store(true)
		c.node.countPushed(in.pushed.Copy(b))
	}
}

// appendLine appends a command in the format of MONITOR. The commands of a script follow its line:
//
//	+1700000000.123456 [0 127.0.0.1:1234] "eval" "return redis.call('get', KEYS[1])" "1" "k"
//	+1700000000.123456 [0 lua] "get" "k"
func (w *work) appendLine(call *cache.Call) {
	p, invocation := script.Of(call.Cmd)
	if p == nil && !monitored(call.Cmd) {
		return
	}
	c := w.sender(call)
	if path, ok := strings.CutSuffix(c.laddr, ":0"); ok { // a Unix socket: it has no port
		w.appendLineOf("unix:"+path, call)
	} else {
		w.appendLineOf(c.addr, call)
	}
	if invocation == nil {
		return
	}
	for _, t := range invocation.Trace {
		if monitored(t.Cmd) {
			w.appendLineOf("lua", &cache.Call{Cmd: t.Cmd, Args: t.Args, DB: t.DB})
		}
	}
}

// monitored reports whether monitors see a command.
func monitored(cmd *cache.Command) bool { return cmd.Flags&(cache.Admin|cache.SkipMonitor) == 0 }

// appendLineOf appends the line of one command.
func (w *work) appendLineOf(sender string, call *cache.Call) {
	b, micros := append(w.lines, '+'), w.node.sys.Now().UnixMicro()
	b = strconv.AppendInt(b, micros/1e6, 10)
	b = append(b, '.')
	b = append(b, strconv.FormatInt(1e6+micros%1e6, 10)[1:]...)
	b = append(b, " ["...)
	b = strconv.AppendInt(b, int64(call.DB), 10)
	b = append(b, ' ')
	b = append(b, sender...)
	b = append(b, ']')
	hidden := secrets(call)
	for i, arg := range script.ClientArgs(call) {
		b = append(b, ' ')
		if hidden(i) {
			arg = []byte(redacted)
		}
		b = config.AppendQuoted(b, arg)
	}
	w.lines = append(b, "\r\n"...)
}
