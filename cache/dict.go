package cache

import (
	"fmt"
	"math/bits"

	"duva/cache/internal/keyorder"
	"duva/cache/timeseries/labelindex"
)

// dict is the hash table of one database in one shard. It uses extendible hashing.
//
// The directory has 2^depth page numbers, indexed by the top bits of the hash. The items of a page of depth d share
// the first d bits of their hashes, and the page has 2^(depth-d) adjacent entries in the directory. A full page is
// split in two by the next bit of the hashes. These are stored in the places, so a split reads no record. A page
// that is nearly empty is merged with its sibling. Both take microseconds and change no other page. If the page to
// split has the depth of the directory, the directory is doubled first. It has 4 bytes for each entry, and doubling
// it takes 0.1 ms at 10 million items.
//
// The pages are in the order of the hashes. Neither splits nor merges change this order, so SCAN relies on it.
type dict struct {
	st     *store
	shard  *shard // nil: the dict was cleared, see store.detach
	home   *shard // has it among its dicts: shard, or a child of it that is not born
	db     int
	number uint32 // index in st.dicts

	dir     []uint32 // empty without keys, else at least two entries, so that shift is below 64
	shift   uint8    // 64 - depth of the directory
	deepest int      // number of pages with the depth of the directory
	pages   int

	keys      int
	expires   int // keys with a deadline
	deadlines deadlineSum
	recentValues

	order *keyorder.Index // for scans of scripts from a log; nil: there has been none

	labels *labelindex.Index // of the time series; nil: none has labels or rules
}

// maxDepth limits the directory to 2^26 entries of 4 bytes. Only if 124 keys agree in 26 bits of a keyed hash would
// a page have to be split further. That does not happen by chance: even a full store has only 32 items with the same 26
// bits on average. An attacker needs billions of attempts to find such keys. The next key is then refused: see
// Space.admits.
const (
	maxDepth = 26
	minShift = 63
)

// pageOf returns the page for a hash. The dict must not be empty.
func (d *dict) pageOf(hash uint64) uint32 { return d.dir[hash>>(d.shift&63)] }

// pageEnd returns the position after the page that has a position. The dict must not be empty.
func (d *dict) pageEnd(position uint64) uint64 {
	return position | (1<<(32-d.st.head(d.pageOf(position<<32)).depth) - 1) + 1
}

// find returns the page and the place of a key.
func (d *dict) find(hash uint64, key []byte) (pn, i uint32, ok bool) {
	if len(d.dir) == 0 {
		return 0, 0, false
	}
	pn = d.pageOf(hash)
	p := d.st.pages.at(pn)
	tag, upper := tagOf(hash), uint32(hash>>32)
	for g, n := home(hash), 0; n < groups; g, n = (g+1)&(groups-1), n+1 {
		w := p.control[g]
		for m := matches(w, tag); m != 0; m &= m - 1 {
			i = g<<3 + uint32(bits.TrailingZeros64(m))>>3
			if s := &p.places[i&(pagePlaces-1)]; s.hash == upper && string(d.st.key(s.ref)) == string(key) {
				return pn, i, true
			}
		}
		if hasUnused(w) {
			break
		}
	}
	return pn, 0, false
}

// findRef returns the place that refers to a record.
func (d *dict) findRef(hash uint64, r ref) *place {
	if len(d.dir) == 0 {
		return nil
	}
	p := d.st.pages.at(d.pageOf(hash))
	for g, n := home(hash), 0; n < groups; g, n = (g+1)&(groups-1), n+1 {
		w := p.control[g]
		for m := matches(w, tagOf(hash)); m != 0; m &= m - 1 {
			i := g<<3 + uint32(bits.TrailingZeros64(m))>>3
			if s := &p.places[i&(pagePlaces-1)]; s.ref == r && p.used(i) {
				return s
			}
		}
		if hasUnused(w) {
			break
		}
	}
	return nil
}

