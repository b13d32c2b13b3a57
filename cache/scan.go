package cache

import (
	"cmp"
	"math"
	"slices"
)

// scanEnd is the position after the last hash. A later position also ends a scan.
const scanEnd = 1 << 32

// scan selects the items for scanShard.
type scan struct {
	shard, db int
	from      uint64 // the position to start at: the upper half of a hash
	limit     int    // number of items to visit, approximately
	now       Millis // items that have expired by then are skipped
	coarse    uint8  // positions that differ only in so many low bits count as the same one
}

// scanShard visits the items of a database in a shard that have not expired, in the order of the upper halves of their
// hashes. It returns the position where the next scan continues.
//
// It visits about limit items: all items with the same position are visited together. It also stops after much work on
// expired items or nearly empty pages. So it may visit few items, or none, before it is done. Positions stay valid
// whatever changes between two calls: a key that exists all the time is visited exactly once. Within a page that is
// visited completely, the order is not that of the hashes.
//
// key is valid during the visit. visit must not change anything.
func (s *Space) scanShard(r scan, visit func(key []byte, it item)) (next uint64, done bool) {
	sh := s.covering(r.shard)
	if sh.number == r.shard {
		return sh.scan(r, visit)
	}
	first, end := s.layout.FirstSlot(r.shard), s.layout.EndSlot(r.shard)
	return sh.scan(r, func(key []byte, it item) {
		if slot := s.layout.Slot(key); first <= slot && slot < end {
			visit(key, it)
		}
	})
}

// scan is scanShard for all homes of a shard. It reads them side by side, because items move between them.
func (sh *shard) scan(r scan, visit func(key []byte, it item)) (next uint64, done bool) {
	if len(sh.homes) == 1 {
		return sh.dict(r.db).scan(r, visit)
	}
	items, limit := make([]item, 0, pagePlaces), max(r.limit, 1)
	for visited, work := 0, 0; r.from < scanEnd && visited < limit && work < workPerItem*limit+pagePlaces; {
		items, r.from = sh.nextItems(items[:0], r.db, r.from)
		work += pageWork*len(sh.homes) + len(items)
		for j, it := range items {
			if visited >= limit && it.s.hash>>r.coarse != items[j-1].s.hash>>r.coarse {
				return uint64(it.s.hash), false
			}
			if !it.due(r.now) {
				visit(it.key(), it)
				visited++
			}
		}
	}
	return r.from, r.from >= scanEnd
}

// nextItems returns the items of all homes in their order, from a position to the nearest end of a page.
func (sh *shard) nextItems(items []item, db int, from uint64) (_ []item, end uint64) {
	end = scanEnd
	for _, home := range sh.homes {
		d := home.dict(db)
		if d == nil || d.keys == 0 {
			continue
		}
		end = min(end, d.pageEnd(from))
		pn := d.pageOf(from << 32)
		for i, s := range d.st.pages.at(pn).each {
			if uint64(s.hash) >= from {
				items = append(items, d.item(pn, i))
			}
		}
	}
	items = slices.DeleteFunc(items, func(it item) bool { return uint64(it.s.hash) >= end })
	slices.SortFunc(items, func(a, b item) int { return cmp.Compare(a.s.hash, b.s.hash) })
	return items, end
}

// scan is scanShard for one dict, which may be nil.
func (d *dict) scan(r scan, visit func(key []byte, it item)) (next uint64, done bool) {
	if d == nil || len(d.dir) == 0 || r.from >= scanEnd {
		return scanEnd, true
	}
	limit := max(r.limit, 1)
	visited, work := 0, 0
	for {
		pn := d.pageOf(r.from << 32)
		h := d.st.head(pn)
		span := uint64(1) << (32 - h.depth)
		first := r.from &^ (span - 1)
		work += pageWork + int(h.count)
		if r.from == first && visited+int(h.count) <= limit {
			visited += d.visitPage(pn, r.now, visit)
		} else {
			r.limit = limit - visited
			n, at, all := d.visitFrom(pn, r, visit)
			if !all {
				return at, false
			}
			visited += n
		}
		r.from = first + span
		switch {
		case r.from == scanEnd:
			return scanEnd, true
		case visited >= limit || work >= workPerItem*limit+pagePlaces:
			return r.from, false
		}
	}
}

const (
	pageWork    = 8  // cost of a page without its items, counted in items
	workPerItem = 10 // as redis dict.c: maxiterations = count*10
)

