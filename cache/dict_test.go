package cache

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// A patient client can find such keys with the cursors of SCAN.
func TestTooManyKeysWithSimilarHashesAreRefused(t *testing.T) {
	simtest.Slow(t)
	c := newTestClient(t)
	for _, st := range c.keys.stores {
		st.maxDepth = 2
	}
	refused := "-" + errCrowded + "\r\n"
	there, rest := map[string]bool{}, []string{}
	for i := range 20_000 { // 16 shards x 4 pages x 124
		key := fmt.Sprint("k", i)
		switch got := c.do("SET", key, "v"); got {
		case "+OK\r\n":
			there[key] = true
		default:
			require.Equal(t, refused, got)
			rest = append(rest, key)
		}
	}
	require.Len(t, there, 16*4*splitAt, "every page is full")
	check := func() {
		t.Helper()
		checkKeyspace(t, c.keys)
		assert.Equal(t, fmt.Sprintf(":%d\r\n", len(there)), c.do("DBSIZE"))
	}
	check()

	for _, line := range []string{"APPEND NEW v", "INCR NEW", "INCRBYFLOAT NEW 1", "SETRANGE NEW 1 v", "GETSET NEW v", "MSET k0 w NEW v", "MSETNX NEW v", "COPY k0 NEW", "RENAME k0 NEW", "RENAMENX k0 NEW"} {
		assert.Equal(t, refused, c.do(strings.Fields(strings.ReplaceAll(line, "NEW", rest[0]))...), line)
	}
	assert.Equal(t, "$1\r\nv\r\n", c.do("GET", "k0"), "a refused MSET changes nothing")
	c.db = 1
	require.Equal(t, "+OK\r\n", c.do("SET", rest[0], "v"), "another database has room")
	assert.Equal(t, refused, c.do("MOVE", rest[0], "0"))
	assert.Equal(t, refused, c.do("COPY", rest[0], rest[0], "DB", "0"))
	c.db = 0
	check()

	for _, line := range []string{"SET k0 w", "MSET k0 w k1 w", "RENAME k0 k1", "SET k0 w"} {
		assert.Equal(t, "+OK\r\n", c.do(strings.Fields(line)...), "%s: the keys exist", line)
	}
	check()
	var items Items
	items.Add(0, []byte(rest[0]), []byte("v"), 0)
	assert.ErrorContains(t, c.all.Load(&items, c.now), rest[0])
	for key := range there {
		assert.Equal(t, ":1\r\n", c.do("DEL", key))
	}
	assert.Equal(t, "+OK\r\n", c.do("SET", rest[0], "v"), "deletions have made room")
}

// The replicas of a shard arrange their pages differently. Only the leader decides whether there is room for a key. A follower
// that has none stops, because its items would differ from those of the others.
func TestAcceptedCallsAreNotRefusedForACrowdedPage(t *testing.T) {
	for _, name := range []string{"COPY", "RENAME", "RENAMENX"} {
		c := newTestClient(t)
		for _, st := range c.keys.stores {
			st.maxDepth = 2
		}
		last := ""
		for i := 0; last == ""; i++ {
			if key := fmt.Sprint("k", i); c.do("SET", key, "v") != "+OK\r\n" {
				last = key
			}
		}
		args := [][]byte{[]byte(name), []byte("k0"), []byte(last)}
		call := c.call(c.table.Lookup(args[0]), args, &resp.Reply{})
		assert.Equal(t, Crowded, c.all.Judge(call), name)
		call.Verdict = Accepted
		assert.Panics(t, func() { c.all.Do(call) }, name)
	}
}

func oneShard(t testing.TB) *pair {
	return newPair(t, Layout{Shards: 1, Owners: 1, Databases: 2, HashKey: [2]uint64{3, 4}})
}

func (p *pair) set(key string, v string) { p.space.set(p.call(0), p.key(key), []byte(v), 0) }
func (p *pair) del(key string) bool      { return p.space.remove(p.call(0), p.key(key)) }

