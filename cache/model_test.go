package cache

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/internal/slab"
	"duva/resp"
)

// model is a simple version of the storage, made of maps and byte slices. The tests compare the real storage with
// it.
type model struct {
	layout Layout
	dbs    []map[string]*modelItem
}

type modelItem struct {
	value    []byte
	isInt    bool
	raw      bool
	deadline Millis
	used     Millis
}

func newModel(l Layout) *model {
	m := &model{layout: l, dbs: make([]map[string]*modelItem, l.Databases)}
	for i := range m.dbs {
		m.dbs[i] = map[string]*modelItem{}
	}
	return m
}

func (m *model) find(db int, key string, now Millis) *modelItem {
	it := m.dbs[db][key]
	if it == nil || it.deadline != 0 && it.deadline <= now {
		return nil
	}
	return it
}

func (m *model) set(db int, key string, v []byte, deadline, now Millis) {
	n, err := strconv.ParseInt(string(v), 10, 64)
	isInt := err == nil && strconv.FormatInt(n, 10) == string(v)
	m.dbs[db][key] = &modelItem{value: bytes.Clone(v), isInt: isInt, deadline: deadline, used: now}
}

func (m *model) setRange(db int, key string, off int, v []byte, now Millis) int {
	it := m.find(db, key, now)
	if it == nil {
		it = &modelItem{}
		m.dbs[db][key] = it
	}
	if n := off + len(v) - len(it.value); n > 0 {
		it.value = append(it.value, make([]byte, n)...)
	}
	copy(it.value[off:], v)
	it.isInt, it.raw, it.used = false, true, now
	return len(it.value)
}

func (m *model) remove(db int, key string, now Millis) bool {
	live := m.find(db, key, now) != nil
	delete(m.dbs[db], key)
	return live
}

func (m *model) copyItem(db int, from, to string, toDB int, now Millis) {
	it := m.find(db, from, now)
	if it == nil || db == toDB && from == to {
		return
	}
	c := *it
	c.value = bytes.Clone(it.value)
	c.used = now
	m.dbs[toDB][to] = &c
}

func (it *modelItem) encoding() string {
	switch {
	case it.isInt:
		return "int"
	case it.raw || len(it.value) > 44:
		return "raw"
	}
	return "embstr"
}

// pair runs the same operations on the real storage and on the model.
type pair struct {
	t     testing.TB
	real  *Keyspace
	space *Space
	model *model
	now   Millis
	seed  uint64

	between func() // runs before each step; may be nil
}

func newPair(t testing.TB, l Layout) *pair {
	k := NewKeyspace(l)
	k.All().SetRecycler(new(scrubber))
	return &pair{t: t, real: k, space: k.All(), model: newModel(l), now: testNow}
}

// restless makes chunks small and moves records whenever a cell is released. Normally moves begin only with
// hundreds of KiB. With restless a few operations reveal a reference to the old position of a record.
func (p *pair) restless() *pair {
	p.real.restless()
	return p
}

func (k *Keyspace) restless() {
	for _, st := range k.stores {
		st.slabs.Full = 4 << 10
		st.slabs.Density = slab.Density{Used: 1, Of: 1, Moves: 8}
	}
}

// call returns a new call. The previous call has ended.
func (p *pair) call(db int) *Call {
	for _, st := range p.real.stores {
		st.slabs.Settle() // Space.run does the same
		st.free(1)
	}
	p.seed++
	return &Call{DB: db, Now: p.now, Seed: p.seed}
}

func (p *pair) key(s string) *Key {
	k := p.real.layout.Key([]byte(s))
	return &k
}

