package commandgen

import (
	"bytes"
	"fmt"
	"runtime"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	scripts "duva/cache/script"
	"duva/resp"
)

// These tests run writes as a log entry with a bound does. The entry is admitted with its bound, its arguments and the
// spare memory for working. With all garbage of a command, the heap may grow by heapMultiple times as much, and the
// keys by keysMultiple times the bound and the arguments.
const (
	heapMultiple = 3
	keysMultiple = 2

	bound      cache.Mebibytes = 6
	spareBytes                 = 16 << 20
	boundLevel                 = 10

	valueBytes = 3 << 20 // roughly, of the larger values
	valueKeys  = 12      // together they are far beyond the bound
	chainCalls = 18
	originalDB = Databases // has the values from which each trial begins
)

// shape describes the elements of the values: see Generator.
type shape struct {
	name                string
	size, texts, suffix int
}

var shapes = []shape{{"words", 10_000, 1, 100}, {"integers", 100_000, 0, 0}, {"pages", 700, 1, 4000}}

func TestTheHeapStaysNearTheBoundOfAnEntry(t *testing.T) {
	simtest.Long(t)
	for seed, group := range groups() {
		shapes := shapes
		if slices.Contains([]string{"string", "bitmap", "bloom", "hyperloglog"}, group) {
			shapes = shapes[:1] // their values have no elements
		}
		for turn, shape := range shapes {
			t.Run(group+"/"+shape.name, func(t *testing.T) {
				w := newLargeValues(t, uint64(seed), group, shape)
				for i, r := range rows() {
					anyKey := r.Group == generic && (r.Long || r.Has(cache.Transfers))
					other := !slices.Contains(groups(), r.Group) && seed == 0
					if r.Flags&cache.Write == 0 || r.Group != group && !anyKey && !other {
						continue
					}
					// Commands take turns with the shapes, but those that claim memory in their group get all.
					if (i+seed)%len(shapes) == turn || r.Group == group && (&cache.Call{Cmd: r.Command}).NeedsBound() {
						w.check(r)
					}
				}
			})
		}
	}
}

func TestTheHeapStaysNearTheBoundForTheValuesOfAScript(t *testing.T) {
	simtest.Slow(t)
	for _, body := range []string{
		`all[i] = page .. i`,
		`for j = 1, 100 do all[#all + 1] = j end`,
		`for j = 1, 30 do all[i + j / 32] = j end`,
		`for j = 1, 20 do all = {all} end`,
		`for j = 1, 20 do local before = all all = function() return before end end`,
		`all[i] = coroutine.create(function() end)`,
		`all[i] = page .. i redis.call('SET', i, page)`,
		`page = page .. page if #page > 3e7 then all[i], page = page, 'x' end`,
		`all[i] = page if i == 7000 then page = page:rep(50) for j = 1, i do all[j] = page end
			redis.call('RPUSH', 'list', unpack(all)) end`,
	} {
		r := newReplica(1)
		text := "local all, page = {}, ('x'):rep(2000) for i = 1, 6e4 do " + body + " redis.call('EXISTS', 0) end"
		replies := r.requireNearBound(t, body, []Command{{"eval", text, "0"}})
		assert.Contains(t, replies[0], "script ended", body)
	}
}

// largeValues has two replicas with the same values of a group.
type largeValues struct {
	*Generator
	t        *testing.T
	suffixes []string // of the elements of each value
	fills    []Command

	slicing *replica // has built the values, and runs long commands in slices
	other   *replica // has loaded them, has more owners, and runs each command at once
}

func newLargeValues(t *testing.T, seed uint64, group string, s shape) *largeValues {
	w := &largeValues{Generator: New(seed), t: t, slicing: newReplica(1), other: newReplica(2)}
	w.slicing.pauses = true
	w.now, w.group, w.size, w.textEvery, w.length = startTime, group, s.size, s.texts, valueBytes
	w.choices = map[string]string{"capacity": "100 3000000 60000000", "radius": "100000", "width": "100000",
		"height": "100000", "group": "workers"}
	for i := range valueKeys {
		w.suffixes = append(w.suffixes, w.bytes(s.suffix))
		w.suffix = w.suffixes[i]
		w.fills = append(w.fills, w.fill(valueKey(i))...)
	}
	w.length *= 4 // for offsets
	w.load()
	return w
}