func TestPagesSplitAndMerge(t *testing.T) {
	simtest.Slow(t)
	const n = 50_000
	p := oneShard(t)
	for i := range n {
		p.set(fmt.Sprint("k", i), "v")
	}
	checkKeyspace(t, p.real)
	full := p.space.Stats()
	assert.Greater(t, n*100/full.Pages, splitAt*50, "items in 100 pages")
	d := p.real.shards[0].dict(0)
	assert.Less(t, len(d.dir), 8*d.pages, "length of the directory for %d pages", d.pages)
	for i := range n {
		if i%50 != 0 {
			require.True(t, p.del(fmt.Sprint("k", i)))
		}
	}
	checkKeyspace(t, p.real)
	few := p.space.Stats()
	assert.Less(t, few.Pages, full.Pages/8, "pages for a fiftieth of the keys")
	assert.Less(t, few.TableBytes, full.TableBytes/4)
	assert.Less(t, len(d.dir), 16*d.pages, "length of the directory for %d pages", d.pages)
	for i := range n {
		p.del(fmt.Sprint("k", i))
	}
	checkKeyspace(t, p.real)
	assert.Zero(t, p.space.Stats().Pages)
	assert.Zero(t, p.space.Stats().SlabUsed)
}

// When items come and go, the page is reordered in time, so that a search always ends at a control byte that was
// never used.
func TestStaleControlBytesAreCleared(t *testing.T) {
	p := oneShard(t)
	for i := range 80 {
		p.set(fmt.Sprint("k", i), "v")
	}
	for i := range 20_000 {
		require.True(t, p.del(fmt.Sprint("k", i)))
		p.set(fmt.Sprint("k", i+80), "v")
	}
	checkKeyspace(t, p.real)
	stats := p.space.Stats()
	assert.NotZero(t, stats.Reordered)
	assert.Equal(t, 1, stats.Pages)
	for pn := range p.real.shards[0].dict(0).eachPage {
		assert.Less(t, int(p.real.stores[0].head(pn).stale), stale+2)
	}
}

// Keys whose hashes have the same upper half are in the same page. Lookups must distinguish them.
func TestKeysWithEqualHashesAreDistinguished(t *testing.T) {
	p := oneShard(t)
	names := []string{}
	for i := range 100 {
		names = append(names, fmt.Sprint("same", i))
		k := p.key(names[i])
		k.Hash = 0xdeadbeef<<32 | 0x55
		p.space.set(p.call(0), k, []byte{byte(i)}, 0)
	}
	for i, name := range names {
		k := p.key(name)
		k.Hash = 0xdeadbeef<<32 | 0x55
		it, ok := p.space.find(p.call(0), k)
		require.True(t, ok)
		require.Equal(t, []byte{byte(i)}, it.bytes(new([32]byte)))
	}
	// A single call returns all of them, whatever the limit is.
	n := 0
	_, done := p.space.scanShard(scan{limit: 3, now: p.now}, func([]byte, item) { n++ })
	assert.True(t, done)
	assert.Equal(t, 100, n)
}

func TestCreatingAndDeletingAKeyAllocatesNothing(t *testing.T) {
	p := oneShard(t)
	c, k, v := p.call(0), p.key("only"), []byte("v")
	assert.Zero(t, testing.AllocsPerRun(1000, func() {
		p.space.set(c, k, v, p.now+5)
		p.space.remove(c, k)
	}))
}

