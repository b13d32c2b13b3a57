package node

import (
	"bytes"
	"strconv"

	"duva/cache"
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
//	LEVEL 4 [FULL] [NODES limit]
//
// A release that does not know this command stops at it, and so never gives an entry another effect.
type terms struct {
	level int
	full  bool // no memory was left: see cache.Call.Full

	nodes cache.StreamNodes // by the settings of the leader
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
	case t.nodes != 0:
		words := []string{"level", strconv.Itoa(Level)}
		if t.full {
			words = append(words, "full")
		}
		return resp.AppendCommandString(nil, append(words, "nodes", strconv.FormatInt(int64(t.nodes), 10))...)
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
	if len(args) == 2 && cache.Is(args[0], "nodes") {
		nodes, number := cache.ParseInt(args[1])
		t.nodes, args, ok = cache.StreamNodes(nodes), nil, ok && number
	}
	return t, ok && len(args) == 0 && level >= markedLevel && level <= Level
}

// streamNodesOf returns the limit for the nodes of streams that the terms of an entry state.
func streamNodesOf(entry []byte) cache.StreamNodes {
	commands := entry[entryHeader:]
	if bytes.HasPrefix(commands, usualTerms) || !bytes.Contains(commands[:min(len(commands), len(fullTerms)+16)], []byte("nodes")) {
		return 0
	}
	args, _, ok := resp.CutCommand(nil, commands)
	if !ok || len(args) < 2 || !cache.Is(args[0], "level") {
		return 0
	}
	t, _ := parseTerms(args) // the decoder reports damage
	return t.nodes
}

// streamNodes returns the setting stream-node-max-entries of this node.
func (n *Node) streamNodes() cache.StreamNodes {
	return cache.StreamNodesOf(n.Config().StreamNodeEntries)
}

// impose marks a call of an entry with the terms.
func (t terms) impose(c *cache.Call) {
	c.Marks &^= cache.Legacy
	if c.Full = t.full; t.level < markedLevel {
		c.Marks, c.Full = c.Marks|cache.Legacy, false
	}
}