func valueKey(i int) string { return "value:" + strconv.Itoa(i%valueKeys) }

// load gives both replicas their values, and no other keys.
func (w *largeValues) load() {
	w.slicing.do(0, "flushall")
	w.other.do(0, "flushall")
	for _, c := range w.fills {
		w.slicing.do(originalDB, c...)
	}
	for i := range valueKeys {
		payload := decode(w.slicing.do(originalDB, "dump", valueKey(i))).Text
		w.other.do(originalDB, "restore", valueKey(i), "0", string(payload))
		w.slicing.renew(valueKey(i))
		w.other.renew(valueKey(i))
	}
}

// check runs calls of a command alone, in a chain and in a script.
func (w *largeValues) check(r *row) {
	chain := w.chain(r)
	for _, c := range chain[:2] {
		w.slicing.requireNearBound(w.t, c.String(), []Command{c})
		w.undo(w.slicing, c)
	}

	replies := w.slicing.requireNearBound(w.t, r.Name+" in a chain", chain)
	w.undo(w.slicing, chain...)
	if chain[0].Call(table(), w.other.space.Layout()).NeedsBound() {
		for i, reply := range w.other.run(w.other.entry(chain)) {
			require.Equal(w.t, strings.HasPrefix(reply, "-OOM"), strings.HasPrefix(replies[i], "-OOM"),
				"replicas differ at call %d, %s: %q and %q", i, chain[i], reply, replies[i])
		}
		w.undo(w.other, chain...)
	}

	eval := script(chain)
	eval[1] = `local at = 1
		while ARGV[at] do
			local last = at + ARGV[at]
			redis.pcall(unpack(ARGV, at + 1, last))
			at = last + 1
		end`
	w.slicing.requireNearBound(w.t, r.Name+" in a script", []Command{eval})
	w.undo(w.slicing, chain...)
}

// chain returns calls of a command. Each writes to a value or to a new key, and reads values or the key before.
func (w *largeValues) chain(r *row) (chain []Command) {
	previous := valueKey(0)
	for i := range chainCalls {
		w.suffix = w.suffixes[i%valueKeys]
		b := builder{Generator: w.Generator, row: r}
		for b.words == nil || !r.AllowsArity(len(b.words)) {
			b.words, b.repeats = strings.Split(r.Name, "|"), w.pick(1, 1, valueKeys)
			b.addAll(r.arguments)
		}
		call := b.words.Call(table(), w.slicing.space.Layout())
		written := previous
		for k := range call.Keys {
			key := valueKey(i + k)
			switch {
			case call.Alters(k) && (len(call.Keys) > 1 && r.Flags&cache.Module == 0 || i >= valueKeys):
				key = "new:" + strconv.Itoa(i)
				written = key
			case len(call.Keys) == 2 && w.oneIn(2):
				key = previous
			}
			b.words[call.Cmd.KeyAt(call.Args, k)] = key
		}
		chain, previous = append(chain, b.words), written
	}
	return chain
}

// undo reverts the effects of some commands on a replica.
func (w *largeValues) undo(r *replica, commands ...Command) {
	changed := map[string]bool{}
	for _, c := range commands {
		call := c.Call(table(), r.space.Layout())
		if len(call.Keys) == 0 {
			w.load()
			return
		}
		for k, key := range call.Keys {
			if !call.Cmd.Long || call.Alters(k) || call.Cmd.Flags&cache.Module != 0 {
				changed[string(key.Bytes)] = true
			}
		}
	}
	for key := range changed {
		r.renew(key)
	}
}

// replica is a keyspace that can run scripts.
type replica struct {
	space  *cache.Space
	store  *scripts.Store
	pauses bool
	heap   heapPeak
}

const startTime = 1_000_000