func TestOperationsAllocateNothing(t *testing.T) {
	p := newPair(t, Layout{Shards: 4, Owners: 1, Databases: 1})
	const n = 3000
	keys := make([]*Key, n)
	for i := range keys {
		keys[i] = p.key(fmt.Sprint("key:", i))
		p.space.set(p.call(0), keys[i], []byte("1"), p.now+1000)
	}
	c := p.call(0)
	c.Reply = &resp.Reply{}
	values := [][]byte{make([]byte, 64), make([]byte, 70), make([]byte, 1000), make([]byte, 4096), []byte("12345")}
	i := 0
	next := func() *Key { i++; return keys[i%n] }
	for range 2 * len(values) * n { // until every class has enough chunks
		p.space.set(c, next(), values[i%len(values)], 0)
	}
	for name, f := range map[string]func(){
		"set":        func() { p.space.set(c, next(), values[i%len(values)], 0) },
		"deadline":   func() { p.space.set(c, next(), values[0], p.now+int64(i)) },
		"setInteger": func() { p.space.setInteger(c, next(), int64(i), 0) },
		"get": func() {
			c.Reply.Reset()
			it, _ := p.space.lookupRead(c, next())
			it.appendTo(c.Reply)
		},
		"increment": func() {
			it, _ := p.space.find(c, next())
			n, _ := it.integer()
			it.setInteger(n + 1)
		},
		"setRange": func() {
			it, _ := p.space.find(c, next())
			p.space.setRange(c, keys[i%n], it, 3, values[0])
		},
		"random": func() { p.space.random(c) },
		"scan":   func() { p.space.scanShard(scan{shard: i % 4, limit: 10, now: p.now}, func([]byte, item) {}) },
		"due":    func() { p.space.Due(p.now+50, 10, func(int, []byte, Millis) {}) },
	} {
		for range n {
			f()
		}
		assert.Zero(t, testing.AllocsPerRun(n, f), "allocations of %s", name)
	}
}

func TestAShrunkKeyspaceReturnsItsMemory(t *testing.T) {
	simtest.Slow(t)
	p := oneShard(t)
	r := rand.New(rand.NewPCG(1, 1))
	const n = 100_000
	for i := range n {
		p.set(fmt.Sprint("k", i), string(bytes.Repeat([]byte{'v'}, 64)))
	}
	full := p.space.Stats()
	for _, i := range r.Perm(n)[:n*95/100] {
		p.del(fmt.Sprint("k", i))
	}
	few := p.space.Stats()
	checkKeyspace(t, p.real)
	assert.Less(t, few.SlabBytes, full.SlabBytes/5, "memory of a twentieth of the records")
	assert.Less(t, few.SlabBytes, few.SlabUsed*3/2+1<<20)
	assert.NotZero(t, few.Moved)
}

func TestLargeValuesAreKeptAndShared(t *testing.T) {
	p := oneShard(t)
	big := bytes.Repeat([]byte("x"), resp.RecycledBytes+1)
	c := p.call(0)
	r := &resp.Reply{}
	p.space.set(c, p.key("a"), big, 0)
	it, _ := p.space.find(c, p.key("a"))
	assert.Same(t, &big[0], &it.bytes(nil)[0], "kept")
	it.appendTo(r)
	p.space.copyItem(c, p.key("a"), p.key("b"), 0)
	b, _ := p.space.find(c, p.key("b"))
	assert.Same(t, &big[0], &b.bytes(nil)[0], "the copy shares the value")

	p.space.setRange(c, p.key("a"), it, 0, []byte("y"))
	p.space.appendString(c, p.key("b"), b, []byte("tail"))
	assert.Equal(t, byte('x'), big[0], "a value in a reply does not change")
	assert.Contains(t, string(r.AppendTo(nil)), "\r\nxx")
	p.space.move(c, p.key("b"), p.key("c"), 0)

	it, _ = p.space.find(c, p.key("c"))
	before := it.shared()
	p.space.appendString(c, p.key("c"), it, []byte("s"))
	after := it.shared()
	assert.Len(t, before, len(big)+4)
	assert.Equal(t, "tails", string(after[len(big):]))
	checkKeyspace(t, p.real)

	small := make([]byte, resp.OwnedBytes-1)
	p.space.set(c, p.key("d"), small, 0)
	small[0] = 'z'
	it, _ = p.space.find(c, p.key("d"))
	assert.Zero(t, it.bytes(nil)[0], "a value below resp.OwnedBytes is copied")
}

