package cache

import (
	"slices"
	"time"

	"duva/cache/internal/prefetch"
	"duva/cache/json"
	"duva/cache/search"
	"duva/cache/types"
)

// Index is the definition of a search index over hashes or JSON documents in database 0. It is immutable, and safe for
// concurrent use.
//
// An index's contents are derived from the keys. They are kept per shard, and never appear in a log, dump or snapshot.
// They count as used memory, but don't change the effect of any command, so replicas stay identical whatever state
// their indexes are in.
type Index struct{ def *search.Definition }

// ParseIndex parses a complete FT.CREATE command. It does not retain args. An error's message is the reply to send.
func ParseIndex(args [][]byte) (*Index, error) {
	def, err := search.ParseDefinition(args)
	if err != nil {
		return nil, err
	}
	return &Index{def}, nil
}

// Name returns the name of the index.
func (x *Index) Name() string { return x.def.Name }

// IdleLimit returns how long the index may go unused before it expires, or 0 if it is not TEMPORARY.
func (x *Index) IdleLimit() time.Duration { return x.def.IdleLimit() }

// TakeUse reports whether, since the last call, [Index.Query] was called or a key under one of the index's prefixes has
// changed.
func (x *Index) TakeUse() bool { return x.def.TakeUse() }

// UnstemmedLanguage returns the index's LANGUAGE if stemming is not available for it, and "" otherwise.
func (x *Index) UnstemmedLanguage() string { return x.def.UnstemmedLanguage() }

// SetIndexes sets the indexes for all of the Space's owners (shard actors), in time independent of the number of keys.
// An index created by the same command as an existing one keeps its contents. The others are filled by
// [Space.BuildIndexes] or by the first search.
func (s *Space) SetIndexes(all []*Index) {
	for _, st := range s.stores {
		if st.indexes == nil {
			st.indexes = newIndexes(st)
		}
		st.indexes.set(all)
		if len(all) == 0 {
			st.indexes = nil
		}
	}
}

// Indexes reports whether any index's prefixes cover key.
func (s *Space) Indexes(key []byte) bool {
	ix := s.stores[0].indexes
	return ix != nil && ix.coverage.Covers(key)
}

// IndexShare estimates the memory that the indexes use for a key in database 0.
func (s *Space) IndexShare(key []byte) int {
	k := s.layout.Key(key)
	if it := s.locate(0, &k); it.ok() {
		return it.indexShare()
	}
	return 0
}

// BuildIndexes runs one slice of indexing the keys that predate their index, and reports whether more remain.
func (s *Space) BuildIndexes(now Millis) (more bool) {
	for _, st := range s.stores {
		if st.indexes != nil && st.indexes.buildSlice(now) {
			return true
		}
	}
	return false
}

// indexes holds the contents of all indexes for one store's shards.
//
// A change to a key is reported in the middle of its command, when the value may be incomplete. So the key is only
// marked at that point, and is indexed when the call ends. Indexing it any later would hide its memory from eviction.
type indexes struct {
	st       *store
	all      []*storeIndex
	coverage search.Coverage
	marked   []Key // keys changed by the current call; the text field holds their names
	text     []byte
	bytes    int
	loading  bool // the marked keys come from a file or a snapshot

	// unbuilt is where BuildIndexes resumes, counting through every shard of every index. All parts before it are
	// built.
	unbuilt int

	source indexSource
	reader search.Reader
}

// storeIndex holds one index's contents in one store.
type storeIndex struct {
	def *search.Definition
	// parts is indexed by the number of the home, which is the shard whose tables hold a key (see split.go). An element
	// is nil or absent until it is first used.
	parts []*indexPart
}

// indexPart holds one index's contents in one shard.
type indexPart struct {
	*search.Index
	position uint64 // progress of the initial build; scanEnd when it is complete
	counted  int    // this part's contribution to indexes.bytes
}

func newIndexes(st *store) *indexes {
	ix := &indexes{st: st, source: indexSource{space: Space{layout: st.layout, shards: st.firstShards()}}}
	ix.reader.Source = &ix.source
	return ix
}

// indexBytes returns the memory of the indexes, including the derived state of values.
func (st *store) indexBytes() int {
	if st.indexes == nil {
		return st.containers.DerivedBytes()
	}
	return st.indexes.bytes + st.containers.DerivedBytes()
}

// find returns the index with an equal definition, or nil.
func (ix *indexes) find(def *search.Definition) *storeIndex {
	for _, x := range ix.all {
		if x.def.Equal(def) {
			return x
		}
	}
	return nil
}

func (ix *indexes) set(all []*Index) {
	var kept []*storeIndex
	var defs []*search.Definition
	for _, wanted := range all {
		x := ix.find(wanted.def)
		if x == nil {
			x = new(storeIndex)
		}
		x.def = wanted.def // NoteUse must reach the caller's definition, not an equal older one
		kept, defs = append(kept, x), append(defs, x.def)
	}
	for _, x := range ix.all {
		if !slices.Contains(kept, x) {
			for shard := range x.parts {
				ix.drop(x, shard)
			}
		}
	}
	ix.all, ix.coverage, ix.unbuilt = kept, search.NewCoverage(defs), 0
}

