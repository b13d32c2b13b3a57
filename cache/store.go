package cache

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"duva/cache/evict/hitcurve"
	"duva/cache/internal/slab"
	"duva/cache/prefix"
	"duva/cache/stream/streamcmd"
	"duva/cache/typeconfig"
	"duva/persist/rdb"
	"duva/resp"
)

// store is the memory of one owner. All its shards and databases share it, so that many small ones cost little.
//
// A record holds the key and the value of an item:
//
//	+----------+----------+=====+=======+
//	| klen (4) | vlen (4) | key | value |
//	+----------+----------+=====+=======+
//
// Numbers are little-endian. A key of 16 bytes with a value of 64 takes a cell of 88 bytes. A key or value that is
// too large for a cell becomes a blob; the record then has the number of the blob instead of the length.
// For a compressed value see compress.go.
type store struct {
	layout *Layout
	shards []*shard // by shard number; nil if the shard has another owner, or is not born
	dicts  []*dict  // by number; heads refer to them

	cleared []cleared // dicts without items whose memory is still to be freed; they are also in dicts
	vacant  []*dict   // dicts that no shard uses; they are also in dicts
	sparse  bool      // a cleared dict has been freed, and the slabs have not been compacted since

	slabs      slab.Allocator
	containers *containers
	indexKey   [2]uint64 // see Space.SetIndexKey
	pages      pagePool
	heads      []*[headBlock]head // by page number
	minima     []*[headBlock]Millis
	pageEnd    uint32 // all page numbers are below this one
	deadlines  deadlinePool
	firm       map[uint32]firmPlaces // by page; nil: no deadline has been firm

	blobs     blobPool
	blobBytes int
	dropped   uint64 // bytes of blobs and chunks that were left to the garbage collector

	compression *compression // nil: it has never been on

	recycler resp.Recycler // may be nil
	released [][]byte      // its memory that the present call has released

	dirBytes int
	maxDepth uint8 // maximum depth of a directory; tests lower it
	deep     bool  // a directory has reached maxDepth
	ceilings *ceilings

	sweep    uint32 // page where Due continues
	sweepNow Millis // the time of that sweep

	fieldMinima  []*[headBlock]Millis // by page number, as far as needed: see hash_ttl_sweep.go
	fieldBacklog bool                 // that sweep leaves expired fields behind

	stages   stages      // scratch memory for batches
	order    []sortKey   // scratch memory for sorting
	moving   moving      // scratch memory for splits and merges
	payloads rdb.Encoder // for DUMP
	digits   [8]byte     // a number for a new record; a local variable would escape to the heap

	// Each cut begins a new epoch. Before the first change of a page in an epoch, the cuts under way copy the page if
	// they need it. A page with an older epoch is therefore unchanged since the epoch began.
	epoch uint32
	cuts  []*cutPart // under way

	retired []*cutPart // cuts under way that began before a reset

	jobs    []*Job   // that use keys of this store
	history *history // nil: no stamp is valid
	indexes *indexes // nil: there is no search index

	module     moduleCall  // the call that runs behind the seam
	streamCall *streamCall // likewise for streams; nil: none has run since the last reset

	attachment any // see Space.Attachment

	work    Work   // see Space.examined
	changes uint64 // see Stats.Changes
	wiped   bool   // see Space.TakeWiped

	flushedAt *atomic.Int64 // see Space.TakeFlush; a pointer, because retire copies the store
	fetched   byte          // prevents the compiler from removing the reads of fetch

	watcher  Watcher // nil: none
	origins  Origins // nil: none
	tap      *tap    // nil: no effects are sent
	fenced   bool    // see Space.SetFenced
	notify   EventClass
	events   []Event  // since TakeEvents
	buffered buffered // their size
	refusing bool     // commands that need memory fail: see Space.SetRefusing
	lfu      bool     // the policy is LFU, so places count accesses: see access.go
	period   int64    // in which accesses get fine stamps: see evict_clock.go
	unaged   uint32   // the pages below this number may have fine stamps of the period before
	reads    readList

	lhd       *lhdStore // nil: the policy is another one
	formerLHD formerLHD

	curve       hitcurve.Tracker // see hitcurve.go
	curvePeriod int64

	encodings Encodings
	sketches  Sketches

	valkeyDumps bool // see Space.SetValkeyDumps

	typeSettings *typeconfig.Settings // nil for the defaults; see store.settings
	exports      *ExportMemory        // nil for no limit

	streams streamcmd.Settings
	spare   []byte // memory for the next value of BITOP or PFADD: see store.lend

	prefixes              *prefixSampler // nil: SetEviction has not been called
	removalPace, readPace prefix.Pace

	hits, misses              uint64 // see Stats, also for the following
	expired, evicted          uint64
	expiredFields             uint64
	splits, merges, reordered uint64

	eviction  Eviction
	hasPolicy bool       // SetEviction has been called
	found     candidates // scratch memory for Victims
	sampled   uint32     // the page where Victims continues if items to evict are rare
}

// ref is the position of a record.
type ref = slab.Ref

