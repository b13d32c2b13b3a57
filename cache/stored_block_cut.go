package cache

import (
	"duva/cache/compress/dictsnapshot"
	"duva/cache/evict/lhd"
	"duva/cache/internal/prefetch"
	"duva/persist/rdb"
)

// blockBytes is the size at which a block ends even in the middle of a page. Most blocks end earlier, with the page
// that makes their Items full.
const blockBytes = 256 << 10

// The key of a compressed record must be in its cell, so the format has the same limit.
var _ [bigKey]struct{} = [dictsnapshot.MaxKey]struct{}{}

// itemBlock is the block in a list of Items. A block holds many keys in the form that they have in a file, so only the
// shard actors at both ends have to visit them. Package dictsnapshot has the format.
type itemBlock struct {
	dictsnapshot.Block
	BlockSource
	db      int
	expired int // records that Space.Load has skipped
}

// BlockSource has the facts about a block's keys that come from the rest of the file.
type BlockSource struct {
	Loaded, Firm bool // as in Items

	// ExpiredBy makes Space.Load skip the keys whose deadlines are no later.
	ExpiredBy Millis

	// Trusted means that this server wrote the file. The checksum of a block then replaces the check of each value, and
	// the state of the eviction policy is adopted.
	Trusted bool

	// Confined means that all keys must belong to the shard Home, as in the snapshot of one shard.
	Confined bool
	Home     int
}

// empty returns a block without content, which reuses b's memory.
func (b *itemBlock) empty() itemBlock {
	clear(b.Dictionaries)
	return itemBlock{Dictionaries: b.Dictionaries[:0], Body: b.Body[:0]}
}

// Block reports whether the items include a block, which a Cursor does not visit. If so, it also returns a cursor that
// has only the block's DB, Loaded and Firm.
func (l *Items) Block() (_ Cursor, ok bool) {
	b := &l.block
	return Cursor{DB: b.db, Loaded: b.Loaded, Firm: b.Firm}, len(b.Body) > 0
}

// BlockKeys returns the number of keys in the block.
func (l *Items) BlockKeys() int { return l.block.Count }

// AppendBlock appends the block that the items include, along with any of its dictionaries that are not in the file yet.
// The spare copy of each dictionary comes before any block that would be lost along with the first copy.
func (w *StoredWriter) AppendBlock(dst []byte, l *Items) []byte {
	return w.appendSpares(w.appendBlock(w.appendSpares(dst), &l.block.Block))
}

func (w *StoredWriter) appendSpares(dst []byte) []byte {
	for {
		spare, ok := w.heads.NextSpare()
		if !ok {
			return dst
		}
		dst = w.appendBlock(dst, &spare)
	}
}

func (w *StoredWriter) appendBlock(dst []byte, b *dictsnapshot.Block) []byte {
	return new(rdb.Encoder).AppendStored(dst, nil, rdb.TypeBlock, w.heads.Block(b), b.Body, 0)
}

// HasCompressed reports whether the owners of a new cut hold any compressed values.
func (c *Cut) HasCompressed() bool {
	for i := range c.parts {
		if st := c.parts[i].store; st != nil && st.compression != nil && st.compression.values > 0 {
			return true
		}
	}
	return false
}

// UseBlocks makes the cut put most values in blocks. Call it after KeepCompressed.
func (c *Cut) UseBlocks() {
	for i := range c.parts {
		c.parts[i].usesBlocks = true
	}
}

// takeInBlock is like take, but puts the items in the block where possible.
//
// Records are scattered over the heap, so waiting for them would take most of a save's time. All of a page's records
// are therefore requested at once, and the next page too. Requesting each record shortly before it is copied is slower,
// because a single prefetch waits for its TLB miss.
func (p *cutPart) takeInBlock(into *Items, d *dict, pn uint32) (whole bool) {
	st, page := d.st, d.st.pages.at(pn)
	if n := st.head(pn).deadlines; n != 0 {
		prefetch.Value(st.deadlines.at(n - 1))
	}
	places := make([]uint32, 0, pagePlaces)
	for i := range page.each {
		if !p.isSettled(pn, i) {
			places = append(places, i)
		}
	}
	for _, i := range places {
		st.slabs.Prefetch(page.places[i].ref, lineBytes/2)
	}
	for _, i := range places {
		st.slabs.Prefetch(page.places[i].ref, 2*stageBytes)
	}
	d.prefetchPageAfter(p.position)
	for _, i := range places {
		if into.Bytes() >= blockBytes || into.rawBytes >= longSlice {
			p.excludeBefore(d, pn, i)
			return false
		}
		if it := d.item(pn, i); !p.takeRecord(into, it) {
			p.takeItem(into, it)
		}
	}
	return true
}

func (d *dict) prefetchPageAfter(position uint64) {
	if next := d.pageEnd(position); next < scanEnd {
		pn := d.pageOf(next << 32)
		prefetch.Value(d.st.head(pn))
		prefetch.Value(d.st.pages.at(pn))
	}
}

// beginBlock prepares the block for the keys of a dict.
func (p *cutPart) beginBlock(b *itemBlock, d *dict) {
	b.db = int(p.bases[d.number]) - 1
	if layout := d.st.layout; layout.splits == nil { // in a cluster, splits and spread-keys decide too
		b.Shards, b.Shard = layout.Shards, int(d.home.number)
	}
	if p.history != nil { // without the hints, the loader converts each age as it does for any item
		b.Policy = lhd.StoredVersion
	}
	b.Dictionaries = b.Dictionaries[:0]
	for _, slot := range d.st.compression.slots {
		b.Dictionaries = append(b.Dictionaries, slot.dictionary)
	}
}

// takeRecord adds an item to the block, and reports whether a block can hold it. That is true of compressed values
// other than large containers and strings with edit logs, and of raw strings that fit in a cell.
func (p *cutPart) takeRecord(into *Items, it item) bool {
	st, b := it.d.st, &into.block
	if st.compression == nil || it.s.meta&metaBlob != 0 {
		return false
	}
	r := dictsnapshot.Record{Key: it.key(), Deadline: it.deadline()}
	var digits [32]byte
	if vlen := st.header(it.s); vlen != 0 {
		form, ok := it.form()
		if r.Piece = st.pieceOf(&st.compression.compressedCells, it.s.ref, vlen); !ok || r.Edited {
			return false
		}
		r.Form, r.Number = recordForms[form], int(uint8(vlen>>dictionaryShift))
		r.Converted = r.Form == dictsnapshot.SmallHash && it.s.meta&metaRaw != 0
	} else if it.kind() == KindString && len(r.Key) <= bigKey && it.sparingDictionary() == nil {
		r.Bytes = it.bytes(&digits)
		r.RawLength = len(r.Bytes)
	} else {
		return false
	}
	loaded, firm := it.s.meta&metaLoaded != 0, st.firm != nil && it.firm()
	if r.Deadline < 0 || len(r.Bytes) > dictsnapshot.MaxBytes || b.Count > 0 && (loaded != b.Loaded || firm != b.Firm) {
		return false
	}
	if b.Count == 0 {
		p.beginBlock(b, it.d)
		b.Loaded, b.Firm = loaded, firm
	}
	if r.Use = p.uses.useOf(it); r.Use.HasTicks {
		if state, tagged := st.lhd.state(it.s); tagged {
			r.Class = state.StoredClass()
		}
	}
	b.Add(&r)
	into.rawBytes += r.RawLength
	p.taken++
	return true
}
