package cache

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/bits"

	"duva/cache/compress/dictsnapshot"
	"duva/cache/evict/lhd"
	"duva/cache/internal/prefetch"
	"duva/persist/rdb"
)

var (
	errEmptyBlock = errors.New("it has no records")
	errOtherShard = errors.New("it is in a block of another shard")
	errTwice      = errors.New("it is in the file twice")
)

func damagedBlock(cause error) error { return fmt.Errorf("cannot load a block of keys: %w", cause) }

// AddBlock copies the block in an event of kind rdb.KindBlock to the Items of the owners that must load it. It gets
// those from itemsOf, and they must not have a block yet. The records are validated later, by Space.Load.
func (r *StoredReader) AddBlock(e *rdb.Event, from BlockSource, layout *Layout, itemsOf func(owner int) *Items) error {
	b, err := r.heads.Block(e.Value)
	if err == nil && r.incomplete {
		err = errStoredParts
	}
	if err != nil {
		return damagedBlock(err)
	}
	// blockOf returns an owner's block, to which the caller adds the content.
	blockOf := func(owner int) *itemBlock {
		to := &itemsOf(owner).block
		if len(to.Body) == 0 {
			to.Kind, to.Policy, to.BlockSource, to.db = b.Kind, b.Policy, from, e.DB
			to.Dictionaries = append(to.Dictionaries[:0], b.Dictionaries...)
		}
		return to
	}
	addWhole := func(owner int) {
		to := blockOf(owner)
		to.Count, to.Body = b.Count, append(to.Body, b.Body...)
	}
	switch usable := from.Trusted && b.Policy == lhd.StoredVersion; {
	case b.Kind == dictsnapshot.Model && usable:
		r.model = bytes.Clone(b.Body)
	case b.Kind == dictsnapshot.History && usable && b.Shards == layout.Owners:
		addWhole(b.Shard)
	case b.Kind != dictsnapshot.Records:
	case b.Count == 0 || len(b.Body) == 0:
		return damagedBlock(errEmptyBlock)
	case from.Confined:
		addWhole(layout.Owner(from.Home))
	case b.Shards == layout.Shards && layout.splits == nil:
		addWhole(layout.Owner(b.Shard))
		to := blockOf(layout.Owner(b.Shard))
		to.Shards, to.Shard = b.Shards, b.Shard
	case layout.Owners == 1:
		addWhole(0)
	default:
		var record dictsnapshot.Record
		records := b.Records()
		for records.Next(&record) {
			blockOf(layout.Owner(layout.Shard(layout.Slot(record.Key)))).Add(&record)
		}
		if err := records.Err(); err != nil {
			return damagedBlock(err)
		}
	}
	return nil
}

// Expired returns the number of keys that Space.Load has skipped because of BlockSource.ExpiredBy. Len includes them.
func (l *Items) Expired() int { return l.block.expired }

func (b *itemBlock) skips(r *dictsnapshot.Record) bool {
	return r.Deadline != 0 && r.Deadline <= b.ExpiredBy
}

// Keys is like Cursor, but also visits the keys that Space.Load has created from the block. They have the type
// rdb.TypeBlock, and no value.
func (l *Items) Keys() Cursor {
	c := l.Cursor()
	c.block, c.records = &l.block, l.block.Records()
	return c
}

// nextRecord implements Next for the keys in the block.
func (c *Cursor) nextRecord() bool {
	var r dictsnapshot.Record
	for c.records.Next(&r) {
		if b := c.block; !b.skips(&r) {
			*c = Cursor{DB: b.db, Key: r.Key, Deadline: r.Deadline, Type: rdb.TypeBlock, Loaded: b.Loaded, Firm: b.Firm,
				Use: r.Use, block: b, records: c.records}
			return true
		}
	}
	return false
}

// blockLoad is the state of a store while it loads a block.
type blockLoad struct {
	_ [lineBytes]byte // other owners are writing to theirs

	block   *itemBlock
	useTime UseTime
	call    Call
	records [loadGroup]dictsnapshot.Record
	keys    [loadGroup]Key
	slots   [dictionarySlots]uint16 // by Record.Number: the store's dictionary slot plus 1, or 0 if it isn't known yet

	depth           uint8  // see pageDepth
	lowest, highest uint64 // of the hashes so far

	_ [lineBytes]byte
}

