package cache

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// taken has the items that a cut has returned, by database and key.
type taken []map[string]copied

type copied struct {
	value    string
	deadline Millis
}

func nothingTaken(databases int) taken {
	all := make(taken, databases)
	for db := range all {
		all[db] = map[string]copied{}
	}
	return all
}

func (all taken) add(t testing.TB, items *Items) {
	for c := items.Cursor(); c.Next(); {
		_, twice := all[c.DB][string(c.Key)]
		require.False(t, twice, "%s is in the cut twice", c.Key)
		all[c.DB][string(c.Key)] = copied{string(c.Value), c.Deadline}
	}
}

// present returns all items that are in the keyspace now, expired ones included.
func (p *pair) present() taken {
	all := nothingTaken(p.real.layout.Databases)
	for sh := range p.space.eachHome {
		for _, d := range sh.dicts {
			if d == nil {
				continue
			}
			for pn := range d.eachPage {
				for i := range d.st.pages.at(pn).each {
					it := d.item(pn, i)
					var tmp [32]byte
					all[d.db][string(it.key())] = copied{string(it.bytes(&tmp)), it.deadline()}
				}
			}
		}
	}
	return all
}

// inShard returns the items of one shard.
func (all taken) inShard(l *Layout, shard int) taken {
	some := nothingTaken(len(all))
	for db := range all {
		for key, it := range all[db] {
			if l.Shard(Slot([]byte(key))) == shard {
				some[db][key] = it
			}
		}
	}
	return some
}

// runningCut is a cut with the items that it must return and those that it has returned.
type runningCut struct {
	*Cut
	want, got taken
}

func (p *pair) begin(shard int) *runningCut {
	c := &runningCut{want: p.present(), got: nothingTaken(p.real.layout.Databases)}
	if shard < 0 {
		c.Cut = p.space.Cut()
	} else {
		c.want = c.want.inShard(&p.real.layout, shard)
		c.Cut = p.space.CutShard(shard)
	}
	return c
}

// step takes a few pages, or a whole slice.
func (c *runningCut) step(t testing.TB, owner int, whole bool) {
	p := &c.parts[owner]
	if p.ended {
		return
	}
	var items Items
	if whole {
		c.Step(owner, &items)
	} else {
		p.walk(&items, 100)
	}
	c.got.add(t, &items)
}

func (c *runningCut) ended() bool {
	for owner := range c.parts {
		if !c.parts[owner].ended {
			return false
		}
	}
	return true
}

// finish steps the cut to its end and compares the items.
func (c *runningCut) finish(t testing.TB) {
	for owner := range c.parts {
		for !c.parts[owner].ended {
			c.step(t, owner, true)
		}
		_, _, copied := c.Progress(owner)
		require.Zero(t, copied)
	}
	require.Equal(t, c.want, c.got)
}

// A cut returns the items that existed at its beginning, whatever changes between its steps, and whatever other cuts of
// the same shards are under way.
func TestCutsHaveTheItemsOfTheirBeginning(t *testing.T) {
	for seed := range simtest.Rounds(*seeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 3))
			p := newPair(t, Layout{Shards: 4, Owners: 2, Databases: 2})
			if seed%4 == 3 {
				p.restless()
			}
			v := func() []byte { return bytes.Repeat([]byte{byte(r.Uint32())}, size(r)) }
			name := func() string { return "k" + strconv.Itoa(r.IntN(3000)) }
			for range 4000 {
				p.step(opSet, r.IntN(2), 0, name(), "", v(), 0, r.Int64N(2)*r.Int64N(10_000))
			}
			var cuts []*runningCut
			for range simtest.Rounds(6000) {
				op := r.IntN(opFlush)
				if seed%2 == 1 && r.IntN(2) == 0 {
					op = opRemove // shrink, so that pages merge
				}
				p.step(op, r.IntN(2), r.IntN(2), name(), name(), v(), r.IntN(50), r.Int64N(2)*r.Int64N(10_000))
				if r.IntN(700) == 0 {
					p.step(opFlush+r.IntN(21)/10, r.IntN(2), 0, "", "", nil, r.IntN(4), 0)
				}
				p.now += r.Int64N(10)
				if len(cuts) < 4 && r.IntN(200) == 0 {
					cuts = append(cuts, p.begin(r.IntN(5)-1))
				}
				for _, c := range cuts {
					if r.IntN(50) == 0 {
						c.step(t, r.IntN(2), r.IntN(10) == 0)
					}
				}
				cuts = slices.DeleteFunc(cuts, func(c *runningCut) bool {
					if c.ended() {
						c.finish(t)
						return true
					}
					if r.IntN(10_000) != 0 {
						return false
					}
					for owner := range c.parts { // it is ended early
						c.End(owner)
					}
					return true
				})
			}
			for _, c := range cuts {
				c.finish(t)
			}
			for _, st := range p.real.stores {
				require.Empty(t, st.cuts)
			}
			p.all()
		})
	}
}

