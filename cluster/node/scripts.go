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
	"duva/cluster/session"
	"duva/config"
	"duva/resp"
)

// A script runs in the turn of a shard actor. This file has what it may learn about the rest of the node there, without the token of the
// node actor.

// serveScripts connects the scripts with the node.
func (n *Node) serveScripts() {
	scripts := n.shared.Scripts
	scripts.CountError = n.tally.CountError
	scripts.Count, scripts.Server, scripts.Channels = n.tally.CountScripted, n.answerScript, &n.nodeActor.channels
	scripts.Micros, scripts.InfoWords = n.micros, infoWords()
	scripts.Reserved = func(channel []byte) bool { return n.reserves(broadcast.Message{Channel: channel}) }
	n.shared.Monitored = func() bool { return n.monitors.Load() != nil }
	n.boundGrowth()
	if n.Clustered() {
		n.watchHazards()
	}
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
	text := n.nodeActor.writeSections(w, scriptSections, words(call.Args[1:]))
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
	w.add("connected_slaves", len(a.feeding.State().Links))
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
