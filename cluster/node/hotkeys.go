package node

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/session"
	"duva/cluster/session/trait"
	"duva/resp"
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
		// One random key stands for the call. All keys of long calls would displace a hot key of short ones.
		k, h := &c.Keys[c.Seed%uint64(len(c.Keys))], &w.node.hotKeys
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

// hotMetric is something that a hotSurvey measures.
type hotMetric int

const (
	cpuMetric hotMetric = iota // nanoseconds, measured as for SLOWLOG
	netMetric                  // bytes of commands and replies
	hotMetrics
)

// hotSurvey is the measurement of HOTKEYS START. Drivers of clients add each command to it, so it has a lock.
type hotSurvey struct {
	measures [hotMetrics]bool
	shown    int           // number of keys in the report
	ratio    uint64        // one in so many commands counts for its keys
	slots    map[int]bool  // only their keys count; nil: all do
	layout   *cache.Layout // gives the keys their slots
	limit    time.Duration // after which the survey ends; 0: none

	began surveyMark
	ended atomic.Pointer[surveyMark] // nil: it is under way

	mu   sync.Mutex
	sums [hotMetrics]struct {
		all, selected, sampled int64 // of all commands, of those for the slots, and of those among them that count for their keys
		keys                   findings.Heaviest
	}
}

// surveyMark is the beginning or the end of a survey.
type surveyMark struct {
	date         cache.Millis
	elapsed      time.Duration
	user, system time.Duration // processor time of the process
}

func (n *Node) surveyMark() *surveyMark {
	now, elapsed := n.sys.Clocks()
	process := n.ports.Process()
	return &surveyMark{now.UnixMilli(), elapsed, process.UserCPU, process.SystemCPU}
}

// running returns the survey that is under way, or nil. It ends one whose time is over. Any goroutine may call it.
func (h *hotKeys) running(n *Node) *hotSurvey {
	s := h.survey.Load()
	if s == nil || s.ended.Load() != nil {
		return nil
	}
	if s.limit == 0 || n.sys.Elapsed()-s.began.elapsed < s.limit {
		return s
	}
	end := n.surveyMark()
	end.elapsed = s.began.elapsed + s.limit
	s.ended.CompareAndSwap(nil, end)
	return nil
}

func (s *hotSurvey) addTime(call *cache.Call, spent time.Duration) {
	s.add(cpuMetric, call, int64(spent))
}

// add counts a command. Its keys get equal shares of the amount.
func (s *hotSurvey) add(m hotMetric, call *cache.Call, amount int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sums := &s.sums[m]
	sums.all += amount
	if len(call.Keys) == 0 || s.slots != nil && !s.slots[s.layout.Slot(call.Keys[0].Bytes)] {
		return
	}
	sums.selected += amount
	if call.Seed%s.ratio != 0 {
		return
	}
	sums.sampled += amount
	for i := 0; s.measures[m] && i < len(call.Keys); i++ {
		sums.keys.Add(call.Keys[i].Bytes, amount/int64(len(call.Keys)))
	}
}

// hotKeysStart: HOTKEYS START METRICS count [CPU] [NET] [COUNT k] [DURATION seconds] [SAMPLE ratio] [SLOTS count slot ...]
func hotKeysStart(a *nodeActor, _ *Client, call *cache.Call) {
	n := a.node
	if n.hotKeys.running(n) != nil {
		call.Reply.Error("ERR hotkey tracking session already in progress")
		return
	}
	s := &hotSurvey{shown: 10, ratio: 1, layout: n.layout}
	options, fault := s.parseMetrics(call.Args[2:])
	for len(options) > 0 && fault == "" {
		options, fault = s.parseOption(n, options)
	}
	if fault != "" {
		call.Reply.Error(fault)
		return
	}
	s.began = *n.surveyMark()
	n.hotKeys.survey.Store(s)
	call.Reply.OK()
}

// parseMetrics parses the first option, and returns the arguments behind it or an error reply.
func (s *hotSurvey) parseMetrics(args [][]byte) (rest [][]byte, fault string) {
	if len(args) < 2 || !cache.Is(args[0], "metrics") {
		return nil, "ERR METRICS parameter is required"
	}
	count, ok := cache.ParseInt(args[1])
	switch {
	case !ok || count < 1 || count > int64(hotMetrics):
		return nil, "ERR METRICS count must be > 0 and <= 2"
	case count > int64(len(args)-2):
		return nil, "ERR METRICS count does not match number of metric types provided"
	}
	for _, name := range args[2 : 2+count] {
		m := slices.IndexFunc([]string{cpuMetric: "cpu", netMetric: "net"}, func(known string) bool { return cache.Is(name, known) })
		switch {
		case m < 0: // Redis ignores it
		case s.measures[m]:
			return nil, "ERR METRICS " + strings.ToUpper(string(name)) + " defined more than once!"
		default:
			s.measures[m] = true
		}
	}
	if s.measures == [hotMetrics]bool{} {
		return nil, "ERR METRICS no valid metrics passed. Supported: CPU|NET"
	}
	return args[2+count:], ""
}

// parseOption does the same for one of the other options.
func (s *hotSurvey) parseOption(n *Node, args [][]byte) (rest [][]byte, fault string) {
	if len(args) < 2 {
		return nil, cache.ErrSyntax
	}
	value, _ := cache.ParseInt(args[1])
	require := func(most int64, text string) {
		if value < 1 || value > most {
			fault = text
		}
	}
	switch strings.ToLower(string(args[0])) {
	case "count":
		require(64, "ERR COUNT must be between 1 and 64")
		s.shown = int(value)
	case "duration":
		require(1_000_000, "ERR DURATION must be between 1 and 1000000")
		s.limit = time.Duration(value) * time.Second
	case "sample":
		require(1<<31-1, "ERR SAMPLE ratio must be positive")
		s.ratio = uint64(value)
	case "slots":
		return s.parseSlots(n, value, args[2:])
	default:
		fault = cache.ErrSyntax
	}
	return args[2:], fault
}