// Replicas differ in their hash keys, in the times of the last accesses, in encodings, and in the history of their pages.
func TestReplicasAgreeOnTheStateOfAShard(t *testing.T) {
	state := func(p *pair, shard int) (sum uint64) {
		c := p.space.CutShard(shard)
		for done := false; !done; {
			var items Items
			done = c.Step(p.real.layout.Owner(shard), &items)
			sum += items.State()
		}
		return sum
	}
	p := newPair(t, Layout{Shards: 2, Owners: 2, Databases: 2, HashKey: [2]uint64{1, 2}})
	q := newPair(t, Layout{Shards: 2, Owners: 1, Databases: 2, HashKey: [2]uint64{3, 4}})
	assert.Zero(t, state(p, 0))
	for i := range 3000 {
		p.step(opSet, i%2, 0, fmt.Sprint(i), "", fmt.Append(nil, i), 0, int64(i%3))
		p.now += 1000
	}
	for i := 4999; i >= 0; i-- {
		q.step(opSetText, i%2, 0, fmt.Sprint(i), "", fmt.Append(nil, i), 0, 0)
	}
	for i := range 5000 {
		if i >= 3000 {
			q.step(opRemove, i%2, 0, fmt.Sprint(i), "", nil, 0, 0)
		} else if ttl := int64(i % 3); ttl != 0 {
			q.now = testNow + int64(i)*1000
			q.step(opDeadline, i%2, 0, fmt.Sprint(i), "", nil, 0, ttl)
		}
	}
	same := state(p, 1)
	assert.Equal(t, state(p, 0), state(q, 0))
	assert.Equal(t, same, state(q, 1))

	name := "1"
	if p.key(name).Shard != 1 {
		name = "3"
	}
	require.Equal(t, int32(1), p.key(name).Shard)
	for what, change := range map[string]func(){
		"value":    func() { p.step(opSet, 1, 0, name, "", []byte("x"), 0, 0) },
		"deadline": func() { p.step(opSet, 1, 0, name, "", []byte(name), 0, 9999) },
		"name":     func() { p.step(opRemove, 1, 0, name, "", nil, 0, 0) },
		"database": func() { p.step(opSet, 0, 0, name, "", []byte(name), 0, 0) },
	} {
		change()
		assert.NotEqual(t, same, state(p, 1), "another %s", what)
	}
}

// Clearing a shard visits none of its items. Their memory is freed later, when no cut needs it any more.
func TestAClearedShardIsFreedInSlices(t *testing.T) {
	simtest.Slow(t)
	p := newPair(t, Layout{Shards: 2, Owners: 1, Databases: 1})
	for i := range 20_000 {
		p.set(fmt.Sprint(i), "v")
	}
	before := p.space.Stats()
	c := p.begin(0)
	p.space.ClearShard(0)
	after := p.space.Stats()
	assert.Equal(t, before.Pages, after.Pages)
	assert.Equal(t, before.Databases[0].Keys-p.real.shards[1].dict(0).keys, before.Databases[0].Keys-after.Databases[0].Keys)
	needed := p.space.Stats().SlabUsed
	for p.space.Free() { // it only measures
	}
	assert.Equal(t, needed, p.space.Stats().SlabUsed, "the cut needs everything")
	assert.Equal(t, before.Pages, p.space.Stats().Pages)
	for name := range c.want[0] {
		p.set(name, "after")
	}
	c.finish(t)
	n := 1
	for p.space.Free() {
		n++
		checkKeyspace(t, p.real)
	}
	assert.Greater(t, n, 2)
	checkKeyspace(t, p.real)
	assert.Len(t, p.real.stores[0].vacant, 1)
	assert.Equal(t, before.Databases[0].Keys, p.space.Stats().Databases[0].Keys)
	assert.InDelta(t, before.SlabUsed, p.space.Stats().SlabUsed, 20_000*8)
}

