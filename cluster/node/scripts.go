package node

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/command/trait"
	"duva/cluster/internal/crossnode/broadcast"
	"duva/cluster/internal/level"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/session"
	"duva/config"
	"duva/resp"
)

// A script runs in the turn of a shard actor. This file has what it may learn about the rest of the node there, without the token of the
// node actor.

// serveScripts connects the scripts with the node.
func (n *Node) serveScripts() {
	scripts := n.shared.Scripts
	count := func(engine int, cmd *cache.Command, outcome script.Outcome) {
		if outcome == script.Refused && cmd.Has(cache.AllKeys) {
			n.nodeActor.watched.refusedScan.Store(true)
		}
		n.tally.CountScripted(engine, cmd, outcome)
	}
	scripts.CountError = n.tally.CountError
	scripts.Count, scripts.Server, scripts.Channels = count, n.answerScript, &n.nodeActor.channels
	scripts.Micros, scripts.InfoWords, scripts.Receivers = n.micros, infoWords(), n.countReceivers
	scripts.Reserved = func(channel []byte) bool { return n.reserves(broadcast.Message{Channel: channel}) }
	n.shared.Monitored = func() bool { return n.monitors.Load() != nil }
	scripts.Grown = n.fitScripts
	n.memory.sweeps.byClient = map[int64]*sweepBooking{}
	n.shared.Sweeps = sweepMemory{n}
	n.boundGrowth()
	if n.Clustered() {
		n.startSplitCheck()
	}
}

// newEngine returns the engine of a shard actor, which reports to the findings: see script.NewEngine.
func (n *Node) newEngine(bounded bool) *script.Engine {
	engine := script.NewEngine(n.shared.Scripts, bounded)
	engine.MissedKeys = func(failed bool) {
		if failed {
			n.nodeActor.watched.refusedScan.Store(true)
		} else {
			n.nodeActor.watched.partialScan.Store(true)
		}
	}
	return engine
}

// setScripts puts the settings for scripts in force.
func (n *Node) setScripts(cfg *config.Config) {
	settings := session.ScriptSettings{DebugLocal: cfg.DebugCommand != config.AllowedNo}
	settings.DebugRemote = settings.DebugLocal && cfg.DebugCommand != config.AllowedLocal
	for i := range cfg.Origins {
		settings.Followed = settings.Followed || cfg.Origins[i].FollowLog || cfg.Origins[i].Depends != nil
		if cfg.Origins[i].Behind {
			settings.Origins = settings.Origins.WithBehind(cfg.Origins[i].Pattern)
			continue
		}
		settings.Origins = settings.Origins.With(cfg.Origins[i].Pattern, cfg.Origins[i].Writes())
	}
	n.shared.SetScriptSettings(settings)
}

// answerScript runs a command of a script that describes the server. It reports false if the command needs an actor.
func (n *Node) answerScript(args [][]byte, out *resp.Reply) (known bool) {
	call := &cache.Call{Cmd: n.shared.Table.Find(args), Args: args, Reply: out}
	switch row := n.commands[call.Cmd]; {
	case row != nil && row.inScript != nil:
		row.inScript(n, call)
	case call.Cmd.Has(trait.Tokenless):
		n.nodeActor.run(nil, call)
	case strings.HasSuffix(call.Cmd.Name, "|help"):
		containerHelp(n.nodeActor, nil, call)
	default:
		return n.shared.AnswerScript(call.Cmd, args, out)
	}
	return true
}

// scriptKinds translates the kinds of channels of package script.
var scriptKinds = [...]channelKind{script.PlainChannels: exactChannel, script.ChannelPatterns: patterns, script.ShardChannels: shardChannel}

// Len implements script.Channels.
func (h *channels) Len(kind script.ChannelKind) int {
	h.shown.RLock()
	defer h.shown.RUnlock()
	return len(h.of[scriptKinds[kind]].list)
}

// Names implements script.Channels.
func (h *channels) Names(kind script.ChannelKind) []string {
	h.shown.RLock()
	defer h.shown.RUnlock()
	return slices.Sorted(maps.Keys(h.of[scriptKinds[kind]].byName))
}

// Subscribers implements script.Channels.
func (h *channels) Subscribers(kind script.ChannelKind, name []byte) int {
	h.shown.RLock()
	defer h.shown.RUnlock()
	return h.of[scriptKinds[kind]].subscribers(name)
}

// keptList is the list of all channels between two changes of the subscriptions.
type keptList struct {
	once sync.Once
	list script.ChannelList
}

// KeptList lets the scripts that need all channels share one list.
func (h *channels) KeptList(list func() script.ChannelList) script.ChannelList {
	h.shown.Lock()
	if h.kept == nil {
		h.kept = new(keptList)
	}
	kept := h.kept
	h.shown.Unlock()
	kept.once.Do(func() { kept.list = list() })
	return kept.list
}

// A script cannot wait for other actors or nodes. So a round whose scripts call INFO, or count the subscribers of a
// cluster that looks like one server, prefetches these facts before it begins. Package session calls them a briefing:
// see session.Round.Briefing.

// countedOption makes PUBSUB CHANNELS reply with a script.ChannelList. Only other nodes may use it. From
// level.Listeners on, the names of a script.ChannelQuery may follow.
const countedOption = "counted"