// visitPage visits all items of a page that have not expired.
func (d *dict) visitPage(pn uint32, now Millis, visit func(key []byte, it item)) (n int) {
	for i := range d.st.pages.at(pn).each {
		if it := d.item(pn, i); !it.due(now) {
			visit(it.key(), it)
			n++
		}
	}
	return n
}

// visitFrom visits the items of a page that r selects, in the order of their hashes. If it stops because of the limit,
// all is false and at is the position of the next item.
func (d *dict) visitFrom(pn uint32, r scan, visit func(key []byte, it item)) (n int, at uint64, all bool) {
	var buf [pagePlaces]uint64
	order := buf[:0]
	for i, s := range d.st.pages.at(pn).each {
		if hash := uint64(s.hash); hash >= r.from {
			order = append(order, hash<<8|uint64(i))
		}
	}
	slices.Sort(order)
	for j, o := range order {
		if n >= r.limit && o>>8>>r.coarse != order[j-1]>>8>>r.coarse {
			return n, o >> 8, false
		}
		it := d.item(pn, uint32(o&0xff))
		if !it.due(r.now) {
			visit(it.key(), it)
			n++
		}
	}
	return n, 0, true
}

// A cursor of SCAN names a shard and a position in it. With S first shards, it is
//
//	                 in a first shard                    in a later one
//	of one node      position*S + shard                  S<<32 + position*ShardNumbers + shard
//	of the cluster   (order<<32 | position)*S + shard    S<<45 + (order<<26 | position>>6)*ShardNumbers + shard
//
// Some clients keep cursors in doubles. Those of one node are below 2^46. Those of the cluster are below 2^53 with up
// to 256 first shards, or 208 after a split. Cursor 0 is the start; in a reply it means that the walk is complete.
//
// If the shard has split since, the walk continues at the position in its first descendant, and visits the others
// from their start. If the shard is not born yet, its ancestor begins again. So keys may repeat, but none is missed.

const (
	// Each process has its own order of keys, so a position means nothing to the next leader of a shard. A cursor of
	// the cluster therefore has a mark of the order, and a process with another mark begins the shard again.
	orderBits = 13

	// coarseBits is the number of low bits that the position lacks in a cursor of the cluster for a later shard.
	coarseBits = 32 - maxDepth
)

// cursorForm is a row of the table above.
type cursorForm struct{ markBits, coarseBits uint8 }

var (
	nodeCursor    = cursorForm{}
	clusterCursor = cursorForm{orderBits, coarseBits}
)

// later returns the lowest cursor in a later shard.
func (f cursorForm) later(l *Layout) uint64 { return uint64(l.Shards) << (32 + f.markBits) }

// mark returns the bits above a position of this process.
func (f cursorForm) mark(l *Layout) uint64 { return hash(nil, l.HashKey) >> (64 - f.markBits) << 32 }

func (f cursorForm) encode(l *Layout, shard int, position uint64) uint64 {
	if position != 0 {
		position |= f.mark(l)
	}
	if shard < l.Shards {
		return position*uint64(l.Shards) + uint64(shard)
	}
	return f.later(l) + position>>f.coarseBits*ShardNumbers + uint64(shard)
}

// decode returns the position 0 if the cursor is from another process. ok is false if the number is no cursor.
func (f cursorForm) decode(l *Layout, cursor uint64) (shard int, position uint64, ok bool) {
	shard, position = int(cursor%uint64(l.Shards)), cursor/uint64(l.Shards)
	if cursor >= f.later(l) {
		cursor -= f.later(l)
		later := int(cursor % ShardNumbers)
		position = cursor / ShardNumbers << f.coarseBits
		if later < l.Shards || !l.Names(later) || position>>(32+f.markBits) != 0 {
			return shard, 0, false
		}
		shard = later
	}
	if position&^math.MaxUint32 != f.mark(l) {
		return shard, 0, true
	}
	return shard, position & math.MaxUint32, true
}

// ShardOfCursor returns the present shard in which a SCAN of the whole cluster continues. It is that of slot 0 if the
// argument is no number.
func (l *Layout) ShardOfCursor(arg []byte) int {
	cursor, _ := parseCursor(arg)
	shard, _, _ := clusterCursor.decode(l, cursor)
	return l.Shard(l.FirstSlot(shard))
}

// CursorOf returns the cursor with which a SCAN of the whole cluster begins a shard.
func (l *Layout) CursorOf(shard int) uint64 { return clusterCursor.encode(l, shard, 0) }

// within reports whether a shard is another one, or descends from it.
func (l *Layout) within(shard, other int) bool {
	return l.FirstSlot(other) <= l.FirstSlot(shard) && l.EndSlot(shard) <= l.EndSlot(other)
}