// touchItem must be called before every change of an item: of its place, its deadline, or its record in place. It
// passes the item to the cuts that still need it.
func (d *dict) touchItem(pn, i uint32) {
	for _, c := range d.st.cuts {
		c.copyItem(d, pn, i)
	}
}

// touch must be called before the items of a page move. The first call in an epoch passes the page to the cuts.
func (d *dict) touch(pn uint32) {
	h := d.st.head(pn)
	if h.epoch == d.st.epoch {
		return
	}
	for _, c := range d.st.cuts {
		c.copy(d, pn)
	}
	h.epoch = d.st.epoch
}

// insert reserves a place for a new key, which no cut in progress takes. The caller sets ref and meta.
func (d *dict) insert(hash uint64) (pn, i uint32) {
	if len(d.dir) == 0 {
		pn = d.st.newPage(d, 0)
		d.setDir(append(d.dir[:0], pn, pn))
		d.deepest = 0
	} else {
		pn = d.pageOf(hash)
	}
	for d.st.head(pn).count >= splitAt {
		d.touch(pn)
		d.split(pn, hash)
		pn = d.pageOf(hash)
	}
	if d.st.head(pn).stale >= stale {
		d.touch(pn)
		d.reorder(pn)
	}
	h, p := d.st.head(pn), d.st.pages.at(pn)
	i, wasStale := p.vacant(home(hash))
	for _, c := range d.st.cuts {
		c.settle(d, pn, i, uint32(hash>>32))
	}
	if wasStale {
		h.stale--
	}
	p.setControl(i, tagOf(hash))
	p.places[i&(pagePlaces-1)] = place{hash: uint32(hash >> 32)}
	h.count++
	d.keys++
	return pn, i
}

// admits reports whether a key exists in a database or can be created there, together with the other keys of its
// call, n in all. It returns false if the page is full and cannot be split any more.
func (s *Space) admits(db int, k *Key, n int) bool {
	st := s.store(k)
	if !st.deep {
		return true
	}
	d := s.first(k).home(db, k).dict(db)
	if d == nil || len(d.dir) == 0 {
		return true
	}
	if h := st.head(d.pageOf(k.Hash)); h.depth < st.maxDepth || int(h.count)+n <= splitAt {
		return true
	}
	_, _, exists := d.find(k.Hash, k.Bytes)
	return exists
}

// remove deletes an item. It may merge the page with its sibling, so other places in both pages are invalid
// afterwards.
func (d *dict) remove(pn, i uint32) {
	s := d.vacate(pn, i)
	switch {
	case d.keys == 0:
		d.drop()
	case d.st.head(pn).count <= mergeAt:
		d.merge(pn, uint64(s.hash)<<32, mergedTo)
	}
	d.st.freeRecord(s.ref, s.meta)
}

// vacate takes an item out of its page, and returns its place. The record stays.
func (d *dict) vacate(pn, i uint32) place {
	d.touchItem(pn, i)
	d.clearDeadline(pn, i)
	h, p := d.st.head(pn), d.st.pages.at(pn)
	s := p.places[i&(pagePlaces-1)]
	if d.order != nil {
		d.changeOrder((*keyorder.Index).Remove, d.st.key(s.ref))
	}
	if Kind(s.meta&metaKind) >= KindStream {
		d.item(pn, i).count(-1)
		d.item(pn, i).unlabel()
	}
	if hasUnused(p.control[i>>3&(groups-1)]) {
		p.setControl(i, 0) // no search has continued past this group
	} else {
		p.setControl(i, wasUsed)
		h.stale++
	}
	h.count--
	d.keys--
	return s
}

// drop frees the last pages of an empty dict.
func (d *dict) drop() {
	d.dropOrder()
	for pn := range d.eachPage {
		d.touch(pn)
		d.st.freePage(d, pn)
	}
	if cap(d.dir) > 64 {
		d.setDir(nil)
	} else {
		d.setDir(d.dir[:0]) // so that a key that comes and goes allocates nothing
	}
	d.deepest = 0
}