// loadGroup is the number of records whose pages are fetched together.
const loadGroup = 16

// loadBlock implements Load for a block. The Space must have a single owner, and must accept compressed values.
func (s *Space) loadBlock(l *Items, now Millis) error {
	b, st := &l.block, s.stores[0]
	if b.Kind == dictsnapshot.History {
		st.loadHistory(b.Body)
		return nil
	}
	if st.overdrawn() {
		return fmt.Errorf("database %d: %w", b.db, errOverdrawn)
	}
	z := st.compression
	z.learning.noteLoad()
	z.warm.blind = true
	defer func() { z.warm.blind = false }()
	l.anyFirm = l.anyFirm || b.Firm
	w := &blockLoad{block: b, useTime: l.UseTime, call: Call{DB: b.db, Now: now, Marks: Unheard}, lowest: math.MaxUint64}
	if last := &z.pageDepth; b.placed() && last.db == b.db && last.shard == b.Shard {
		w.depth = last.depth
	}
	for records := b.Records(); ; {
		n := w.readGroup(s, &records)
		if n == 0 {
			if err := records.Err(); err != nil {
				return damagedBlock(err)
			}
			z.pageDepth = pageDepth{b.db, b.Shard, w.expectedDepth(st)}
			return nil
		}
		for i := range n {
			if err := w.load(s, &w.keys[i], &w.records[i]); err != nil {
				return fmt.Errorf("key %q in database %d: %w", shown(w.keys[i].Bytes, shownKey), b.db, err)
			}
		}
	}
}

// placed reports whether the block's keys are known to belong to its Shard.
func (b *itemBlock) placed() bool { return b.Trusted && b.Shards != 0 }

// pageDepth is the depth that the pages of a dict will reach, going by the last block that was loaded into it. When
// keys arrive in the order of their hashes, every split would move a full page, only to leave one of its halves empty.
// So the loader splits pages to this depth while they are still empty.
type pageDepth struct {
	db, shard int
	depth     uint8
}

// expectedDepth estimates a pageDepth from how close together the block's hashes are. It errs on the low side.
func (w *blockLoad) expectedDepth(st *store) uint8 {
	keys := w.block.Count - w.block.expired
	if keys < 2*splitAt || !w.block.placed() {
		return 0
	}
	all := uint64(keys) << 32 / ((w.highest-w.lowest)>>32 + 1)
	return min(uint8(bits.Len64(all/(splitAt+splitAt/5))), st.maxDepth-1)
}

// deepen splits the page for a hash until it has the given depth. The dict must not be empty.
func (d *dict) deepen(hash uint64, depth uint8) {
	for d.st.head(d.pageOf(hash)).depth < depth {
		d.touch(d.pageOf(hash))
		d.split(d.pageOf(hash), hash)
	}
}

// readGroup reads the next records that have not expired, and returns their number.
func (w *blockLoad) readGroup(s *Space, records *dictsnapshot.RecordReader) (n int) {
	for n < loadGroup && records.Next(&w.records[n]) {
		r := &w.records[n]
		if w.block.skips(r) {
			w.block.expired++
			continue
		}
		if k := &w.keys[n]; w.block.placed() {
			k.Bytes, k.Hash, k.Shard = r.Key, hash(r.Key, s.layout.HashKey), int32(w.block.Shard)
			w.lowest, w.highest = min(w.lowest, k.Hash), max(w.highest, k.Hash)
		} else {
			s.layout.SetKey(k, r.Key)
		}
		n++
	}
	prefetch.Slice(records.Unread(loadGroup * 2 * lineBytes)) // another core has written the block
	w.prefetchPages(s, w.keys[:n])
	return n
}

