package commandgen

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

// A command that always fails is not tested. A new one may need values for its arguments: see builder.value.
func TestEachCommandSucceeds(t *testing.T) {
	for _, r := range rows() {
		if r.Name == "pfselftest" || r.Name == "object|freq" { // the second needs another policy of eviction
			continue
		}
		g, fault := New(1), "no attempt"
		g.size, g.length, g.now, g.group = 10, 300, 1000, r.Group
		if r.Group == generic || !r.HasKeys() {
			g.group = "list"
		}
		space := cache.NewKeyspace(cache.Layout{Shards: 1, Owners: 1, Databases: Databases}).All()
		for attempt := 0; attempt < 200 && fault != ""; attempt++ {
			for _, c := range append(g.fill(g.keyOf(g.group)), g.command(r)) {
				call := c.Call(table(), space.Layout())
				call.Now = g.now
				space.Do(call)
				fault = decode(call.Reply).Err()
			}
		}
		assert.Empty(t, fault, r.Name)
	}
}

func TestASeedDeterminesItsSteps(t *testing.T) {
	a, b := New(7), New(7)
	for range 50 {
		assert.Equal(t, a.Next(1000), b.Next(1000))
	}
}

func TestEachTypeGetsWritesWithThousandsOfArguments(t *testing.T) {
	for seed, group := range groups() {
		g, longest := NewBulk(uint64(seed)), 0
		space := cache.NewKeyspace(cache.Layout{Shards: 1, Owners: 1, Databases: Databases}).All()
		g.group = group
		for attempt := 0; attempt < 200 && longest < 4000; attempt++ {
			for _, c := range g.bulk() {
				if table().Find(c.Args()) == nil { // a part of an import
					continue
				}
				call, before := c.Call(table(), space.Layout()), space.Changes()
				space.Do(call)
				if call.Cmd.Group == group && space.Changes() > before {
					longest = max(longest, len(c))
				}
			}
		}
		assert.GreaterOrEqual(t, longest, 4000, group)
	}
}