// forget makes the dict empty after its pages and records have been freed.
func (d *dict) forget() {
	*d = dict{st: d.st, shard: d.shard, home: d.home, db: d.db, number: d.number, shift: minShift}
}

// depth returns the number of hash bits that select an entry of the directory.
func (d *dict) depth() uint8 { return 64 - d.shift }

// setDir replaces the directory. Its length is 0 or a power of two.
func (d *dict) setDir(dir []uint32) {
	d.st.dirBytes += 4 * (cap(dir) - cap(d.dir))
	d.dir = dir
	d.shift = uint8(64 - bits.TrailingZeros(uint(max(2, len(dir)))))
}

// entries returns the range of directory entries of the page with this hash and depth.
func (d *dict) entries(hash uint64, depth uint8) (from, to int) {
	span := 1 << (d.depth() - depth)
	from = int(hash>>(d.shift&63)) &^ (span - 1)
	return from, from + span
}

// split divides a full page by the next bit of the hashes. The caller must have called touch.
func (d *dict) split(pn uint32, hash uint64) {
	h := d.st.head(pn)
	if h.depth == d.depth() {
		d.double()
	}
	h.depth++
	from, to := d.entries(hash, h.depth-1)
	sibling := d.st.newPage(d, h.depth)
	h = d.st.head(pn)
	for e := (from + to) / 2; e < to; e++ {
		d.dir[e] = sibling
	}
	if h.depth == d.depth() {
		d.deepest += 2
	}
	d.st.splits++
	all := d.st.scratch()
	all.load(d.st, pn)
	all.store(d.st, pn, sibling, 32-h.depth)
}

// double doubles the directory.
func (d *dict) double() {
	if d.depth() == d.st.maxDepth {
		panic(fmt.Sprintf("cache: %d keys agree in %d bits of their hashes, and one more was admitted", splitAt, d.depth()))
	}
	dir := make([]uint32, 2*len(d.dir))
	for e, pn := range d.dir {
		dir[2*e], dir[2*e+1] = pn, pn
	}
	d.setDir(dir)
	d.deepest = 0
	d.st.deep = d.st.deep || d.depth() == d.st.maxDepth
}

// merge unites a page with its sibling if both have the same depth and few items, and repeats this with the result.
// The merged page is the lowest free one. So the pages of a shrinking keyspace
// move together, and the memory of the others can be returned.
func (d *dict) merge(pn uint32, hash uint64, most int) {
	for count := uint8(0); count <= mergeAt; {
		h := d.st.head(pn)
		if h.depth == 0 {
			break
		}
		from, to := d.entries(hash, h.depth-1)
		sibling := d.dir[from]
		if sibling == pn {
			sibling = d.dir[to-1]
		}
		sh := d.st.head(sibling)
		if sh.depth != h.depth || int(h.count)+int(sh.count) > most {
			break
		}
		d.touch(pn)
		d.touch(sibling)
		if h.depth == d.depth() {
			d.deepest -= 2
		}
		all := d.st.scratch()
		all.load(d.st, sibling)
		all.load(d.st, pn)
		depth := h.depth - 1
		d.st.freePage(d, sibling)
		d.st.freePage(d, pn)
		pn = d.st.newPage(d, depth)
		for e := from; e < to; e++ {
			d.dir[e] = pn
		}
		all.store(d.st, pn, pn, 0)
		d.st.merges++
		count = uint8(all.n)
	}
	d.shrink()
}

// shrink halves a directory that is much larger than its pages need.
func (d *dict) shrink() {
	if d.deepest != 0 || len(d.dir) <= 2 || len(d.dir) < 4*d.pages {
		return
	}
	dir := make([]uint32, len(d.dir)/2)
	for e := range dir {
		dir[e] = d.dir[2*e]
	}
	d.setDir(dir)
	for pn := range d.eachPage {
		if d.st.head(pn).depth == d.depth() {
			d.deepest++
		}
	}
}