// prefetchPages requests the memory that inserting the keys will change. That matters if they don't arrive in the order
// of the pages, because the file has another hash key.
func (w *blockLoad) prefetchPages(s *Space, keys []Key) {
	if len(keys) == 0 || s.first(&keys[0]) == nil {
		return
	}
	d := s.first(&keys[0]).home(w.call.DB, &keys[0]).dict(w.call.DB) // a block usually has the keys of one dict
	if d == nil || len(d.dir) == 0 || d.pageOf(keys[0].Hash) == d.pageOf(keys[len(keys)-1].Hash) {
		return
	}
	st := d.st
	for i := range keys {
		pn := d.pageOf(keys[i].Hash)
		prefetch.Value(&st.pages.at(pn).control)
		prefetch.Value(st.head(pn))
		prefetch.Value(st.minimum(pn))
	}
	for i := range keys {
		pn := d.pageOf(keys[i].Hash)
		at, _ := st.pages.at(pn).vacant(home(keys[i].Hash))
		prefetch.Value(&st.pages.at(pn).places[at])
		if n := st.head(pn).deadlines; n != 0 {
			prefetch.Value(&st.deadlines.at(n - 1)[at])
		}
	}
}

// load creates the key of a record.
func (w *blockLoad) load(s *Space, k *Key, r *dictsnapshot.Record) (err error) {
	c, sh := &w.call, s.first(k)
	if sh == nil || w.block.Confined && int(k.Shard) != w.block.Home {
		return errOtherShard
	}
	st, d := sh.st, sh.home(c.DB, k).need(c.DB)
	if pn, _, exists := d.find(k.Hash, k.Bytes); exists {
		return errTwice
	} else if len(d.dir) > 0 && st.head(pn).depth < w.depth {
		d.deepen(k.Hash, w.depth)
	}
	if st.deep && !s.admits(c.DB, k, 1) {
		return errors.New(errCrowded)
	}
	c.bringsUse = st.takesUse(r.Use)
	var it item
	if r.Compressed {
		if it, err = w.loadCompressed(s, d, k, r); err != nil {
			return damagedValue(err)
		}
	} else {
		v := st.text(r.Bytes)
		v.keep = false // the block's memory is reused
		s.put(c, c.DB, k, v, r.Deadline)
		it = s.locate(c.DB, k)
	}
	if l := st.lhd; l != nil && r.Use.HasTicks && w.block.Policy == lhd.StoredVersion {
		tick := l.shared.tick()
		state := lhd.FromStored(r.Class, uint32(r.Use.Ticks), tick)
		l.setState(it.s, state)
		l.shared.times.note(tick-lhd.Tick(state.Age(tick)), c.Now-1000*Millis(r.Use.Idle))
	} else if c.bringsUse {
		st.setUse(it, r.Use, w.useTime, c.Now)
	}
	if st.curve.Tracks(k.Hash) {
		s.trackWrite(c, k)
	}
	return nil
}

// formKinds has the kind of the value for each form that a record can have.
var formKinds = [...]Kind{dictsnapshot.String: KindString, dictsnapshot.Document: kindModule, dictsnapshot.SmallHash: KindHash}

// loadCompressed creates a key that is not in its dict yet, from a compressed record.
func (w *blockLoad) loadCompressed(s *Space, d *dict, k *Key, r *dictsnapshot.Record) (it item, err error) {
	c, st, z := &w.call, d.st, d.st.compression
	flags := uint32(formKinds[r.Form])
	if !w.block.Trusted {
		if err = r.Check(); err == nil {
			flags, err = st.checkRecord(r.Form, &r.Piece)
		}
		if err != nil {
			return item{}, err
		}
	}
	if r.Converted {
		flags |= metaRaw
	}
	slot := &w.slots[uint8(r.Number)]
	// Without a use, or with an order for scripts, a new key needs more of what Space.put does.
	simple := (c.bringsUse || st.lhd == nil && !st.lfu) && d.order == nil
	if simple && *slot == 0 && z.hasSlotFor(r.Dictionary) {
		if number, ok := z.numberOf(r.Dictionary); ok {
			*slot = uint16(number) + 1
		}
	}
	if !simple || *slot == 0 {
		s.putPiece(c, k, &r.Piece, flags, r.Deadline)
		st.endDecoding()
		return s.locate(c.DB, k), nil
	}
	it = d.item(d.insert(k.Hash))
	it.s.ref, it.s.meta = st.newCompressedIn(int(*slot-1), k.Bytes, r.Bytes, r.RawLength), flags
	if r.Form != dictsnapshot.String {
		it.adopt()
	}
	if !c.bringsUse {
		it.s.setClock(st.stamp(c.Now))
	}
	if r.Deadline != 0 {
		d.setDeadline(it.pn, it.i, r.Deadline)
	}
	st.changes++
	s.changedIn(c, c.DB, k)
	return it, nil
}
