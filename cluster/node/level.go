package node

import (
	"bytes"
	"strconv"

	"duva/cache"
	"duva/cache/stream"
	"duva/config"
	"duva/resp"
)

// Level is the highest level that this release knows. The level of an entry determines the effect of its commands.
const Level = 4

// markedLevel is the first level whose entries state it. Entries without a level are from the levels 1 to 3, on which a command has
// the same effect.
const markedLevel = 4

// level returns the level in force: that of the cluster, or the highest one if the node stands alone. Any goroutine may call it.
func (n *Node) level() int {
	if routes := n.shared.Routes(); routes != nil {
		return routes.Level
	}
	return Level
}

// terms are the conditions under which the commands of an entry run. The leader decides them for all replicas, and writes them as the
// first command of the entry:
//
//	LEVEL 4 [FULL] [NODES limit] [IDMP seconds names]
//
// A release that does not know this command stops at it, and so never gives an entry another effect.
type terms struct {
	level int
	full  bool // no memory was left: see cache.Call.Full

	streams cache.StreamSettings // by the settings of the leader
}

var (
	levelRow = entryCommands.Lookup([]byte("level"))

	// The terms of the highest level are encoded in advance.
	usualTerms = resp.AppendCommandString(nil, "level", strconv.Itoa(Level))
	fullTerms  = resp.AppendCommandString(nil, "level", strconv.Itoa(Level), "full")
)

// encoded returns the command that states the terms. It is empty below markedLevel.
func (t terms) encoded() []byte {
	switch {
	case t.level < markedLevel:
		return nil
	case t.streams != cache.StreamSettings{}:
		words := []string{"level", strconv.Itoa(Level)}
		if t.full {
			words = append(words, "full")
		}
		if nodes := t.streams.Nodes; nodes != 0 {
			words = append(words, "nodes", strconv.FormatInt(int64(nodes), 10))
		}
		if w := t.streams.Window; w != (stream.Window{}) {
			words = append(words, "idmp", strconv.FormatInt(w.Seconds, 10), strconv.FormatInt(w.Names, 10))
		}
		return resp.AppendCommandString(nil, words...)
	case t.full:
		return fullTerms
	}
	return usualTerms
}

// parseTerms decodes the command that states the terms. ok is false if this release does not know the level.
func parseTerms(args [][]byte) (t terms, ok bool) {
	level, ok := cache.ParseInt(args[1])
	t.level, args = int(level), args[2:]
	if t.full = len(args) > 0 && cache.Is(args[0], "full"); t.full {
		args = args[1:]
	}
	if len(args) >= 2 && cache.Is(args[0], "nodes") {
		nodes, number := cache.ParseInt(args[1])
		t.streams.Nodes, args, ok = stream.NodeLimit(nodes), args[2:], ok && number
	}
	if len(args) == 3 && cache.Is(args[0], "idmp") {
		seconds, _ := cache.ParseInt(args[1])
		names, _ := cache.ParseInt(args[2])
		t.streams.Window, args, ok = stream.Window{Seconds: seconds, Names: names}, nil, ok && seconds > 0 && names > 0
	}
	return t, ok && len(args) == 0 && level >= markedLevel && level <= Level
}

// streamSettingsIn returns the settings of streams that the terms of an entry state.
func streamSettingsIn(entry []byte) (none cache.StreamSettings) {
	const name = "\r\n$5\r\nlevel\r\n" // behind "*" and the one digit of the number of words
	commands := entry[entryHeader:]
	if bytes.HasPrefix(commands, usualTerms) || len(commands) < 2 || !bytes.HasPrefix(commands[2:], []byte(name)) {
		return none
	}
	var room [8][]byte
	args, _, ok := resp.CutCommand(room[:0], commands)
	if !ok || len(args) < 2 {
		return none
	}
	t, _ := parseTerms(args) // the decoder reports damage
	return t.streams
}

// streamSettingsOf returns the settings of streams in a configuration.
func streamSettingsOf(cfg *config.Config) cache.StreamSettings {
	return cache.StreamSettingsOf(cfg.StreamNodeEntries, cfg.StreamIDMPDuration, cfg.StreamIDMPMaxSize)
}

// impose marks a call of an entry with the terms.
func (t terms) impose(c *cache.Call) {
	c.Marks &^= cache.Legacy
	if c.Full = t.full; t.level < markedLevel {
		c.Marks, c.Full = c.Marks|cache.Legacy, false
	}
}
