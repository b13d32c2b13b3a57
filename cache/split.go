package cache

import (
	"fmt"
	"slices"

	"duva/cache/internal/keyorder"
	"duva/cache/search"
)

// A shard prepares for a split by dividing its hash tables (dicts) among its future children. Until the split, the
// children are only homes that hold keys, and their dicts and indexes still count as the parent's.
//
// The first child's keys stay where they are. A walk in hash order moves the table entries (places) of all other keys,
// while the records stay in their slabs. A key's slot tells whether it moves, and its hash tells whether the walk has
// moved it yet, so a lookup reads only one table.

// division is a shard's state from the first call to Divide onward.
type division struct {
	children []*shard
	bounds   [singleChildren - 1]int32 // the last slots of the first two children
	passed   []uint64                  // the walk's position in each database; databases past the end count as finished
	split    bool
}

// The cost of the walk, in the same unit as search.SliceWork.
const (
	classifyWork = 200  // finding a key's child, plus one per byte of the key
	movedWork    = 500  // moving a place
	orderWork    = 1000 // moving a dict.order entry
)

// dividedTo is the maximum number of items in a page that results from merging during the walk. The usual limit,
// mergedTo, would leave most pages half empty.
const dividedTo = splitAt - 4

// child returns the index of the child that owns slot. It is branchless, because a branch would be mispredicted for
// every other key.
func (v *division) child(slot int) int {
	return int(uint32(v.bounds[0]-int32(slot))>>31 + uint32(v.bounds[1]-int32(slot))>>31)
}

// home returns the shard whose dicts and indexes hold a key. sh must be the shard that had the key before any split.
func (sh *shard) home(db int, k *Key) *shard {
	if sh.division == nil {
		return sh
	}
	return sh.descend(db, k)
}

func (sh *shard) descend(db int, k *Key) *shard {
	if named := sh.st.born(int(k.Shard)); named != nil {
		sh = named
	}
	for v := sh.division; v != nil; v = sh.division {
		i := v.child(k.slot(sh.st.layout))
		if v.split {
			sh = v.children[i]
			continue
		}
		if db < len(v.passed) {
			i &= int(int64(k.Hash>>32-v.passed[db]) >> 63) // 0 unless the walk has passed the key
		}
		return sh.homes[i]
	}
	return sh
}

// Divide does about 0.2 ms of the work that prepares a shard for Split, and reports whether all of it is done. The
// shard must be present: it exists and has not split. Once divided, it stays divided, whatever happens to its keys.
// Divide does not change the effect of any command.
func (s *Space) Divide(shard int) (done bool) { return s.born(shard).divide(search.SliceWork) }

// maxCopied is how much memory the copies made for a cut (a copy-on-write view) may use before the walk should pause.
const maxCopied = 4 << 20

// CutsLag reports whether Divide should wait for a present shard's cuts to catch up. Divide copies each item that it
// moves for any cut that still needs it, which could amount to half of the shard during a slow backup.
func (s *Space) CutsLag(shard int) bool {
	sh := s.born(shard)
	if sh.division != nil && sh.division.passed == nil {
		return false
	}
	return slices.ContainsFunc(sh.st.cuts, func(p *cutPart) bool {
		return p.copied > maxCopied && slices.ContainsFunc(p.dicts, func(d *dict) bool { return d.shard == sh })
	})
}

func (sh *shard) divide(work int) (done bool) {
	if sh.division == nil {
		sh.beginDivision()
	}
	if sh.st.indexes != nil {
		sh.st.indexes.catchUp()
	}
	passed := sh.division.passed
	for db := range passed {
		for d := sh.dict(db); d != nil && d.keys > 0 && passed[db] < scanEnd; work -= sh.dividePage(d, work) {
			if work <= 0 {
				return false
			}
		}
		passed[db] = scanEnd
	}
	sh.division.passed = nil
	return true
}

func (sh *shard) beginDivision() {
	l := sh.st.layout
	v := &division{passed: make([]uint64, len(sh.dicts))}
	for _, number := range l.Children(sh.number) {
		child := newShard(sh.st, number)
		child.parent, child.whole, child.follows = sh, sh, true
		v.children = append(v.children, child)
	}
	for i := range v.bounds {
		v.bounds[i] = int32(l.EndSlot(v.children[i].number) - 1)
	}
	sh.division = v
	sh.setHomes(slices.Concat(sh.homes, v.children[1:]))
	if sh.st.indexes != nil {
		sh.st.indexes.beginEmpty(v.children[1:])
	}
}

// setHomes replaces a shard's homes, and updates its ancestors' homes to match.
func (sh *shard) setHomes(homes []*shard) {
	sh.homes = homes
	if sh.parent != nil {
		sh.parent.setHomes(sh.parent.division.homes())
	}
}

func (v *division) homes() (all []*shard) {
	for _, child := range v.children {
		all = append(all, child.homes...)
	}
	return all
}

