package cache_test

import (
	"cmp"
	"hash/maphash"
	"maps"
	"math"
	"slices"

	"duva/cache"
	"duva/persist/rdb"
)

// snapshot collects the items of a cut.
type snapshot struct {
	cut    *cache.Cut
	owners int // that have more items
	parts  []*cache.Items
}

func beginSnapshot(s *cache.Space) *snapshot {
	return &snapshot{cut: s.Cut(), owners: s.Layout().Owners}
}

// step takes the next items, and reports whether they were the last ones.
func (s *snapshot) step() (done bool) {
	items := new(cache.Items)
	if s.cut.Step(s.owners-1, items) {
		s.owners--
	}
	s.parts = append(s.parts, items)
	return s.owners == 0
}

func (s *snapshot) finish() *snapshot {
	for !s.step() {
	}
	return s
}

// content describes each key of a keyspace, even if it has expired.
type content map[storedKey]storedValue

type storedKey struct {
	db   int
	name string
}

type storedValue struct {
	form     rdb.Type
	size     int // elements or bytes
	deadline cache.Millis
	digest   uint64
}

var digestSeed = maphash.MakeSeed()

func contentOf(s *cache.Space) content { return beginSnapshot(s).finish().content() }

func (s *snapshot) content() content {
	all := content{}
	for _, items := range s.parts {
		for c := items.Cursor(); c.Next(); {
			k := storedKey{c.DB, string(c.Key)}
			digest := all[k].digest // of the earlier parts of a container
			add := func(b []byte, n uint64) { digest = 31*digest + (maphash.Bytes(digestSeed, b) ^ n) }
			switch c.Type {
			case rdb.TypeString:
				add(c.Value, 0)
			case rdb.TypeModule:
				add(c.AppendPayload(nil, new(rdb.Encoder)), 0)
			}
			for e := &c.Element; c.NextElement(); {
				add(e.Text, math.Float64bits(e.Score))
				add(e.Value, uint64(e.Deadline))
			}
			all[k] = storedValue{c.Type, c.Size + len(c.Value), c.Deadline, digest}
		}
	}
	return all
}

// keys returns the keys in a fixed order.
func (c content) keys() []storedKey {
	return slices.SortedFunc(maps.Keys(c), func(a, b storedKey) int {
		return cmp.Or(cmp.Compare(a.db, b.db), cmp.Compare(a.name, b.name))
	})
}