// step runs one operation. Any numbers are valid.
func (p *pair) step(op, db, toDB int, key, to string, v []byte, off int, ttl Millis) {
	t, s, m, c, k := p.t, p.space, p.model, p.call(db), p.key(key)
	if p.between != nil {
		p.between()
	}
	var deadline Millis
	if ttl != 0 {
		deadline = p.now + ttl
	}
	switch op {
	case opSet:
		s.set(c, k, bytes.Clone(v), deadline)
		m.set(db, key, v, deadline, p.now)
	case opSetText:
		s.setText(c, k, v, deadline)
		m.set(db, key, v, deadline, p.now)
		m.dbs[db][key].isInt = false
	case opSetInteger:
		s.setInteger(c, k, int64(off)<<40, deadline)
		m.set(db, key, strconv.AppendInt(nil, int64(off)<<40, 10), deadline, p.now)
	case opIncrement:
		it, ok := s.find(c, k)
		have := m.find(db, key, p.now)
		require.Equal(t, have != nil, ok, "find %q", key)
		if ok {
			n, isInt := it.integer()
			require.Equal(t, have.isInt, isInt)
			it.setInteger(n + 1)
			have.value, have.isInt, have.raw = strconv.AppendInt(nil, n+1, 10), true, false
		}
	case opRead:
		it, ok := s.lookupRead(c, k)
		have := m.find(db, key, p.now)
		require.Equal(t, have != nil, ok, "find %q", key)
		if ok {
			have.used = p.now
			p.same(key, it, have)
		}
	case opRemove:
		require.Equal(t, m.remove(db, key, p.now), s.remove(c, k), "remove %q", key)
	case opRemoveDue:
		it := m.dbs[db][key]
		due := it != nil && it.deadline != 0 && it.deadline <= p.now
		require.Equal(t, due, s.removeDue(c, k), "remove %q if due", key)
		if due {
			delete(m.dbs[db], key)
		}
	case opDeadline:
		if it, ok := s.find(c, k); ok {
			it.setDeadline(deadline)
			m.find(db, key, p.now).deadline = deadline
		}
	case opAppend:
		it, ok := s.find(c, k)
		n := s.appendString(c, k, it, v)
		if !ok {
			m.set(db, key, v, 0, p.now)
		} else {
			m.setRange(db, key, len(m.find(db, key, p.now).value), v, p.now)
		}
		require.Equal(t, len(m.dbs[db][key].value), n, "append to %q", key)
	case opSetRange:
		it, _ := s.find(c, k)
		require.Equal(t, m.setRange(db, key, off, v, p.now), s.setRange(c, k, it, off, v), "setRange %q", key)
	case opRename:
		s.move(c, k, p.key(to), db)
		if key != to && m.find(db, key, p.now) != nil {
			m.copyItem(db, key, to, db, p.now)
			delete(m.dbs[db], key)
		}
	case opCopy:
		s.copyItem(c, k, p.key(to), toDB)
		m.copyItem(db, key, to, toDB, p.now)
	case opClearShard:
		present := p.real.layout.Present()
		shard := present[off%len(present)]
		s.ClearShard(shard)
		for _, items := range m.dbs {
			for key := range items {
				if p.key(key).Shard == int32(shard) {
					delete(items, key)
				}
			}
		}
	case opFlush:
		s.flush(db)
		clear(m.dbs[db])
	case opFlushAll:
		s.Clear()
		for _, d := range m.dbs {
			clear(d)
		}
	case opSwap:
		s.swap(db, toDB)
		m.dbs[db], m.dbs[toDB] = m.dbs[toDB], m.dbs[db]
	case opRandom:
		got, ok := s.random(c)
		live := 0
		for key := range m.dbs[db] {
			if m.find(db, key, p.now) != nil {
				live++
			}
		}
		require.Equal(t, live > 0, ok, "random")
		if ok {
			require.NotNil(t, m.find(db, string(got), p.now), "random %q", got)
		}
	}
}

const (
	opSet = iota
	opSetText
	opSetInteger
	opIncrement
	opRead
	opRemove
	opRemoveDue
	opDeadline
	opAppend
	opSetRange
	opRename
	opCopy
	opSwap
	opRandom
	opFlush
	opClearShard
	opFlushAll
	opCount
)

func (p *pair) same(key string, it item, want *modelItem) {
	var tmp [32]byte
	got := it.bytes(&tmp)
	if !bytes.Equal(want.value, got) {
		require.Equal(p.t, want.value, got, "value of %q", key)
	}
	type facts struct {
		length         int
		encoding       string
		deadline, idle int64
		kind           Kind
	}
	wanted := facts{len(want.value), want.encoding(), want.deadline, p.now/1000 - want.used/1000, KindString}
	if found := (facts{it.length(), it.encoding(), it.deadline(), it.idle(p.now), it.kind()}); found != wanted {
		require.Equal(p.t, wanted, found, "key %q", key)
	}
}

