package cache

import (
	"cmp"
	"slices"
)

// scanEnd is the position after the last hash.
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
		if slot := Slot(key); first <= slot && slot < end {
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
