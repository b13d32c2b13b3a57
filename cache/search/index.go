package search

import (
	"bytes"
	"slices"
	"unsafe"

	"duva/cache/vector"
)

// Index holds the documents of one definition in one shard. A document is a key that has a matching prefix and type.
// Each document is identified by a small integer.
type Index struct {
	def *Definition

	// pages holds pageDocs documents per page. Pages are slices because the nil check on an array pointer would cost a
	// search one cache miss per match.
	pages  [][]document
	used   bitset // document numbers in use
	count  int    // number of documents
	failed int    // documents whose values don't fit the schema; searches never return them
	end    uint32 // all numbers in use are below end
	hole   uint32 // all numbers below hole are in use

	// unaltered is the set of hashes whose tag fields, where present, each hold a single tag that the record stores
	// verbatim. GROUPBY can read such a document from its record; see shortcut.go.
	unaltered bitset

	keys     tree            // documents by key hash
	timers   tree            // documents by document.timer
	postings []tree          // by field
	vectors  []*vector.Index // by field; nil unless field.sketched
	short    []shortVectors  // by field; nil unless some field is short

	length      int // total length of all documents; see Definition.length
	recordBytes int
	large       bool    // some value was large enough to take more than about 30 µs to read
	backfilling bool    // see Backfill
	fetched     byte    // keeps the compiler from optimizing away the reads in prefetch
	failure     failure // the last indexing failure, until its key changes

	// recent is a ring buffer of the most recently changed documents, and changes counts the writes to the index, which
	// gives the position in the ring. Searches that span several time slices read it. It is nil until there has been
	// such a search.
	recent  *[recentChanges]uint32
	changes uint64
}

type document struct {
	record record
	timer  int64 // see Reader.timer
}

// failure records why a key could not be indexed.
type failure struct{ key, reason string }

const (
	pageDocs = 32

	// recentChanges is the maximum number of changes between two time slices that a search can catch up on. If there
	// are more, the search restarts with longer slices.
	recentChanges = 2048
)

// NewIndex returns an empty index.
func NewIndex(d *Definition) *Index {
	x := &Index{def: d, postings: make([]tree, len(d.fields)), vectors: make([]*vector.Index, len(d.fields))}
	for i := range d.fields {
		if f := &d.fields[i]; f.sketched() {
			x.vectors[i] = f.newSketches()
		} else if f.short() && x.short == nil {
			x.short = make([]shortVectors, len(d.fields))
		}
	}
	return x
}

// Bytes returns the memory used by the index.
func (x *Index) Bytes() int {
	n := int(unsafe.Sizeof(*x)) + x.recordBytes + x.keys.bytes + x.timers.bytes +
		len(x.pages)*pageDocs*int(unsafe.Sizeof(document{}))
	n += int(unsafe.Sizeof([]document{}))*cap(x.pages) + 8*(cap(x.used)+cap(x.unaltered))
	for i := range x.postings {
		n += int(unsafe.Sizeof(tree{})) + x.postings[i].bytes
		if v := x.vectors[i]; v != nil {
			n += v.Bytes()
		}
	}
	n += x.shortBytes()
	if x.recent != nil {
		n += int(unsafe.Sizeof(*x.recent))
	}
	return n
}

// Share estimates how much index memory deleting key would free. It is a fraction of the total, based on the size of
// the key's record.
func (x *Index) Share(key []byte, hash uint64) int {
	doc, ok := x.find(key, hash)
	if !ok {
		return 0
	}
	fixed := x.keys.bytes + x.shortBytes() + len(x.pages)*pageDocs*int(unsafe.Sizeof(document{}))
	varying := x.recordBytes
	for i, v := range x.vectors {
		varying += x.postings[i].bytes
		if v != nil {
			fixed += v.Bytes()
		}
	}
	return fixed/x.count + int(float64(varying)*float64(cap(x.document(doc).record))/float64(x.recordBytes))
}

// document returns the document numbered doc, which must be below x.end. Its record is nil if the number is not in use.
func (x *Index) document(doc uint32) *document { return &x.pages[doc/pageDocs][doc%pageDocs] }

func (x *Index) key(doc uint32) []byte { return x.document(doc).record.key() }

func (x *Index) find(key []byte, hash uint64) (doc uint32, ok bool) {
	for at := entryOf(hash, 0); ; {
		entries := x.keys.from(at)
		if len(entries) == 0 || entries[0].key() != hash {
			return 0, false
		}
		if doc = entries[0].doc; bytes.Equal(x.key(doc), key) {
			return doc, true
		}
		at.doc = doc + 1
	}
}

// prefetch counts the leading entries with key <= last, and pulls their documents' records into the CPU cache. Each
// loop follows only one pointer per document, so that the cache misses overlap.
func (x *Index) prefetch(entries []entry, last uint64) (n int) {
	var documents [fanOut]*document
	var records [fanOut]record
	for ; n < len(entries) && entries[n].key() <= last; n++ {
		documents[n] = x.document(entries[n].doc)
	}
	for i, d := range documents[:n] {
		records[i] = d.record
	}
	var sum byte
	for _, r := range records[:n] {
		sum += r[0] + r[len(r)/2] + r[len(r)-1]
	}
	x.fetched = sum
	return n
}

// Update reindexes key from its current value. The definition must cover the key. It returns the work done, in the unit
// of [SliceWork].
func (x *Index) Update(r *Reader, key []byte) (work int) {
	r.open(key)
	doc, known := x.find(key, r.value.KeyHash)
	switch {
	case r.value.Type == x.def.on:
		return x.put(r, key, doc, known)
	case known:
		return x.remove(r, doc) + x.compact(r)
	}
	return 2 * lookupWork
}