// all compares the complete contents and checks the invariants.
func (p *pair) all() {
	checkKeyspace(p.t, p.real)
	stats := p.space.Stats()
	for db, want := range p.model.dbs {
		require.Equal(p.t, len(want), p.space.count(db), "keys of database %d", db)
		expires, sum := 0, int64(0)
		for key, w := range want {
			it, ok := p.space.findAt(db, p.key(key), p.call(db).Now)
			require.Equal(p.t, p.model.find(db, key, p.now) != nil, ok, "%q exists", key)
			if ok {
				p.same(key, it, w)
			}
			if w.deadline != 0 {
				expires++
				sum += w.deadline - p.now
			}
		}
		require.Equal(p.t, len(want), stats.Databases[db].Keys)
		require.Equal(p.t, expires, stats.Databases[db].Expires)
		require.Equal(p.t, max(0, sum/int64(max(1, expires))), stats.Databases[db].AverageTTL(p.now))
		var got []string
		for shard := range p.real.shards {
			pos, done := uint64(0), false
			for !done {
				pos, done = p.space.scanShard(scan{shard: shard, db: db, from: pos, limit: 10, now: p.now}, func(key []byte, it item) {
					got = append(got, string(key))
				})
			}
		}
		var live []string
		for key := range want {
			if p.model.find(db, key, p.now) != nil {
				live = append(live, key)
			}
		}
		slices.Sort(got)
		slices.Sort(live)
		require.Equal(p.t, live, got, "scan of database %d", db)
	}
	p.allDue()
}

// allDue compares the result of a complete sweep.
func (p *pair) allDue() {
	got := map[string]Millis{}
	for more := true; more; {
		more = p.space.Due(p.now, 7, func(db int, key []byte, deadline Millis) {
			got[fmt.Sprintf("%d %s", db, key)] = deadline
		})
	}
	want := map[string]Millis{}
	for db, items := range p.model.dbs {
		for key, it := range items {
			if it.deadline != 0 && it.deadline <= p.now {
				want[fmt.Sprintf("%d %s", db, key)] = it.deadline
			}
		}
	}
	require.Equal(p.t, want, got, "due at %d", p.now)
}

// The operations use small and large values, several databases and deadlines. The keyspace grows and shrinks.
func TestStorageAgreesWithAModel(t *testing.T) {
	for seed := range simtest.Rounds(*seeds) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			p := newPair(t, Layout{Shards: 1 + r.IntN(5), Owners: 1, Databases: 3, HashKey: [2]uint64{seed, 7}})
			if seed%2 == 0 {
				p.restless()
			}
			p.run(r, simtest.Rounds(6000))
		})
	}
	t.Run("several owners", func(t *testing.T) {
		r := rand.New(rand.NewPCG(99, 1))
		newPair(t, Layout{Shards: 8, Owners: 3, Databases: 4}).run(r, simtest.Rounds(6000))
	})
}