// drop releases an index's contents in one shard to the garbage collector.
func (ix *indexes) drop(x *storeIndex, shard int) {
	if p := x.used(shard); p != nil {
		ix.bytes -= p.counted
		ix.st.dropped += uint64(p.counted)
		x.parts[shard] = nil
	}
}

// forgetIndexes must be called when all keys in one of the shard's databases are deleted or replaced at once. It causes
// the indexes to be rebuilt.
func (sh *shard) forgetIndexes(db int) {
	if ix := sh.st.indexes; ix != nil && db == 0 {
		for _, x := range ix.all {
			for _, home := range sh.homes {
				ix.drop(x, home.number)
			}
		}
		ix.unbuilt = 0
	}
}

// beginEmpty marks all indexes as built in the given homes, which are new and empty.
func (ix *indexes) beginEmpty(homes []*shard) {
	for _, x := range ix.all {
		for _, home := range homes {
			x.part(home.number).position = scanEnd
		}
	}
}

// move updates the indexes when a key moves to another home, and returns the work done.
func (ix *indexes) move(key []byte, from, to *shard) (work int) {
	ix.source.now = 0
	for _, x := range ix.all {
		if x.def.Covers(key) {
			old, next := x.part(from.number), x.part(to.number)
			work += old.Remove(&ix.reader, key) + next.Update(&ix.reader, key)
			ix.recount(old)
			ix.recount(next)
		}
	}
	return work
}

// transfer moves the contents of all indexes from one home to a new one.
func (ix *indexes) transfer(from, to *shard) {
	for _, x := range ix.all {
		x.parts = growToIndex(x.parts, to.number)
		x.parts[to.number], x.parts[from.number] = x.parts[from.number], nil
	}
	ix.unbuilt = 0
}

// used returns the index's contents in a home, or nil if there are none yet.
func (x *storeIndex) used(shard int) *indexPart {
	if shard < len(x.parts) {
		return x.parts[shard]
	}
	return nil
}

func (x *storeIndex) part(shard int) *indexPart {
	if x.used(shard) == nil {
		x.parts = growToIndex(x.parts, shard)
		x.parts[shard] = &indexPart{Index: search.NewIndex(x.def)}
	}
	return x.parts[shard]
}

// recount updates the memory accounting. It must be called after a part changes.
func (ix *indexes) recount(p *indexPart) {
	bytes := p.Bytes()
	ix.bytes += bytes - p.counted
	ix.st.dropped += uint64(max(0, p.counted-bytes))
	p.counted = bytes
}

// mark records that the current call is changing a key.
func (ix *indexes) mark(db int, k *Key) {
	if db != 0 || !ix.coverage.Covers(k.Bytes) {
		return
	}
	if n := len(ix.marked); n > 0 && string(ix.marked[n-1].Bytes) == string(k.Bytes) {
		return
	}
	from := len(ix.text)
	ix.text = append(ix.text, k.Bytes...)
	ix.marked = append(ix.marked, Key{Bytes: ix.text[from:], Hash: k.Hash, Shard: k.Shard, endSlot: k.endSlot})
}

// keptMarks limits the buffers that are retained after a call with many or long keys.
const keptMarks = 1024

// catchUp indexes the marked keys.
func (ix *indexes) catchUp() {
	if len(ix.marked) == 0 {
		return
	}
	for i := range ix.marked {
		ix.update(&ix.marked[i])
	}
	clear(ix.marked)
	if ix.marked, ix.text = ix.marked[:0], ix.text[:0]; cap(ix.marked) > keptMarks || cap(ix.text) > 64*keptMarks {
		ix.marked, ix.text = nil, nil
	}
}

// catchUpAfterLoad is like catchUp, but puts off work for Space.TidyIndexes, so that loading stays fast.
func (ix *indexes) catchUpAfterLoad() {
	ix.loading = true
	ix.catchUp()
	ix.loading = false
}

// update indexes a key with all of its fields, even expired ones. Searches handle expiration, because they know the
// current time.
func (ix *indexes) update(k *Key) {
	ix.source.now = 0
	for _, x := range ix.all {
		if x.def.Covers(k.Bytes) {
			x.def.NoteUse()
			p := x.part(ix.source.space.first(k).home(0, k).number)
			if ix.loading {
				p.Backfill(&ix.reader, k.Bytes)
			} else {
				p.Update(&ix.reader, k.Bytes)
			}
			ix.recount(p)
		}
	}
}

// reindex updates the indexes immediately, after a change that Space.changed does not report. The value must be
// complete.
func (st *store) reindex(db int, key []byte) {
	if st.indexes != nil && db == 0 {
		k := st.layout.Key(key)
		st.indexes.update(&k)
	}
}