func TestSharedValuesAreNotChanged(t *testing.T) {
	p := oneShard(t)
	arg := make([]byte, resp.OwnedBytes+100)
	for _, change := range []func(c *Call, k *Key, it item){
		func(c *Call, k *Key, it item) { p.space.setRange(c, k, it, 0, []byte("x")) },
		func(c *Call, k *Key, it item) { p.space.appendString(c, k, it, []byte("x")) },
		func(c *Call, k *Key, it item) { p.space.setRange(c, k, it, resp.OwnedBytes, []byte("x")) },
	} {
		c, k := p.call(0), p.key("k")
		p.space.set(c, k, arg[:resp.OwnedBytes], 0)
		it, _ := p.space.find(c, k)
		change(c, k, it)
		assert.NotContains(t, string(arg), "x", "the bytes after the argument do not change either")
	}
}

// Copies of a large value share memory. Appending to one copy must not change the others.
func TestAppendingToACopyLeavesTheOriginal(t *testing.T) {
	p := oneShard(t)
	c := p.call(0)
	p.set("a", string(make([]byte, resp.OwnedBytes)))
	it, _ := p.space.find(c, p.key("a"))
	p.space.appendString(c, p.key("a"), it, []byte("1")) // now its buffer has free capacity
	p.space.copyItem(c, p.key("a"), p.key("b"), 1)
	a, _ := p.space.find(c, p.key("a"))
	b, _ := p.space.findAt(1, p.key("b"), c.Now)
	p.space.appendString(c, p.key("a"), a, []byte("aa"))
	p.space.appendString(&Call{DB: 1, Now: p.now}, p.key("b"), b, []byte("bb"))
	assert.Equal(t, "1aa", string(a.bytes(nil)[resp.OwnedBytes:]))
	assert.Equal(t, "1bb", string(b.bytes(nil)[resp.OwnedBytes:]))
}

// The keys are evenly chosen even if the pages have different depths, so that some cover half as many hashes as
// others.
func TestRandomKeysAreEvenlyChosen(t *testing.T) {
	simtest.Slow(t)
	p := newPair(t, Layout{Shards: 3, Owners: 2, Databases: 1})
	n := 0
	for ; n < 500 || !uneven(p.real.shards[0].dict(0)); n++ {
		p.set(fmt.Sprint("k", n), "v")
	}
	const draws = 200_000
	seen := map[string]int{}
	for range draws {
		key, ok := p.space.random(p.call(0))
		require.True(t, ok)
		seen[string(key)]++
	}
	assert.Len(t, seen, n)
	chi, mean := 0.0, draws/float64(n)
	for _, c := range seen {
		d := float64(c) - mean
		chi += d * d / mean
	}
	assert.InDelta(t, n-1, chi, 6*math.Sqrt(2*float64(n)), "%d keys", n)
}

// Keys with one hash tag fill the pages of their shard, while the other shards have nearly empty pages.
func TestRandomKeysDoNotDependOnHowFullAShardIs(t *testing.T) {
	p := newPair(t, Layout{Shards: 16, Owners: 1, Databases: 1})
	for i := range 100 {
		p.set(fmt.Sprint("{jobs}", i), "v")
		p.set(fmt.Sprint("page", i), "v")
		p.space.set(p.call(0), p.key(fmt.Sprint("{old}", i)), nil, p.now+1)
	}
	p.now += 2
	tagged, seen := 0, map[string]bool{}
	for range 6000 {
		key, _ := p.space.random(p.call(0))
		seen[string(key)] = true
		if key[0] == '{' {
			tagged++
		}
	}
	assert.InDelta(t, 3000, tagged, 300)
	assert.Len(t, seen, 200)
}

// uneven reports whether at least a third of the pages have another depth than the rest.
func uneven(d *dict) bool { return d.deepest > 0 && 3*(d.pages-d.deepest) > d.pages }

func TestRandomFindsTheOnlyValidKey(t *testing.T) {
	p := newPair(t, Layout{Shards: 3, Owners: 1, Databases: 1})
	for i := range 5000 {
		p.space.set(p.call(0), p.key(fmt.Sprint("k", i)), nil, p.now+1)
	}
	p.set("live", "v")
	p.now += 2
	for range 50 {
		key, ok := p.space.random(p.call(0))
		require.True(t, ok)
		require.Equal(t, "live", string(key))
	}
	p.del("live")
	_, ok := p.space.random(p.call(0))
	assert.False(t, ok)
}