// headBlock is the number of heads and of minima in a block. A sweep reads the minima in blocks of 1 KiB.
const headBlock = 128

const (
	recordHeader = 8
	keyIsBlob    = 1 << 31 // flag in klen: the rest is the number of a blob that holds the key
	bigKey       = 1024    // a longer key becomes a blob, because it would leave little room for the value in a cell
)

// blob is a key or value with its own memory. While shared is set, replies, cuts or a client's arguments refer to
// its bytes, so the bytes up to len must not change. Appending is allowed, because these slices end at len.
type blob struct {
	b       []byte
	shared  bool
	patches *patches // usually nil

	recycled []byte // b with its whole capacity, if that is from the recycler
}

func newStore(l *Layout, shards []*shard) *store {
	st := &store{layout: l, shards: shards, indexKey: l.HashKey, maxDepth: maxDepth, encodings: defaultEncodings}
	st.slabs.Init(st.recordMoved)
	st.containers = newContainers(st)
	st.flushedAt = new(atomic.Int64)
	return st
}

// retire hands all memory to the cuts and views under way, before a reset.
func (st *store) retire() {
	if len(st.cuts) == 0 && st.containers.views == 0 {
		return
	}
	old := *st
	old.released = nil
	if z := st.compression; z != nil {
		old.compression = &compression{compressedCells: z.compressedCells, warm: warmValues{blind: true}}
	}
	old.containers.st = &old
	for _, c := range st.cuts {
		c.keep(&old)
	}
	st.retired = append(st.retired, st.cuts...)
}

// reset deletes everything at once without visiting the items.
func (st *store) reset() {
	st.retire()
	st.curve.Flushed(st.readTotals(), st.sweepNow)
	st.dropped += uint64(st.bytes() - st.tableBytes())
	st.slabs.Reset()
	st.resetCompression()
	st.containers, st.streamCall = newContainers(st), nil
	st.pages = pagePool{}
	st.heads, st.minima, st.pageEnd = nil, nil, 0
	st.deadlines, st.firm, st.fieldMinima = deadlinePool{}, nil, nil
	st.blobs, st.blobBytes = blobPool{}, 0
	st.dirBytes = 0
	st.sweep, st.sampled = 0, 0
	for _, d := range st.dicts {
		d.forget()
	}
	for _, c := range st.cleared {
		st.vacant = append(st.vacant, c.dict)
	}
	st.cleared, st.cuts = nil, nil
}

// unsettled reports whether settleCells has work.
func (st *store) unsettled() bool {
	return st.slabs.Unsettled() || len(st.containers.annexes.changed) > 0
}

// settleCells frees the released cells, and may move others: see slab.Allocator.Settle.
func (st *store) settleCells() {
	st.slabs.Settle()
	if x := &st.containers.annexes; len(x.changed) > 0 {
		x.settle()
	}
}

func (st *store) head(pn uint32) *head {
	return &st.heads[pn/headBlock][pn%headBlock]
}

func (st *store) minimum(pn uint32) *Millis {
	return &st.minima[pn/headBlock][pn%headBlock]
}

// owner returns the dict that has a page.
func (st *store) owner(pn uint32) *dict { return st.dicts[st.head(pn).owner] }

// newPage returns an empty page.
func (st *store) newPage(d *dict, depth uint8) uint32 {
	pn := st.pages.take()
	if pn/headBlock == uint32(len(st.heads)) {
		st.heads = append(st.heads, new([headBlock]head))
		st.minima = append(st.minima, new([headBlock]Millis))
	}
	st.pageEnd = max(st.pageEnd, pn+1)
	st.pages.at(pn).control = [groups]uint64{}
	*st.head(pn) = head{epoch: st.epoch, owner: d.number, depth: depth}
	*st.minimum(pn) = never
	d.pages++
	return pn
}

func (st *store) freePage(d *dict, pn uint32) {
	st.dropDeadlines(pn)
	st.clearFieldMinimum(pn)
	st.pages.give(pn)
	d.pages--
}

// dropDeadlines frees the array of deadlines of a page that has no deadlines any more.
func (st *store) dropDeadlines(pn uint32) {
	h := st.head(pn)
	if h.deadlines != 0 {
		delete(st.firm, pn)
		st.deadlines.give(h.deadlines - 1)
		h.deadlines = 0
	}
	h.due = 0
	*st.minimum(pn) = never
}

// value is a string that is about to be stored: its bytes or, with metaInt, the 8 bytes of a number.
type value struct {
	b     []byte
	flags uint32 // metaInt, metaRaw
	keep  bool   // the store may keep b, because nobody changes its bytes any more
	own   bool   // the store may keep b, and nobody else refers to it
}

// number converts a number to a value, which is valid until the next call.
func (st *store) number(n int64) value {
	binary.LittleEndian.PutUint64(st.digits[:], uint64(n))
	return value{b: st.digits[:], flags: metaInt}
}

// inlineKey returns the number of bytes of a key that are in its record.
func inlineKey(key int) int {
	if key > bigKey {
		return 0
	}
	return key
}

