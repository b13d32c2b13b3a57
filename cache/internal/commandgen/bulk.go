package commandgen

import (
	"slices"

	"duva/cache"
)

// Many commands take another path for a long list of arguments, and a value changes its encoding at certain sizes.
// This file makes steps that cross these thresholds within one command.

// bulkCounts are the lengths of the lists. The thresholds are powers of two, and 100 for the nodes of a stream.
var bulkCounts = []int{2, 17, 33, 65, 101, 127, 128, 129, 255, 257, 511, 512, 513, 1025, 1500, 4100}

// NewBulk is New for a generator in which many steps have commands with up to thousands of arguments.
func NewBulk(seed uint64) *Generator {
	g := New(seed)
	g.sendsBulk = true
	g.groups = g.groups[:1]
	g.length = min(g.length, 20_000) // a list may name a large string thousands of times
	return g
}

// series gives the numbers of the elements in a long list. If the list is longer than the span, elements repeat.
type series struct {
	first, span int
	stride      int // 1 or -1; 0: the order is random
	count       int // the length of the list
	number      int // of the present element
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

// bulk returns a few commands with long lists for one key. They draw from the same elements, so a later one finds
// none, some or all of its elements present.
func (g *Generator) bulk() (commands []Command) {
	g.pinned = g.keyOf(g.group)
	switch g.rand.IntN(4) {
	case 0:
		commands = g.renew(g.pinned)
	case 1:
		commands = []Command{{"del", g.pinned}}
	}
	g.series = &series{first: pick(g, 0, 0, 500), span: pick(g, bulkCounts...)}
	r := g.rowWithList()
	for range 2 + g.rand.IntN(2) {
		g.series.stride = pick(g, 0, 1, -1)
		g.series.count = pick(g, g.series.span, g.series.span+1, pick(g, bulkCounts...))
		commands = append(commands, g.command(r))
		if g.oneIn(2) {
			r = g.rowWithList()
		}
	}
	g.series = nil
	return commands
}

// rowWithList chooses a command of the present group that takes a list. It prefers those that add to one key.
func (g *Generator) rowWithList() *row {
	for {
		r := pick(g, rows()...)
		suits := r.Group == g.group || r.Group == generic && r.Has(cache.Deletes)
		// Each path of JSON.GET may return the whole document, so its reply would have gigabytes.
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

// keyInList returns a key for a command with thousands of them. Only a few have large values.
func (g *Generator) keyInList() string {
	const distinct = 300
	if g.oneIn(1 + g.series.count/3) {
		return g.keyOf(g.group)
	}
	return g.prefix + "many:" + itoa(g.series.number%distinct)
}
