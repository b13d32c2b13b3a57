package cache

import (
	"slices"
	"time"

	"duva/cache/internal/json"
	"duva/cache/internal/search"
	"duva/cache/types"
)

// Index is the definition of a search index over the hashes or JSON documents in database 0. It never changes, so all goroutines may
// share it.
//
// The contents of an index are derived from the keys. Each shard has its own, and they are in no log, dump or snapshot. They count as
// used memory, but no command has another effect because of them, so replicas stay equal whatever the state of their indexes.
type Index struct{ def *search.Definition }

// ParseIndex parses a whole FT.CREATE command. It keeps no reference to args. The text of the error is the reply.
func ParseIndex(args [][]byte) (*Index, error) {
	def, err := search.ParseDefinition(args)
	if err != nil {
		return nil, err
	}
	return &Index{def}, nil
}

// Name returns the name of the index.
func (x *Index) Name() string { return x.def.Name }

// Level returns the lowest level of a cluster that can have the index.
func (x *Index) Level() int { return x.def.Level() }

// IdleLimit returns the time without a use after which the index expires, or 0 if it is not TEMPORARY.
func (x *Index) IdleLimit() time.Duration { return x.def.IdleLimit() }

// TakeUse reports whether a query has begun, or a key with a prefix of the index has changed, since the last call.
func (x *Index) TakeUse() bool { return x.def.TakeUse() }

// UnstemmedLanguage returns the LANGUAGE of the index if its texts are not stemmed because of it, and otherwise "".
func (x *Index) UnstemmedLanguage() string { return x.def.UnstemmedLanguage() }

// SetIndexes sets the indexes of all owners of the Space, in a time that does not depend on the number of keys. An index that comes from
// the same command as an existing one keeps its contents. [Space.BuildIndexes] or the first search fills the others.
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

// Indexes reports whether the prefixes of an index cover a key.
func (s *Space) Indexes(key []byte) bool {
	ix := s.stores[0].indexes
	return ix != nil && ix.coverage.Covers(key)
}

// BuildIndexes indexes a slice of the keys that are older than their index, and reports whether more of them remain.
func (s *Space) BuildIndexes(now Millis) (more bool) {
	for _, st := range s.stores {
		if st.indexes != nil && st.indexes.buildSlice(now) {
			return true
		}
	}
	return false
}

// indexes has the contents of all indexes for the shards of one store.
//
// A change of a key is reported in the middle of its command, when the value may be incomplete. So the key is only marked then, and
// indexed when the call ends. Indexing it later would hide its memory from eviction.
type indexes struct {
	st       *store
	all      []*storeIndex
	coverage search.Coverage
	marked   []Key // changed by the present call; they refer to text
	text     []byte
	bytes    int

	// unbuilt is where BuildIndexes continues: all parts before it are built. It counts the shards of all indexes.
	unbuilt int

	source indexSource
	reader search.Reader
}

// storeIndex is one index in one store.
type storeIndex struct {
	def   *search.Definition
	parts []*indexPart // by the number of the home; nil or absent until it is used
}

// indexPart is one index in one shard.
type indexPart struct {
	*search.Index
	position uint64 // of the walk that builds it; scanEnd when it is built
	counted  int    // its part of indexes.bytes
}

func newIndexes(st *store) *indexes {
	ix := &indexes{st: st, source: indexSource{space: Space{layout: st.layout, shards: st.firstShards()}}}
	ix.reader.Source = &ix.source
	return ix
}