// askChannels returns the command that asks another node for some channels.
func (n *Node) askChannels(q script.ChannelQuery) []byte {
	command := []string{"PUBSUB", "CHANNELS", "*", countedOption}
	if n.level() >= level.Listeners {
		command = append(command, q.Names...)
	}
	return resp.AppendCommandString(nil, command...)
}

// asksChannels returns the query of a call of PUBSUB CHANNELS, and reports whether the call is from askChannels.
func (c *Client) asksChannels(call *cache.Call) (q script.ChannelQuery, asks bool) {
	if len(call.Args) < 4 || !cache.Is(call.Args[3], countedOption) || !c.sess.Relays() {
		return q, false
	}
	return script.ChannelQuery{All: len(call.Args) == 4, Names: sliceutil.Strings(call.Args[4:])}, true
}

// wholeRound stands for all batches of a round that has not begun.
const wholeRound = -1

// prefetchFacts begins to collect the facts for the scripts of a round, and reports whether they need any. Emit then
// calls endPrefetch.
func (c *Client) prefetchFacts(w *work, batch int) bool {
	want, channels := w.round.Briefing()
	if want == nil && !channels {
		return false
	}
	w.prefetching, w.prefetchFor = true, batch
	c.join.Add(1)
	c.node.collectFacts(want, w.round.BriefingChannels(), func(info script.InfoSections, list script.ChannelList) {
		w.round.Brief(info, list)
		c.join.Done()
	})
	return true
}

// endPrefetch begins the round, or continues the batch, whose facts have arrived.
func (c *Client) endPrefetch(w *work) {
	w.prefetching = false
	w.round.Defer(c.node.now())
	if w.prefetchFor == wholeRound {
		c.begin(w)
		return
	}
	c.join.Add(1)
	c.post(w, w.prefetchFor)
}

// collectFacts calls then with some sections of INFO, and some channels of all nodes.
func (n *Node) collectFacts(want []string, q script.ChannelQuery, then func(script.InfoSections, script.ChannelList)) {
	a := n.nodeActor
	collect := func() {
		if q.Empty() {
			n.holdNode(0, func() { then(a.infoSections(want), "") })
			return
		}
		n.gather(gathering{command: n.askChannels(q)}, func(replies []peerReply) {
			then(a.infoSections(want), a.allChannels(q, replies))
		})
	}
	if slices.ContainsFunc(want, func(name string) bool { return name != "server" }) {
		n.requestReports(collect)
		return
	}
	collect()
}

// infoWords returns script.Store.InfoWords.
func infoWords() []string {
	all := []string{"default", "all", "everything"}
	for _, s := range sections {
		all = append(all, strings.ToLower(s.name))
	}
	return all
}

// infoSections returns the sections that some arguments of INFO in lower case select.
func (a *nodeActor) infoSections(want []string) (all script.InfoSections) {
	if want == nil {
		return ""
	}
	w := a.newFacts()
	for i, s := range sections {
		w.Reset()
		if text := string(a.writeSections(w, sections[i:i+1], want)); text != "" {
			all = all.With(strings.ToLower(s.name), text, !s.asked)
		}
	}
	return all
}

// allChannels adds the replies to askChannels to the channels of this node. Like PUBLISH and PUBSUB outside of scripts,
// it leaves out the nodes that do not answer.
func (a *nodeActor) allChannels(q script.ChannelQuery, replies []peerReply) script.ChannelList {
	var others []script.ChannelList
	for _, r := range replies {
		if v := r.value(); v.Kind == resp.KindBulk {
			others = append(others, script.ChannelList(v.Text))
		}
	}
	return q.List(&a.channels).Plus(others)
}

// scriptSections are the sections of INFO in a script. They need no actor's token.
var scriptSections = []section{
	{name: "Server", write: infoServer},
	{name: "Memory", write: infoMemoryLimit},
	{name: "Replication", write: infoRole},
	{name: "CPU", write: infoCPU},
	{name: "Commandstats", write: infoCommandStats, asked: true},
	{name: "Errorstats", write: infoErrorStats},
	{name: "Cluster", write: infoCluster},
}

func (n *Node) infoForScript(call *cache.Call) {
	w := &facts{process: n.ports.Process()}
	text := string(n.nodeActor.writeSections(w, scriptSections, sliceutil.Strings(call.Args[1:])))
	if text != "" || n.level() >= level.Briefings { // then a script has the other sections if it uses them
		call.Reply.Verbatim("txt", text)
		return
	}
	call.Reply.Error("ERR INFO in a script has only the sections server, memory, replication, cpu, commandstats, errorstats and cluster")
}

// infoMemoryLimit writes the fields of the section Memory that shard actors publish.
func infoMemoryLimit(a *nodeActor, w *facts) {
	cfg := a.node.Config()
	w.add("used_memory", a.node.memory.total())
	w.add("used_memory_rss", w.process.RSS)
	w.add("maxmemory", cfg.MaxMemory)
	w.add("maxmemory_policy", cfg.MaxMemoryPolicy)
}

// infoRole writes the section Replication without the id of a server that stands alone, which the node actor owns.
func infoRole(a *nodeActor, w *facts) {
	if a.node.Clustered() {
		w.fromCluster(a, "replication")
		return
	}
	w.add("role", "master")
	w.add("connected_slaves", len(a.node.feed.State().Links))
}
