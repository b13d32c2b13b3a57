package node

import (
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
//	LEVEL 4 [FULL]
//
// A release that does not know this command stops at it, and so never gives an entry another effect.
type terms struct {
	level int
	full  bool // no memory was left: see cache.Call.Full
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
	case t.full:
		return fullTerms
	}
	return usualTerms
}

// parseTerms decodes the command that states the terms. ok is false if this release does not know the level.
func parseTerms(args [][]byte) (t terms, ok bool) {
	level, ok := cache.ParseInt(args[1])
	return terms{level: int(level), full: len(args) > 2}, ok && level >= markedLevel && level <= Level
}

// impose marks a call of an entry with the terms.
func (t terms) impose(c *cache.Call) {
	c.Marks &^= cache.Legacy
	if c.Full = t.full; t.level < markedLevel {
		c.Marks, c.Full = c.Marks|cache.Legacy, false
	}
}