// A cut refers to large values instead of copying them. They must not change when their keys are overwritten.
func TestCutKeepsLargeValues(t *testing.T) {
	p := oneShard(t)
	large := bytes.Repeat([]byte("x"), 2*resp.OwnedBytes)
	p.set("k", string(large))
	c := p.space.Cut()
	it, _ := p.space.find(p.call(0), p.key("k"))
	p.space.setRange(p.call(0), p.key("k"), it, 0, []byte("other"))
	it, _ = p.space.find(p.call(0), p.key("k"))
	p.space.appendString(p.call(0), p.key("k"), it, []byte("more"))
	var items Items
	c.Step(0, &items)
	for c := items.Cursor(); c.Next(); {
		assert.True(t, bytes.Equal(large, c.Value))
	}
	assert.Equal(t, 1, items.Len())
}

func TestLoadRestoresTheKeyspace(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	p, q := newPair(t, Layout{Shards: 4, Owners: 2, Databases: 2}), newPair(t, Layout{Shards: 8, Owners: 1, Databases: 2})
	for range 5000 {
		p.step(opSet, r.IntN(2), 0, "k"+strconv.Itoa(r.IntN(3000)), "", make([]byte, size(r)), 0, r.Int64N(2)*r.Int64N(10_000))
	}
	for _, n := range []string{"0", "-1", "007", "+5", "9223372036854775807", "", "3000000000"} {
		p.set("number"+n, n)
	}
	c := p.space.Cut()
	for owner := range c.parts {
		for done := false; !done; {
			var items Items
			done = c.Step(owner, &items)
			q.space.Notify(EveryEvent)
			require.NoError(t, q.space.Load(&items, q.now))
			require.False(t, q.space.HasEvents(), "as in Redis, loading causes no events")
		}
	}
	assert.Equal(t, p.present(), q.present())
	checkKeyspace(t, q.real)
	var again Items
	again.Add(0, []byte("number007"), nil, 0)
	assert.EqualError(t, q.space.Load(&again, q.now), `key "number007" is there twice in database 0`)
}

func TestReadsCopyNothingForACut(t *testing.T) {
	p := oneShard(t)
	for i := range 1000 {
		p.space.set(p.call(0), p.key(fmt.Sprint(i)), []byte("v"), p.now+1000)
	}
	c := p.space.Cut()
	for i := range 1000 {
		p.space.lookupRead(p.call(0), p.key(fmt.Sprint(i)))
		p.space.remove(p.call(0), p.key(fmt.Sprint("not", i)))
	}
	p.now += 2000
	p.space.Due(p.now, 5000, func(int, []byte, Millis) {})
	p.space.random(p.call(0))
	assert.Empty(t, c.parts[0].waiting)
}

// A merge empties both pages, so both must be copied, although items were deleted from only one of them.
func TestCutCopiesBothPagesOfAMerge(t *testing.T) {
	p := oneShard(t)
	for i := range splitAt + 1 {
		p.set(fmt.Sprint(i), "v")
	}
	d := p.real.shards[0].dict(0)
	require.Equal(t, 2, d.pages)
	c := p.space.Cut()
	for i := 0; d.pages == 2; i++ {
		if k := p.key(fmt.Sprint(i)); d.pageOf(k.Hash) == d.dir[0] {
			p.del(fmt.Sprint(i))
		}
	}
	taken, total, _ := c.Progress(0)
	assert.Equal(t, splitAt+1, taken)
	assert.Equal(t, splitAt+1, total)
}

// FLUSHALL copies nothing for a running cut, so it takes no longer than without one.
func TestACutKeepsFlushedItems(t *testing.T) {
	for name, others := range map[string]int{"only database": 0, "one of two": 1} {
		t.Run(name, func(t *testing.T) {
			p := oneShard(t)
			for i := range 1000 {
				p.set(fmt.Sprint(i), "v")
			}
			for i := range others {
				p.space.set(p.call(1), p.key(fmt.Sprint(i)), nil, 0)
			}
			c := p.begin(-1)
			p.space.flush(0)
			assert.Empty(t, c.parts[0].waiting)
			assert.Zero(t, p.space.count(0))
			assert.Equal(t, others, p.space.count(1))
			checkKeyspace(t, p.real)
			p.set("7", "after")
			c.finish(t)
			checkKeyspace(t, p.real)
		})
	}
}