// inCell reports whether a value is stored in its record.
//
// Large values whose buffer can be kept become blobs. All others are copied into a cell. For a SET of 16 KiB that
// takes half the time of leaving 16 KiB to the garbage collector each time, because a freed cell is reused at once.
func inCell(key, value int) bool {
	return value < resp.OwnedBytes && recordHeader+inlineKey(key)+value <= slab.MaxCell
}

// newRecord writes a record and returns it with the flags for meta.
func (st *store) newRecord(key []byte, v value) (ref, uint32) {
	flags := v.flags
	klen, vlen := uint32(len(key)), uint32(len(v.b))
	inKey, inValue := key, v.b
	if len(key) > bigKey {
		klen, inKey = st.newBlob(blob{b: append([]byte(nil), key...)})|keyIsBlob, nil
	}
	if !inCell(len(key), len(v.b)) {
		flags |= metaBlob
		vlen, inValue = st.newBlob(st.blobOf(v)), nil
	}
	r := st.slabs.AllocFitted(recordHeader + len(inKey) + len(inValue))
	b := st.slabs.At(r)
	binary.LittleEndian.PutUint32(b, klen)
	binary.LittleEndian.PutUint32(b[4:], vlen)
	copy(b[recordHeader:], inKey)
	copy(b[recordHeader+len(inKey):], inValue)
	return r, flags
}

// blobOf converts a value to a blob. It copies a buffer that wastes more than a quarter of its memory. Others may
// append to a buffer that they share with the store, so the capacity of such a blob is cut to its length.
func (st *store) blobOf(v value) blob {
	n := len(v.b)
	switch {
	case v.own:
		return blob{b: v.b}
	case v.keep && cap(v.b)-n <= n/4:
		return blob{b: v.b[:n:n], shared: true}
	}
	return st.copyBlob(v.b)
}

func (st *store) newBlob(b blob) uint32 {
	n := st.blobs.take()
	*st.blobs.at(n) = b
	st.blobBytes += cap(b.b)
	return n
}

func (st *store) freeBlob(n uint32) {
	st.releaseBlob(st.blobs.at(n))
	st.blobs.give(n)
}

// freeRecord frees a record and its blobs.
func (st *store) freeRecord(r ref, meta uint32) {
	if s := (place{ref: r, meta: meta}); st.compressed(&s) {
		st.freeCompressed(&s)
		return
	}
	if z := st.compression; z != nil && z.warm.records > 0 {
		st.forgetWarm(cellID(r))
	}
	b := st.slabs.At(r)
	if klen := binary.LittleEndian.Uint32(b); klen&keyIsBlob != 0 {
		st.freeBlob(klen &^ keyIsBlob)
	}
	if Kind(meta & metaKind).hasElements() {
		st.containers.discard(st.value(&place{ref: r, meta: meta}))
	}
	if meta&metaBlob != 0 {
		st.freeBlob(binary.LittleEndian.Uint32(b[4:]))
	}
	st.slabs.Release(r)
}

// key returns the key of a record. It aliases the store.
func (st *store) key(r ref) []byte {
	b := st.slabs.At(r)
	klen := binary.LittleEndian.Uint32(b)
	if klen&keyIsBlob != 0 {
		return st.blobs.at(klen &^ keyIsBlob).b
	}
	return b[recordHeader : recordHeader+klen]
}

// value returns the bytes of the value, which are 8 for a number. They alias the store.
func (st *store) value(s *place) []byte {
	b := st.slabs.At(s.ref)
	klen, vlen := binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:8])
	if s.meta&metaBlob != 0 {
		return st.whole(st.blobs.at(vlen))
	}
	if vlen&isCompressed != 0 {
		return st.decodeRecord(s, vlen)
	}
	if klen&keyIsBlob != 0 {
		klen = 0
	}
	return b[recordHeader+klen : recordHeader+klen+vlen]
}

// valueBlob returns the blob of a value that has one.
func (st *store) valueBlob(s *place) *blob {
	return st.blobs.at(binary.LittleEndian.Uint32(st.slabs.At(s.ref)[4:]))
}

// recordMoved updates the item whose record was moved by the slabs, or the place of a block. This does not count as a change of the page,
// because key and value stay the same.
func (st *store) recordMoved(from, to ref) {
	if z := st.containers.home().compression; z != nil {
		z.forgetDecoded()
		z.warm.moved(st.containers.cellID(from), st.containers.cellID(to))
	}
	if st.containers.moved(to) {
		return
	}
	k := st.layout.Key(st.key(to))
	for d := range st.shards[st.layout.firstAncestor(int(k.Shard))].home(0, &k).whole.eachDict {
		if s := d.findRef(k.Hash, from); s != nil {
			s.ref = to
			return
		}
	}
	for i := range st.cleared {
		if s := st.cleared[i].findRef(k.Hash, from); s != nil {
			s.ref = to
			return
		}
	}
	panic(fmt.Sprintf("cache: record %#x belongs to no item", from))
}