// indexShare estimates how much index memory deleting the item would free.
func (it item) indexShare() (bytes int) {
	ix := it.d.st.indexes
	if ix == nil || it.d.db != 0 {
		return 0
	}
	key := it.key()
	for _, x := range ix.all {
		if p := x.used(it.d.home.number); p != nil && x.def.Covers(key) {
			bytes += p.Share(key, hash(key, ix.st.layout.HashKey))
		}
	}
	return bytes
}

// buildSlice implements Space.BuildIndexes for one store.
func (ix *indexes) buildSlice(now Millis) (more bool) {
	shards := ix.st.shards
	for work := 0; ix.unbuilt < len(ix.all)*len(shards); ix.unbuilt++ {
		x, shard := ix.all[ix.unbuilt/len(shards)], ix.unbuilt%len(shards)
		if !shards[shard].present() {
			continue
		}
		for _, home := range shards[shard].homes {
			for p := x.part(home.number); p.position < scanEnd; work += ix.build(x, home, now) {
				if work >= search.SliceWork {
					return true
				}
			}
		}
	}
	return false
}

const (
	buildKeys    = 16  // keys visited in one call to build
	keyVisitWork = 150 // cost of visiting a key, in the same unit as search.SliceWork
)

// build continues the walk over a shard's keys, and returns the work done. Keys that change during the build are
// indexed immediately, wherever the walk is.
func (ix *indexes) build(x *storeIndex, home *shard, now Millis) (work int) {
	p := x.part(home.number)
	ix.source.now = now
	p.position, _ = home.dict(0).scan(scan{from: p.position, limit: buildKeys, now: now}, func(key []byte, it item) {
		work += keyVisitWork
		if it.kind() != KindString && x.def.Covers(key) {
			work += p.Backfill(&ix.reader, key)
		}
	})
	ix.recount(p)
	return work + buildKeys*keyVisitWork
}

// Prefixes returns the key prefixes that the index covers. There is always at least one, and the empty prefix covers
// all keys.
func (x *Index) Prefixes() []string { return x.def.Prefixes() }

// indexSource implements search.Source for one store's database 0 at a fixed time.
type indexSource struct {
	space Space
	now   Millis
	it    item            // the open key's item; zero if the key does not exist
	hash  types.Container // the item's container, if isHash
	uses  uint64
}

func (s *indexSource) Open(key []byte) search.Value {
	k := s.space.layout.Key(key)
	v := search.Value{KeyHash: k.Hash}
	var found bool
	if s.it, found = s.space.findAt(0, &k, s.now); !found {
		return v
	}
	v.Deadline = s.it.deadline()
	if s.isHash() {
		s.hash = s.it.hash()
		v.Type, v.Fields = search.Hash, s.hash.Len()
		if _, end := s.it.fieldDeadlines(); end != 0 && lives(v.Deadline, end) {
			v.Deadline = end
		}
	} else if text, ok := s.it.moduleBytes(json.Type); ok {
		v.Type, v.JSON = search.JSON, text
	}
	return v
}

func (s *indexSource) Expect(keys [][]byte) { s.stage(keys) }

func (s *indexSource) stage(keys [][]byte) []staged {
	var w *stages
	for _, key := range keys {
		k := s.space.layout.Key(key)
		w = &s.space.store(&k).stages
		w.addKey(&s.space, 0, &k)
	}
	if w == nil {
		return nil
	}
	return w.walk()
}

// ExpectWhole loads the start of each value, and a line from each of its memory pages, so that the TLB misses overlap.
func (s *indexSource) ExpectWhole(keys [][]byte) {
	const stride, maxBytes = 2 << 10, 16 << 10
	found := s.stage(keys)
	for i := range found {
		if e := &found[i]; !e.d.st.compressed(e.place) {
			value := e.d.st.value(e.place)
			prefetch.Slice(value[:min(len(value), stride)])
			for at := min(len(value), maxBytes) - 1; at > stride; at -= stride {
				prefetch.Value(&value[at])
			}
		}
	}
}

func (s *indexSource) isHash() bool { return s.it.ok() && s.it.kind().named() == KindHash }

func (s *indexSource) Field(name []byte) (value []byte, deadline Millis, ok bool) {
	if !s.isHash() {
		return nil, 0, false
	}
	return getField(&s.hash, name, s.now)
}

func (s *indexSource) EachField(visit func(name, value []byte) bool) {
	if !s.isHash() {
		return
	}
	v := &s.hash
	if !v.Expiring() {
		v.AsHash().Each(0, v.Len(), visit)
		return
	}
	h := v.AsExpiringHash()
	h.Each(0, h.Fields(), func(name, value []byte, deadline Millis) bool {
		return !lives(deadline, s.now) || visit(name, value)
	})
}

func (s *indexSource) Touch() {
	s.uses++
	if s.it.ok() {
		s.it.lookAlone(&Call{Now: s.now, Seed: s.uses}, s.it.key())
	}
}