// parseSlots parses the slots of the option SLOTS.
func (s *hotSurvey) parseSlots(n *Node, count int64, args [][]byte) (rest [][]byte, fault string) {
	routes := n.slotRoutes()
	switch {
	case routes == nil:
		return nil, "ERR SLOTS parameter cannot be used in non-cluster mode"
	case s.slots != nil:
		return nil, "ERR SLOTS parameter already specified"
	case count < 1 || count > allSlots:
		return nil, fmt.Sprintf("ERR SLOTS count must be between 1 and %d", allSlots)
	case count > int64(len(args)):
		return nil, "ERR not enough slot numbers provided"
	}
	s.slots = map[int]bool{}
	for _, arg := range args[:count] {
		switch slot, ok := cache.ParseSlot(arg); {
		case !ok:
			return nil, cache.ErrSlot
		case s.slots[slot]:
			return nil, "ERR duplicate slot number"
		case !routes.Shows(n.layout.Shard(slot)):
			return nil, fmt.Sprintf("ERR slot %d not handled by this node", slot)
		default:
			s.slots[slot] = true
		}
	}
	return args[count:], ""
}

// allSlots is the number of slots of Redis Cluster.
const allSlots = 16384

// slotRoutes returns the routes of a sharded cluster, or nil if clients see no slots.
func (n *Node) slotRoutes() *session.Routes {
	if n.Replicated() {
		return nil
	}
	return n.shared.Routes()
}

// hotKeysStop: HOTKEYS STOP
func hotKeysStop(a *nodeActor, _ *Client, call *cache.Call) {
	s := a.node.hotKeys.running(a.node)
	if s == nil {
		call.Reply.Null()
		return
	}
	s.ended.CompareAndSwap(nil, a.node.surveyMark())
	call.Reply.OK()
}

// append appends the report in the form of Redis.
func (s *hotSurvey) append(n *Node, r *resp.Reply) {
	end, active := s.ended.Load(), 0
	if end == nil {
		end, active = n.surveyMark(), 1
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	cpu, net, some := &s.sums[cpuMetric], &s.sums[netMetric], s.slots != nil
	number := func(n int64) func() { return func() { r.Int(n) } }
	type field struct {
		name   string
		shown  bool
		append func()
	}
	fields := slices.DeleteFunc([]field{
		{"tracking-active", true, number(int64(active))},
		{"sample-ratio", true, number(int64(s.ratio))},
		{"selected-slots", true, func() { s.appendSlots(n, r) }},
		{"sampled-commands-selected-slots-us", some && s.ratio > 1, number(cpu.sampled / 1000)},
		{"all-commands-selected-slots-us", some, number(cpu.selected / 1000)},
		{"all-commands-all-slots-us", true, number(cpu.all / 1000)},
		{"net-bytes-sampled-commands-selected-slots", some && s.ratio > 1, number(net.sampled)},
		{"net-bytes-all-commands-selected-slots", some, number(net.selected)},
		{"net-bytes-all-commands-all-slots", true, number(net.all)},
		{"collection-start-time-unix-ms", true, number(s.began.date)},
		{"collection-duration-ms", true, number((end.elapsed - s.began.elapsed).Milliseconds())},
		{"total-cpu-time-user-ms", s.measures[cpuMetric], number((end.user - s.began.user).Milliseconds())},
		{"total-cpu-time-sys-ms", s.measures[cpuMetric], number((end.system - s.began.system).Milliseconds())},
		{"total-net-bytes", s.measures[netMetric], number(net.sampled)},
		{"by-cpu-time-us", s.measures[cpuMetric], func() { appendWeights(r, cpu.keys.Top(s.shown), 1000) }},
		{"by-net-bytes", s.measures[netMetric], func() { appendWeights(r, net.keys.Top(s.shown), 1) }},
	}, func(f field) bool { return !f.shown })
	r.Array(1)
	r.Map(len(fields))
	for _, f := range fields {
		r.BulkString(f.name)
		f.append()
	}
}

// appendSlots appends the selected slots, or those of the node, as ranges. A range of one slot has one number.
func (s *hotSurvey) appendSlots(n *Node, r *resp.Reply) {
	slots, routes := slices.Sorted(maps.Keys(s.slots)), n.slotRoutes()
	for slot := 0; s.slots == nil && slot < allSlots; slot++ {
		if routes == nil || routes.Shows(n.layout.Shard(slot)) {
			slots = append(slots, slot)
		}
	}
	var ranges [][]int
	for i, slot := range slots {
		if last := len(ranges) - 1; i > 0 && slots[i-1] == slot-1 {
			ranges[last] = append(ranges[last][:1], slot)
		} else {
			ranges = append(ranges, []int{slot})
		}
	}
	r.Array(len(ranges))
	for _, ends := range ranges {
		r.Array(len(ends))
		for _, slot := range ends {
			r.Int(int64(slot))
		}
	}
}

// appendWeights appends keys, each followed by its sum in a unit.
func appendWeights(r *resp.Reply, list []findings.Weight, unit int64) {
	r.Array(2 * len(list))
	for _, w := range list {
		r.BulkString(w.Key)
		r.Int(w.Sum / unit)
	}
}
