package cache

import (
	"bytes"
	"math"
	"math/bits"
	"slices"

	"duva/cache/internal/keyorder"
)

// Every replica reruns a logged script, so the pages, cursors and work of its scans must depend only on the content of
// the keys. Such a scan orders keys by position, and then by name. A key's position is a hash of its name, seeded with
// a secret that all replicas share (see SetIndexKey).
//
// A dict builds an index of this order on its first such scan, and keeps it until the dict is empty. The index would be
// unnecessary if the hash tables themselves used the shared secret. But sessions hash keys before a node knows its
// cluster. And a client that learned the secret could create collisions that permanently slow down lookups on all
// nodes.

const (
	loggedScanLevel = 5
	// firstLoggedCursor is the cursor for position 0. All cursors are below 10^14, so Lua prints them in full.
	firstLoggedCursor = FirstScriptCursor + ScriptCursors

	randomKeyChoices = 8  // RANDOMKEY picks among this many keys, to even out the gaps between positions
	orderedAtOnce    = 32 // number of keys that are looked up together
)

// scansAlike reports whether the call's scan must give the same result on all replicas.
func (c *Call) scansAlike() bool { return c.Marks&Scripted != 0 && c.Level >= loggedScanLevel }

// orderEntry returns a key's entry in a dict's order index.
func (st *store) orderEntry(key []byte) keyorder.Entry {
	return keyorder.NewEntry(uint32(hash(key, st.indexKey)), hash(key, st.layout.HashKey))
}

// needOrder builds the dict's order index if it doesn't exist yet.
func (d *dict) needOrder() {
	if d.order != nil {
		return
	}
	entries := make([]keyorder.Entry, 0, d.keys)
	for pn := range d.eachPage {
		p := d.st.pages.at(pn)
		d.st.fetch(p)
		for _, s := range p.each {
			entries = append(entries, d.st.orderEntry(d.st.key(s.ref)))
		}
	}
	d.order = keyorder.New(entries)
	d.st.dirBytes += d.order.Bytes()
}

// changeOrder adds a key to, or removes it from, the dict's order index, which must exist.
func (d *dict) changeOrder(change func(*keyorder.Index, keyorder.Entry), key []byte) {
	d.st.dirBytes -= d.order.Bytes()
	change(d.order, d.st.orderEntry(key))
	d.st.dirBytes += d.order.Bytes()
}

func (d *dict) dropOrder() {
	if d.order != nil {
		d.st.dirBytes -= d.order.Bytes()
		d.order = nil
	}
}

// orderedKey is an entry in a dict's order index.
type orderedKey struct {
	keyorder.Entry
	d *dict
}

// matching calls visit for each item that matches the tag and upper half of the key's hash. It doesn't read any
// records.
func (k orderedKey) matching(visit func(item)) {
	hash := k.Hash()
	pn := k.d.pageOf(hash)
	p := k.d.st.pages.at(pn)
	for g, n := home(hash), 0; n < groups; g, n = (g+1)&(groups-1), n+1 {
		for m := matches(p.control[g], tagOf(hash)); m != 0; m &= m - 1 {
			i := g<<3 + uint32(bits.TrailingZeros64(m))>>3
			if p.places[i].hash == uint32(hash>>32) && p.used(i) {
				visit(k.d.item(pn, i))
			}
		}
		if hasUnused(p.control[g]) {
			return
		}
	}
}

// mergedOrder iterates over the order indexes of several dicts as one sequence. The order is then independent of how
// keys are divided among shards, which may change when a standalone server restarts and replays its log.
type mergedOrder []dictCursor

type dictCursor struct {
	keyorder.Cursor
	d *dict
}

// take appends the next n keys, plus any that share the last one's position.
func (m mergedOrder) take(keys []orderedKey, n int) []orderedKey {
	for {
		lowest := uint64(math.MaxUint64)
		for i := range m {
			lowest = min(lowest, m[i].Position()<<16|uint64(i))
		}
		position := lowest >> 16
		if position >= keyorder.End || len(keys) >= n && position != uint64(keys[len(keys)-1].Position) {
			return keys
		}
		c := &m[uint16(lowest)]
		keys = append(keys, orderedKey{c.Take(), c.d})
	}
}