// reorder moves the items of a page back near their home groups, so that no control byte is stale. The caller
// must have called touch.
func (d *dict) reorder(pn uint32) {
	all := d.st.scratch()
	all.load(d.st, pn)
	all.store(d.st, pn, pn, 0)
	d.st.reordered++
}

// moving holds the items of one or two pages while they move.
type moving struct {
	n         int
	places    [pagePlaces]place
	tags      [pagePlaces]uint8
	deadlines [pagePlaces]Millis
	firm      [pagePlaces]bool
}

// scratch returns an empty moving. It belongs to the store, because its 2.7 KB would make the stack of every
// connection grow that splits a page.
func (st *store) scratch() *moving {
	st.moving.n = 0
	return &st.moving
}

// load adds the items of a page.
func (m *moving) load(st *store, pn uint32) {
	if pn < st.unaged {
		st.agePage(pn) // its items may move to a page that age has passed
	}
	p, h := st.pages.at(pn), st.head(pn)
	due := &noDeadlines
	if h.deadlines != 0 {
		due = st.deadlines.at(h.deadlines - 1)
	}
	for i, s := range p.each {
		n := m.n & (pagePlaces - 1)
		m.places[n], m.tags[n], m.deadlines[n] = *s, uint8(p.tag(i)), due[i]
		m.firm[n] = st.isFirm(pn, i)
		m.n++
	}
}

var noDeadlines deadlines

// store distributes the items over the pages a and b by a bit of their hashes. It replaces the old contents of the
// pages. a and b may be the same page.
func (m *moving) store(st *store, a, b uint32, bit uint8) {
	st.empty(a)
	if a != b {
		st.empty(b)
	}
	for n := range m.n {
		s, pn := &m.places[n&(pagePlaces-1)], a
		if s.hash>>bit&1 != 0 {
			pn = b
		}
		p, h := st.pages.at(pn), st.head(pn)
		i, _ := p.vacant(s.hash & (groups - 1))
		p.setControl(i, uint64(m.tags[n&(pagePlaces-1)]))
		p.places[i&(pagePlaces-1)] = *s
		h.count++
		if s.meta&metaDeadline != 0 {
			st.putDeadline(pn, i, m.deadlines[n&(pagePlaces-1)], m.firm[n&(pagePlaces-1)])
		}
		if Kind(s.meta&metaKind) == kindExpiringHash {
			st.owner(pn).item(pn, i).coverFields()
		}
	}
	st.settle(a)
	if a != b {
		st.settle(b)
	}
}

// empty removes the items of a page but keeps its array of deadlines for the moment.
func (st *store) empty(pn uint32) {
	st.pages.at(pn).control = [groups]uint64{}
	h := st.head(pn)
	h.count, h.stale, h.due = 0, 0, 0
	*st.minimum(pn) = never
	st.clearFieldMinimum(pn)
}

// settle completes a page after items have moved to it. It frees an array of deadlines that is not needed any more.
// If a running sweep has already passed this page, settle makes it return there.
func (st *store) settle(pn uint32) {
	if st.head(pn).due == 0 {
		st.dropDeadlines(pn)
	}
	if *st.minimum(pn) <= st.sweepNow || !lives(st.fieldMinimum(pn), st.sweepNow) {
		st.sweep = min(st.sweep, pn)
	}
}

// eachPage visits the pages in the order of their hashes.
func (d *dict) eachPage(yield func(pn uint32) bool) {
	for e := 0; e < len(d.dir); {
		pn := d.dir[e]
		e += 1 << (d.depth() - d.st.head(pn).depth)
		if !yield(pn) {
			return
		}
	}
}

// each visits the places of a page that are in use.
func (p *page) each(yield func(i uint32, s *place) bool) {
	for g := range uint32(groups) {
		for used := p.mask(g); used != 0; used &= used - 1 {
			i := (g<<3 + uint32(bits.TrailingZeros64(used))>>3) & (pagePlaces - 1)
			if !yield(i, &p.places[i]) {
				return
			}
		}
	}
}