func newReplica(owners int) *replica {
	layout := cache.Layout{Shards: 2, Owners: owners, Databases: Databases + 1, HashKey: [2]uint64{uint64(owners)}}
	r := &replica{space: cache.NewKeyspace(layout).All()}
	r.store = scripts.NewStore(cache.NewTable(cache.Commands, scripts.Commands))
	r.store.Logged.Store(true)
	r.store.Count = func(int, *cache.Command, scripts.Outcome) { r.heap.sample() }
	*r.space.Attachment(new(cache.Call)) = scripts.NewEngine(r.store, false)
	return r
}

// do runs a command without a bound.
func (r *replica) do(db int, words ...string) *resp.Reply {
	c := Command(words).Call(r.store.Table, r.space.Layout())
	c.DB, c.Now = db, startTime
	r.space.Do(c)
	return c.Reply
}

// renew gives a key its original value, if it has one.
func (r *replica) renew(key string) {
	for db := range Databases {
		r.do(db, "del", key)
	}
	for r.space.Free() {
	}
	r.do(originalDB, "copy", key, key, "db", "0")
}

// entry returns the calls of a transaction in a log. Like those of a follower, their replies are limited.
func (r *replica) entry(commands []Command) *cache.Batch {
	b, tally, replies := &cache.Batch{Whole: true, Pauses: r.pauses}, new(cache.Tally), new(resp.Bounds)
	replies.Most.Store(resp.PieceBytes)
	for _, command := range commands {
		c := command.Call(r.store.Table, r.space.Layout())
		c.Now, c.Level, c.Bound, c.Tally, c.Verdict = startTime, boundLevel, bound, tally, cache.Accepted
		row, run := *c.Cmd, c.Cmd.Run
		row.Run = func(s *cache.Space, c *cache.Call) {
			run(s, c)
			r.heap.sample()
		}
		c.Cmd, c.Reply.Bounds = &row, replies
		b.Add(c)
	}
	return b
}

// run returns the beginnings of the replies.
func (r *replica) run(b *cache.Batch) (replies []string) {
	first := b.First
	for b.First != nil {
		r.space.Run(b)
	}
	for c := first; c != nil; c = c.Next {
		line, _, _ := bytes.Cut(c.Reply.AppendTo(nil), []byte("\r"))
		replies = append(replies, string(line))
	}
	return replies
}

// requireNearBound runs commands as one entry, and checks the growth of the heap and of the keys.
func (r *replica) requireNearBound(t *testing.T, name string, commands []Command) (replies []string) {
	b, admitted := r.entry(commands), bound.Bytes()
	for _, c := range commands {
		admitted += int64(resp.CommandLen(c.Args()))
	}
	before := r.space.Live()
	r.heap.begin()
	replies = r.run(b)
	peak := r.heap.end()
	for r.space.Free() {
	}
	shown := func(bytes int64) string { return fmt.Sprintf("%s: %d MiB, %d admitted", name, bytes>>20, admitted>>20) }
	if added := int64(r.space.Live() - before); added > keysMultiple*admitted {
		t.Error("the keys have grown too much for " + shown(added))
	}
	if admitted += spareBytes; peak > heapMultiple*admitted {
		t.Error("the heap has grown too much for " + shown(peak))
	}
	return replies
}

// heapPeak measures the growth of a heap whose garbage is collected only between commands. That is an upper bound,
// and does not depend on when the collector runs.
type heapPeak struct {
	measures   bool
	base, live int64 // after the first collection, and after the last one
	allocated  int64 // in all, at the last collection
	peak       int64
}

func heapBytes(name string) int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/" + name + ":bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

func (h *heapPeak) collect() {
	runtime.GC()
	h.live, h.allocated = heapBytes("live"), heapBytes("allocs")
}

func (h *heapPeak) begin() {
	h.collect()
	h.measures, h.base, h.peak = true, h.live, 0
}

func (h *heapPeak) sample() {
	if !h.measures {
		return
	}
	since := heapBytes("allocs") - h.allocated
	if h.peak = max(h.peak, h.live-h.base+since); since > spareBytes/4 {
		h.collect()
	}
}

func (h *heapPeak) end() int64 {
	h.sample()
	h.measures = false
	return h.peak
}