// orderedItem is the item that an orderedKey refers to.
type orderedItem struct {
	keyorder.Entry
	it item
}

// lookUp appends the unexpired items for keys, sorted by position and then by name. It works in passes so that the CPU
// cache misses for all keys overlap.
func lookUp(items []orderedItem, keys []orderedKey, now Millis) []orderedItem {
	for _, k := range keys {
		p, g := k.d.st.pages.at(k.d.pageOf(k.Hash())), home(k.Hash())
		k.d.st.fetched = byte(p.control[g]) | byte(p.places[g<<3].hash) | byte(p.places[g<<3+7].hash)
	}
	for _, k := range slices.Compact(keys) {
		k.matching(func(it item) { items = append(items, orderedItem{k.Entry, it}) })
	}
	for _, o := range items {
		o.it.d.st.fetched = o.it.d.st.slabs.At(o.it.s.ref)[0]
	}
	items = slices.DeleteFunc(items, func(o orderedItem) bool {
		return o.it.d.st.orderEntry(o.it.key()) != o.Entry || o.it.due(now)
	})
	slices.SortFunc(items, func(a, b orderedItem) int {
		if a.Position != b.Position {
			return int(a.Position) - int(b.Position)
		}
		return bytes.Compare(a.it.key(), b.it.key())
	})
	return items
}

// scanOrdered visits count live items in the call's database, starting at position from, plus any that share the last
// one's position. It returns the position of the next live item, or keyorder.End.
func (s *Space) scanOrdered(c *Call, from uint32, count int64, visit func(item)) (next uint64) {
	order := make(mergedOrder, 0, 16)
	for sh := range s.eachHome {
		if d := sh.dict(c.DB); d != nil && d.keys > 0 {
			d.needOrder()
			order = append(order, dictCursor{d.order.From(from), d})
		}
	}
	keys, items := make([]orderedKey, 0, orderedAtOnce), make([]orderedItem, 0, orderedAtOnce)
	for last := from; ; {
		keys = order.take(keys[:0], 1+int(min(max(count, 0), orderedAtOnce-1)))
		if len(keys) == 0 {
			return keyorder.End
		}
		for _, o := range lookUp(items, keys, c.Now) {
			if count <= 0 && o.Position != last {
				return uint64(o.Position)
			}
			visit(o.it)
			count, last = count-1, o.Position
		}
	}
}

// runLoggedScan runs a SCAN with the options in w. A cursor from an earlier feature level restarts the scan. A cursor
// from a regular SCAN returns all keys in one step, because otherwise a client that alternates between the two kinds
// would never finish.
func (s *Space) runLoggedScan(c *Call, w *Walk) {
	cursor, _ := parseCursor(c.Args[1])
	from, count := cursor-firstLoggedCursor, w.left
	if from >= keyorder.End {
		from = 0
	}
	if cursor != 0 && cursor-FirstScriptCursor >= scriptCursors {
		count = math.MaxInt64
	}
	page := elementScan{globs: w.globs, from: w.from}
	next := s.scanOrdered(c, uint32(from), count, func(it item) {
		if page.matches(it.key()) && (w.only == anyKind || w.only == it.typeNumber()) {
			c.Reply.Bulk(it.key())
			page.found++
		}
	})
	s.examined(c, page.work*matchWork)
	if next == keyorder.End {
		page.finish(c, 0)
		return
	}
	page.finish(c, firstLoggedCursor+next)
}

// runLoggedRandomKey picks one of the few keys that follow a random position.
func (s *Space) runLoggedRandomKey(c *Call) {
	r := draws(c.chance())
	choices := make([]item, 0, randomKeyChoices)
	for _, from := range [...]uint32{uint32(r.next()), 0} {
		if missing := randomKeyChoices - len(choices); missing > 0 {
			s.scanOrdered(c, from, int64(missing), func(it item) { choices = append(choices, it) })
		}
	}
	if len(choices) == 0 {
		c.Reply.Null()
		return
	}
	c.Reply.Bulk(choices[r.below(uint64(len(choices)))].key())
}