// dividePage continues the walk to the end of a page, or until it has done maxWork. It returns the work done.
func (sh *shard) dividePage(d *dict, maxWork int) (work int) {
	st, v := sh.st, sh.division
	passed := &v.passed[d.db]
	from := *passed
	pn := d.pageOf(from << 32)
	end, p := d.pageEnd(from), st.pages.at(pn)
	if pn < st.unaged {
		st.agePage(pn) // its items may move to a page that has already been aged
	}
	st.fetch(p)
	leaving := make([]uint64, 0, pagePlaces) // each packs a position, a child and a place
	for i, s := range p.each {
		key := st.key(s.ref)
		work += classifyWork + len(key)
		if child := v.child(st.layout.Slot(key)); child > 0 {
			leaving = append(leaving, uint64(s.hash)<<32|uint64(child)<<8|uint64(i))
		}
	}
	slices.Sort(leaving)
	for len(leaving) > 0 {
		// Keys whose hashes have the same top maxDepth bits must share a page, so they move together. Otherwise, new
		// keys could fill the child's page before the rest have moved.
		*passed = leaving[0]>>32 | (1<<(32-st.maxDepth) - 1) + 1
		moved := make([]item, 0, 4)
		for ; len(leaving) > 0 && leaving[0]>>32 < *passed; leaving = leaving[1:] {
			to := v.children[uint8(leaving[0]>>8)].need(d.db)
			// The old place's ref is still readable after the move.
			moved = append(moved, item{d: to, s: &p.places[uint8(leaving[0])]})
			work += d.item(pn, uint32(uint8(leaving[0]))).moveTo(to)
		}
		for _, it := range moved {
			if st.indexes != nil && d.db == 0 {
				work += st.indexes.move(st.key(it.s.ref), sh, it.d.home)
			}
		}
		if work >= maxWork && len(leaving) > 0 {
			return work
		}
	}
	*passed = end
	if d.keys == 0 {
		d.drop()
	} else {
		d.merge(pn, from<<32, dividedTo)
	}
	return work + pageWork*movedWork
}

// moveTo moves an item's place to another dict in the same store, and returns the work done. A cut sees this as a
// deletion and a creation. The other places in the page stay valid.
func (it item) moveTo(to *dict) (work int) {
	st, old, deadline, firm := to.st, *it.s, it.deadline(), it.firm()
	hash := uint64(old.hash)<<32 | st.pages.at(it.pn).tag(it.i)
	if it.d.order != nil && to.keys == 0 {
		to.needOrder() // otherwise the next scan would build it all at once
	}
	if to.order != nil {
		to.changeOrder((*keyorder.Index).Add, it.key())
		work = orderWork
	}
	it.d.vacate(it.pn, it.i)
	it = to.item(to.insert(hash))
	it.s.ref, it.s.meta = old.ref, old.meta&^metaDeadline
	if deadline != 0 {
		to.setDeadline(it.pn, it.i, deadline)
		st.setFirm(it.pn, it.i, firm)
	}
	it.adopt()
	it.relabel()
	st.settle(it.pn)
	return work + movedWork
}

// swap exchanges the walk's positions in two databases.
func (v *division) swap(a, b int) {
	if v == nil || min(a, b) >= len(v.passed) {
		return
	}
	for len(v.passed) <= max(a, b) {
		v.passed = append(v.passed, scanEnd)
	}
	v.passed[a], v.passed[b] = v.passed[b], v.passed[a]
}

// Split replaces a shard with its children, both in the Space and in its layout, which must come from Fork. Divide must
// have returned true. The time taken is independent of the number of keys. The node starts out as a follower for the
// children; see SetLed.
//
// Afterwards, keys, views, cuts, walks and searches that specify the old shard refer to its descendants' items.
// ClearShard, SetLed, expiration and eviction don't: to them, the old shard is empty.
func (s *Space) Split(shard int) {
	s.born(shard).split()
	s.layout.Split(shard)
}

func (sh *shard) split() {
	st, v := sh.st, sh.division
	if v == nil || v.passed != nil || v.split {
		panic(fmt.Sprintf("cache: shard %d cannot split: it is not divided, or has split already", sh.number))
	}
	v.children[0].dicts, sh.dicts = sh.dicts, nil
	for _, child := range v.children {
		child.whole = child
		for d := range child.eachDict {
			d.shard, d.home = child, child
		}
		st.shards = growToIndex(st.shards, child.number)
		st.shards[child.number] = child
	}
	v.split, sh.follows = true, true
	sh.setHomes(v.homes())
	if st.indexes != nil {
		st.indexes.transfer(sh, v.children[0])
	}
}

// growToIndex grows table, if necessary, so that index is valid.
func growToIndex[T any](table []T, index int) []T {
	return append(table, make([]T, max(0, index+1-len(table)))...)
}

// followLayout splits an empty shard recursively until it matches the layout.
func (sh *shard) followLayout() {
	if sh.st.layout.Has(sh.number) {
		return
	}
	sh.divide(0)
	sh.split()
	for _, child := range sh.division.children {
		child.followLayout()
	}
}

// Unsplit deletes all items and reverts the Space and its layout to the initial shards. The Space must be Keyspace.All.
func (s *Space) Unsplit() {
	s.Clear()
	for _, sh := range s.shards {
		sh.forgetIndexes(0)
		sh.dicts, sh.division, sh.homes = nil, nil, []*shard{sh}
	}
	for _, st := range s.stores {
		st.shards, st.dicts, st.vacant = st.firstShards(), nil, nil
	}
	if s.layout.splits != nil {
		s.layout.splits.Store(nil)
	}
}