// indexBytes returns the memory of the indexes.
func (st *store) indexBytes() int {
	if st.indexes == nil {
		return 0
	}
	return st.indexes.bytes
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
		x.def = wanted.def // an equal one would not report its uses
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

// drop leaves the contents of an index in a shard to the garbage collector.
func (ix *indexes) drop(x *storeIndex, shard int) {
	if p := x.used(shard); p != nil {
		ix.bytes -= p.counted
		ix.st.dropped += uint64(p.counted)
		x.parts[shard] = nil
	}
}

// forgetIndexes must be called when all keys of a database of the shard are deleted or replaced at once. The indexes are built again.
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

// beginEmpty notes that there is nothing to build in some new homes.
func (ix *indexes) beginEmpty(homes []*shard) {
	for _, x := range ix.all {
		for _, home := range homes {
			x.part(home.number).position = scanEnd
		}
	}
}

// move follows a key to another home, and returns the work that it has done.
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

// hand passes the contents of all indexes in a home to a new one.
func (ix *indexes) hand(from, to *shard) {
	for _, x := range ix.all {
		x.parts = reaching(x.parts, to.number)
		x.parts[to.number], x.parts[from.number] = x.parts[from.number], nil
	}
	ix.unbuilt = 0
}

// used returns the contents of the index in a home, or nil.
func (x *storeIndex) used(shard int) *indexPart {
	if shard < len(x.parts) {
		return x.parts[shard]
	}
	return nil
}

func (x *storeIndex) part(shard int) *indexPart {
	if x.used(shard) == nil {
		x.parts = reaching(x.parts, shard)
		x.parts[shard] = &indexPart{Index: search.NewIndex(x.def)}
	}
	return x.parts[shard]
}

// recount must be called after a part has changed.
func (ix *indexes) recount(p *indexPart) {
	bytes := p.Bytes()
	ix.bytes += bytes - p.counted
	ix.st.dropped += uint64(max(0, p.counted-bytes))
	p.counted = bytes
}

// mark notes that the present call changes a key.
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

// keptMarks limits the memory that stays after a call with many or long keys.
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

// update indexes a key with all its fields. Searches deal with expiry, because they know their time.
func (ix *indexes) update(k *Key) {
	ix.source.now = 0
	for _, x := range ix.all {
		if x.def.Covers(k.Bytes) {
			x.def.NoteUse()
			p := x.part(ix.source.space.first(k).home(0, k).number)
			p.Update(&ix.reader, k.Bytes)
			ix.recount(p)
		}
	}
}

// reindex updates the indexes at once, after a change that Space.changed does not report. The value must be complete.
func (st *store) reindex(db int, key []byte) {
	if st.indexes != nil && db == 0 {
		k := st.layout.Key(key)
		st.indexes.update(&k)
	}
}

// indexShare estimates the memory that the indexes free when the item is deleted.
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

// buildSlice is Space.BuildIndexes for one store.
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
	buildKeys   = 16  // that a build visits at once
	skippedWork = 150 // for visiting a key, in the unit of search.SliceWork
)

// build continues the walk over the keys of a shard, and returns the work that it has done. Keys that change meanwhile are indexed at once,
// wherever the walk is.
func (ix *indexes) build(x *storeIndex, home *shard, now Millis) (work int) {
	p := x.part(home.number)
	ix.source.now = now
	p.position, _ = home.dict(0).scan(scan{from: p.position, limit: buildKeys, now: now}, func(key []byte, it item) {
		work += skippedWork
		if it.kind() != KindString && x.def.Covers(key) {
			work += p.Update(&ix.reader, key)
		}
	})
	ix.recount(p)
	return work + buildKeys*skippedWork
}

// Prefixes returns the prefixes of the keys that the index covers. There is at least one, and the empty prefix covers all keys.
func (x *Index) Prefixes() []string { return x.def.Prefixes() }

// indexSource is database 0 of one store at one time, as a search.Source.
type indexSource struct {
	space Space
	now   Millis
	it    item            // of the open key; zero if it does not exist
	hash  types.Container // of the item, if isHash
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

func (s *indexSource) Expect(keys [][]byte) {
	var w *stages
	for _, key := range keys {
		k := s.space.layout.Key(key)
		w = &s.space.store(&k).stages
		w.addKey(&s.space, 0, &k)
	}
	if w != nil {
		w.walk()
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
	h.Each(0, h.Fields(), func(name, value []byte, deadline Millis) bool { return !lives(deadline, s.now) || visit(name, value) })
}

func (s *indexSource) Touch() {
	s.uses++
	if s.it.ok() {
		s.it.lookAlone(&Call{Now: s.now, Seed: s.uses}, s.it.key())
	}
}
