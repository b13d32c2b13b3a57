package commandgen

import (
	"slices"

	"duva/cache"
)

// Many commands take a different code path for a long argument list, and values change their encoding at certain sizes.
// This file generates steps that cross those thresholds within a single command.

// bulkCounts lists the argument list lengths to try. Most of them are at or next to a threshold. The thresholds are
// powers of two, apart from the limit of 100 entries in a stream node.
var bulkCounts = []int{2, 17, 33, 65, 101, 127, 128, 129, 255, 257, 511, 512, 513, 1025, 1500, 4100}

// NewBulk is like New, but many of the generator's steps contain commands with up to thousands of arguments.
func NewBulk(seed uint64) *Generator {
	g := New(seed)
	g.sendsBulk = true
	g.groups = g.groups[:1]
	// Keep strings short, because an argument list may refer to the same one thousands of times.
	g.length = min(g.length, 20_000)
	return g
}

// series generates the element numbers for a long list. If the list is longer than span, elements repeat.
type series struct {
	first, span int
	stride      int // 1 or -1, or 0 for random order
	count       int // the length of the list
	number      int // the current element
}

// moveTo chooses the element for a position in the list.
func (s *series) moveTo(g *Generator, position int) {
	switch s.stride {
	case 0:
		s.number = s.first + g.rand.IntN(s.span)
	case 1:
		s.number = s.first + position%s.span
	default:
		s.number = s.first + s.span - 1 - position%s.span
	}
}

// bulk returns a few commands with long argument lists, mostly for the same key. They draw from the same elements, so a
// later command may find none, some or all of its elements already present.
func (g *Generator) bulk() (commands []Command) {
	g.pinned = g.keyOf(g.group)
	switch g.rand.IntN(4) {
	case 0:
		commands = g.renew(g.pinned)
	case 1:
		commands = []Command{{"del", g.pinned}}
	}
	g.series = &series{first: g.pick(0, 0, 500), span: g.pick(bulkCounts...)}
	r := g.rowWithList()
	for range 2 + g.rand.IntN(2) {
		g.series.stride = g.pick(0, 1, -1)
		g.series.count = g.pick(g.series.span, g.series.span+1, g.pick(bulkCounts...))
		commands = append(commands, g.command(r))
		if g.oneIn(2) {
			r = g.rowWithList()
		}
	}
	g.series = nil
	return commands
}

// rowWithList picks a command that takes a list, and is in the current group or deletes keys. It prefers commands that
// add to a single key.
func (g *Generator) rowWithList() *row {
	for {
		r := g.pick(rows()...)
		suits := r.Group == g.group || r.Group == generic && r.Has(cache.Deletes)
		// Each JSON.GET path may return the whole document, so the reply could be gigabytes.
		if !suits || !slices.ContainsFunc(r.arguments, isList) || r.Name == "json.get" {
			continue
		}
		adds := r.HasOneKey() && r.Flags&cache.DenyOOM != 0
		if adds || g.oneIn(6) {
			return r
		}
	}
}

func isList(a cache.Argument) bool { return a.Multiple || slices.ContainsFunc(a.Args, isList) }

// keyInList returns a key for a command that takes thousands of keys. Only a few of the keys have large values.
func (g *Generator) keyInList() string {
	const distinct = 300
	if g.oneIn(1 + g.series.count/3) {
		return g.keyOf(g.group)
	}
	return g.prefix + "many:" + itoa(g.series.number%distinct)
}