func (p *pair) run(r *rand.Rand, steps int) {
	keys, noise := 1+r.IntN(4000), rand.NewChaCha8([32]byte{})
	name := func() string {
		n := r.IntN(keys)
		s := fmt.Sprintf("key:%d", n)
		if n%97 == 0 {
			s += string(bytes.Repeat([]byte{'k'}, 20*n))
		}
		return s
	}
	var weights [opCount]int
	for op := range weights {
		weights[op] = 1 + r.IntN(20)
	}
	weights[opSet] += 60
	weights[opRandom], weights[opSwap], weights[opFlush], weights[opClearShard], weights[opFlushAll] = 1, 1, 0, 0, 0
	for step := range steps {
		if step%2000 == 1999 {
			p.all()
			weights[opRemove] = r.IntN(200) // sometimes shrink for a while
			weights[opFlush], weights[opClearShard], weights[opFlushAll] = r.IntN(2), r.IntN(2), 0
		}
		p.now += r.Int64N(50)
		op := choose(r, weights[:])
		if op >= opFlush && r.IntN(10) != 0 {
			continue
		}
		var ttl Millis
		if r.IntN(3) == 0 {
			ttl = 1 + r.Int64N(100_000)
		}
		v := make([]byte, size(r))
		_, _ = noise.Read(v)
		if r.IntN(4) == 0 {
			v = strconv.AppendInt(nil, r.Int64()>>r.IntN(64), 10)
		}
		off := r.IntN(100) * r.IntN(200) * (r.IntN(20) / 19)
		p.step(op, r.IntN(len(p.model.dbs))*r.IntN(2), r.IntN(len(p.model.dbs)), name(), name(), v, off, ttl)
	}
	p.all()
	p.now += 1_000_000
	p.all()
	p.space.Clear()
	for _, d := range p.model.dbs {
		clear(d)
	}
	p.all()
	require.Zero(p.t, p.space.Stats().SlabUsed)
	require.Zero(p.t, p.space.Stats().BlobBytes)
}

func choose(r *rand.Rand, weights []int) int {
	sum := 0
	for _, w := range weights {
		sum += w
	}
	n := r.IntN(sum)
	for i, w := range weights {
		if n < w {
			return i
		}
		n -= w
	}
	panic("unreachable")
}

// size returns a random size: mostly small, sometimes near a limit, rarely large.
func size(r *rand.Rand) int {
	switch r.IntN(20) {
	case 0:
		return slab.MaxCell - 30 + r.IntN(60)
	case 1:
		return resp.OwnedBytes - 2 + r.IntN(4)
	case 2:
		return r.IntN(40_000)
	case 3, 4:
		return r.IntN(4000)
	}
	return r.IntN(150)
}

// checkKeyspace checks the invariants that hold between any two calls.
func checkKeyspace(t testing.TB, k *Keyspace) {
	for _, st := range k.stores {
		checkStore(t, st)
	}
}

func checkStore(t testing.TB, st *store) {
	st.slabs.Settle()
	records := map[ref]bool{}
	blobs := map[uint32]bool{}
	pages, arrays, dirBytes, blobBytes := 0, 0, 0, 0
	unused := map[*dict]bool{}
	for _, d := range st.vacant {
		unused[d] = true
	}
	for _, c := range st.cleared {
		unused[c.dict] = true
		dirBytes += 4 * cap(c.dir)
		pages += c.pages
		for e := c.freed; e < len(c.dir); {
			pn := c.dir[e]
			require.Equal(t, c.number, st.head(pn).owner)
			if st.head(pn).deadlines != 0 {
				arrays++
			}
			for _, s := range st.pages.at(pn).each {
				require.False(t, records[s.ref])
				records[s.ref] = true
				collectBlobs(t, st, s, blobs)
			}
			e += 1 << (c.depth() - st.head(pn).depth)
		}
	}
	assert.Len(t, unused, len(st.vacant)+len(st.cleared))
	for number, d := range st.dicts {
		require.Equal(t, uint32(number), d.number)
		if unused[d] {
			require.Nil(t, d.shard)
			require.Zero(t, d.keys)
			continue
		}
		require.Same(t, d, d.home.dict(d.db), "dict %d is in the table of its shard", number)
		checkDict(t, d, records, blobs)
		pages += d.pages
		dirBytes += 4 * cap(d.dir)
		for pn := range d.eachPage {
			if st.head(pn).deadlines != 0 {
				arrays++
			}
		}
	}
	for n := range blobs {
		blobBytes += st.blobs.at(n).memory()
	}
	assert.Equal(t, pages, st.pages.live, "pages")
	assert.Equal(t, arrays, st.deadlines.live, "arrays of deadlines")
	assert.Equal(t, len(blobs), st.blobs.live, "blobs")
	assert.Equal(t, blobBytes, st.blobBytes, "bytes of blobs")
	assert.Equal(t, dirBytes, st.dirBytes, "bytes of directories")
	checkSlabs(t, &st.slabs, records)
	if t.Failed() {
		t.FailNow()
	}
}