// put indexes the key that r has open. If known is true, the key already has the document number doc.
func (x *Index) put(r *Reader, key []byte, doc uint32, known bool) (work int) {
	if !known {
		doc = x.allocate()
		x.keys.insert(entryOf(r.value.KeyHash, doc))
	}
	x.large = x.large || r.value.Fields*visitWork+len(r.value.JSON) > 32_000
	err := r.read(x.def, key)
	x.unaltered.remove(doc)
	if r.unaltered {
		x.unaltered.add(doc)
	}
	work = x.replace(r, doc, r.record, r.timer)
	if err != nil {
		x.failure = failure{string(key), err.Error()}
	}
	return work + len(r.value.JSON)
}

// remove deletes doc, the document for the key that r has open.
func (x *Index) remove(r *Reader, doc uint32) (work int) {
	work = x.replace(r, doc, nil, 0)
	x.keys.delete(entryOf(r.value.KeyHash, doc))
	x.used.remove(doc)
	x.count--
	x.hole = min(x.hole, doc)
	for x.end > 0 && !x.used.has(x.end-1) {
		x.end--
	}
	x.pages = slices.Delete(x.pages, int(x.end+pageDocs-1)/pageDocs, len(x.pages))
	for i := range x.short {
		x.short[i].truncate(len(x.pages))
	}
	if len(x.pages) <= cap(x.pages)/4 {
		x.pages, x.used = slices.Clone(x.pages), slices.Clone(x.used[:(x.end+63)/64])
		x.unaltered = slices.Clone(x.unaltered[:min(len(x.unaltered), len(x.used))])
	}
	return work
}

// allocate returns the lowest free number.
func (x *Index) allocate() uint32 {
	doc := x.used.firstAbsent(x.hole)
	x.used.add(doc)
	x.count++
	x.hole, x.end = doc+1, max(x.end, doc+1)
	if int(doc/pageDocs) == len(x.pages) {
		x.pages = append(x.pages, make([]document, pageDocs))
	}
	return doc
}

// compact renumbers the highest documents when many lower numbers are free. Otherwise a shrinking index would keep all
// the pages from its peak size, and eviction would delete every key while trying to free them.
func (x *Index) compact(r *Reader) (work int) {
	for moved := 0; moved < 2 && int(x.end)-x.count > x.count/8+pageDocs; moved++ {
		key := x.key(x.end - 1)
		r.open(key)
		work += x.remove(r, x.end-1)
		if r.value.Type == x.def.on {
			work += x.put(r, key, 0, false)
		}
	}
	return work
}

// replace sets a document's record to a copy of next, which may be nil, and its vectors to those in r. It updates only
// the tree entries that differ between the two records.
func (x *Index) replace(r *Reader, doc uint32, next record, timer int64) (work int) {
	d := x.document(doc)
	x.noteFailure(d.record, next)
	before, after := d.record.fields(), next.fields()
	newText := false
	for i := range x.def.fields {
		var old, data []byte
		old, _, before = cutField(before)
		data, _, after = cutField(after)
		switch f := &x.def.fields[i]; {
		case f.typ == textField:
			newText = newText || !bytes.Equal(old, data)
		case f.typ != vectorField && !f.unindexed && !bytes.Equal(old, data):
			r.oldKeys, r.newKeys = distinct(f.appendKeys(r.oldKeys[:0], old)),
				distinct(f.appendKeys(r.newKeys[:0], data))
			work += x.postings[i].exchange(doc, r.oldKeys, r.newKeys) * lookupWork
		}
	}
	if newText {
		work += x.replaceTexts(r, doc, d.record.fields(), next.fields())
	}
	if old := d.record; !bytes.Equal(old, next) {
		d.record = slices.Clone(next)
		x.recordBytes += cap(d.record) - cap(old)
		work += x.replaceVectors(r, doc, old)
	}
	x.copyShortVectors(r, doc)
	if d.timer != timer && d.timer != 0 {
		x.timers.delete(entryOf(uint64(d.timer), doc))
	}
	if d.timer != timer && timer != 0 {
		x.timers.insert(entryOf(uint64(timer), doc))
	}
	d.timer = timer
	if x.recent != nil {
		x.recent[x.changes%recentChanges] = doc
	}
	x.changes++
	return work + 3*lookupWork + 4*len(next)
}

// noteFailure keeps x.failed up to date when a document's record is replaced, and clears x.failure if it was about the
// old record. A record without fields marks a document that could not be indexed.
func (x *Index) noteFailure(old, next record) {
	if old != nil && len(old.fields()) == 0 {
		x.failed--
		if x.failure.key == string(old.key()) {
			x.failure = failure{}
		}
	}
	if next != nil && len(next.fields()) == 0 {
		x.failed++
	}
}

func distinct(keys []uint64) []uint64 {
	slices.Sort(keys)
	return slices.Compact(keys)
}

// exchange replaces a document's entries, given the sorted old and new keys. It returns the number of changes.
func (t *tree) exchange(doc uint32, old, next []uint64) (changes int) {
	for len(old)+len(next) > 0 {
		switch {
		case len(next) == 0 || len(old) > 0 && old[0] < next[0]:
			t.delete(entryOf(old[0], doc))
			old, changes = old[1:], changes+1
		case len(old) == 0 || next[0] < old[0]:
			t.insert(entryOf(next[0], doc))
			next, changes = next[1:], changes+1
		default:
			old, next = old[1:], next[1:]
		}
	}
	return changes
}

// outdated returns the key of a document whose record is stale at time now, because the key or a field has expired. ok
// is false if there is none.
func (x *Index) outdated(now int64) (key []byte, ok bool) {
	first := x.timers.from(entry{})
	if len(first) == 0 || int64(first[0].key()) > now {
		return nil, false
	}
	return x.key(first[0].doc), true
}