// BenchmarkCut measures the beginning of a cut, a SET that copies its page for a running cut, and the walk.
func BenchmarkCut(b *testing.B) {
	const keys = 1_000_000
	k := NewKeyspace(Layout{Shards: 16, Owners: 4, Databases: 16, HashKey: [2]uint64{1, 2}})
	s := k.All()
	value := make([]byte, 64)
	names := make([]Key, keys)
	for i := range names {
		names[i] = s.layout.Key(fmt.Appendf(nil, "key:%012d", i))
		s.setText(&Call{}, &names[i], value, 0)
	}
	end := func(c *Cut) {
		for owner := range c.parts {
			c.End(owner)
		}
	}
	b.Run("begin", func(b *testing.B) {
		for b.Loop() {
			end(s.Cut())
		}
	})
	b.Run("walk of 1M items", func(b *testing.B) {
		var items Items
		for b.Loop() {
			c := s.Cut()
			for owner := range c.parts {
				for done := false; !done; {
					items.Reset()
					done = c.Step(owner, &items)
				}
			}
		}
	})
	for _, armed := range []bool{false, true} {
		b.Run(fmt.Sprint("SET, armed ", armed), func(b *testing.B) {
			var c *Cut
			for i := 0; b.Loop(); i++ {
				if armed && i%100_000 == 0 {
					b.StopTimer()
					if c != nil {
						end(c)
					}
					c = s.Cut()
					b.StartTimer()
				}
				s.setText(&Call{}, &names[i*7919%keys], value, 0)
			}
			if c != nil {
				end(c)
			}
		})
	}
}

func TestAWriteDuringACutCopiesOnlyItsItem(t *testing.T) {
	tc, value := newTestClient(t), strings.Repeat("v", 1000)
	for i := range 5000 {
		tc.do("SET", strconv.Itoa(i), value)
	}
	cut := tc.all.Cut()
	for i := range 200 {
		tc.do("SET", strconv.Itoa(i%100), value)
	}
	all := 0
	for owner := range cut.parts {
		taken, _, _ := cut.Progress(owner)
		all += taken
	}
	assert.Equal(t, 100, all)
}

func TestMemoryThatOnlyACutNeedsIsHeldAndNotUsed(t *testing.T) {
	const keys, elements = 40, 20
	for _, tt := range []struct{ add, change string }{
		{"APPEND @ #", "DEL @"}, {"HSET @ # v", "DEL @"}, {"SADD @ #", "DEL @"}, {"ZADD @ 1 #", "DEL @"},
		{"XADD @ * f #", "DEL @"}, {"RPUSH @ #", "LTRIM @ 0 0"}, {"HSET @ # v", "FLUSHDB"}, {"APPEND @ #", "FLUSHDB"},
		{"HSET @ # v", "FLUSHALL"},
	} {
		tc := newTestClient(t)
		run := func(pattern string, times int) {
			for i := range keys * times {
				r := strings.NewReplacer("@", fmt.Sprint("{k}", i%keys), "#", fmt.Sprintf("%0900d", i))
				tc.do(strings.Fields(r.Replace(pattern))...)
			}
			for tc.all.Free() {
			}
		}
		tc.db = 1
		tc.do("SET", "{k}", "stays")
		tc.db = 0
		empty := tc.all.Live()
		run(tt.add, elements)
		data := tc.all.Live() - empty
		cuts := []*Cut{tc.all.Cut(), tc.all.Cut()}
		run(tt.change, 1)
		assert.Less(t, tc.all.Live()-empty, data/4, tt)
		for _, cut := range []*Cut{cuts[1], cuts[0]} {
			assert.Greater(t, tc.all.Held(), data/2, tt)
			assert.Equal(t, keys+1, stepToTheEnd(t, cut), tt)
			assert.Less(t, tc.all.Live()-empty, data/4, tt)
		}
		for tc.all.Free() {
		}
		assert.Zero(t, tc.all.Held(), tt)
	}
}

// stepToTheEnd returns the number of items of a cut, and checks the length of its slices.
func stepToTheEnd(t *testing.T, cut *Cut) (n int) {
	for owner := range cut.parts {
		for done := false; !done; {
			var items Items
			done = cut.Step(owner, &items)
			n += items.Len()
			assert.Less(t, items.Bytes(), 3*longSlice)
		}
	}
	return n
}

func TestAPageOfLongValuesIsTakenInSlices(t *testing.T) {
	for _, added := range []int{0, 2 * pagePlaces} { // these split the page
		tc, value := newTestClient(t), strings.Repeat("v", 100<<10)
		for i := range 60 {
			tc.do("SET", fmt.Sprint("{k}", i), value)
		}
		cut := tc.all.Cut()
		for i := range added {
			tc.do("SET", fmt.Sprint("{k}new", i), "v")
		}
		assert.Equal(t, 60, stepToTheEnd(t, cut))
	}
}