// checkDict compares in loops with a plain if before each assertion, because an assertion takes a microsecond also if it holds.
func checkDict(t testing.TB, d *dict, records map[ref]bool, blobs map[uint32]bool) {
	st := d.st
	keys, expires, pages, deepest, sum := 0, 0, 0, 0, deadlineSum{}
	if len(d.dir) > 0 {
		require.Equal(t, len(d.dir), 1<<d.depth(), "length of the directory")
	}
	for e := 0; e < len(d.dir); {
		pn := d.dir[e]
		h, p := st.head(pn), st.pages.at(pn)
		require.LessOrEqual(t, h.depth, d.depth())
		require.Equal(t, d.number, h.owner)
		span := 1 << (d.depth() - h.depth)
		require.Zero(t, e&(span-1), "page %d of depth %d begins at entry %d", pn, h.depth, e)
		for i := range span {
			if d.dir[e+i] != pn {
				require.Equal(t, pn, d.dir[e+i], "page %d of depth %d at entry %d", pn, h.depth, e+i)
			}
		}
		count, stale, due, first := 0, 0, 0, never
		for i := range uint32(pagePlaces) {
			if p.tag(i) == wasUsed {
				stale++
			}
			if !p.used(i) {
				if p.tag(i) >= 2 {
					require.Less(t, p.tag(i), uint64(2))
				}
				continue
			}
			count++
			s := &p.places[i]
			if prefix := s.hash >> (32 - d.depth()) &^ uint32(span-1); prefix != uint32(e) {
				require.Equal(t, uint32(e), prefix, "prefix of a hash in page %d", pn)
			}
			if records[s.ref] {
				require.Fail(t, "a record belongs to two items", "%#x", s.ref)
			}
			records[s.ref] = true
			key := d.item(pn, i).key()
			k := st.layout.Key(key)
			if int(k.Shard) != d.shard.number {
				require.Equal(t, d.shard.number, int(k.Shard), "shard of %q", key)
			}
			if atPage, atPlace, ok := d.find(k.Hash, key); !ok || atPage != pn || atPlace != i {
				require.Fail(t, "an item is not found at its place", "%q is in page %d at %d, but find returns %d at %d", key, pn, i, atPage, atPlace)
			}
			if s.meta&metaDeadline != 0 {
				due++
				at := st.deadline(pn, i)
				first = min(first, at)
				sum.add(at)
			}
			collectBlobs(t, st, s, blobs)
		}
		require.Equal(t, count, int(h.count), "items of page %d", pn)
		require.Equal(t, stale, int(h.stale), "stale bytes of page %d", pn)
		require.Equal(t, due, int(h.due), "deadlines of page %d", pn)
		require.Equal(t, due > 0, h.deadlines != 0, "page %d has an array of deadlines", pn)
		require.LessOrEqual(t, *st.minimum(pn), first, "minimum of page %d", pn)
		require.LessOrEqual(t, count, splitAt)
		if h.depth == d.depth() {
			deepest++
		}
		keys, expires, pages = keys+count, expires+due, pages+1
		e += span
	}
	require.Equal(t, keys, d.keys)
	require.Equal(t, expires, d.expires)
	require.Equal(t, sum, d.deadlines)
	require.Equal(t, pages, d.pages)
	require.Equal(t, deepest, d.deepest, "pages of the directory's depth %d", d.depth())
}

func collectBlobs(t testing.TB, st *store, s *place, blobs map[uint32]bool) {
	b := st.slabs.At(s.ref)
	add := func(n uint32) {
		require.False(t, blobs[n], "blob %d belongs to two records", n)
		blobs[n] = true
	}
	if klen := uint32(read4(b)); klen&keyIsBlob != 0 {
		add(klen &^ keyIsBlob)
	}
	if s.meta&metaBlob != 0 {
		add(uint32(read4(b[4:])))
	}
}

// checkSlabs checks that the records are the only cells in use.
func checkSlabs(t testing.TB, s *slab.Allocator, records map[ref]bool) {
	used := 0
	for r := range records {
		used += s.Size(r)
	}
	require.Equal(t, used, s.Used, "bytes of the records")
}
