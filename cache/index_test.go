package cache

import (
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// indexClient is a testClient that also runs FT.CREATE, FT.SEARCH and FT.INFO, as a node does.
type indexClient struct {
	*testClient
	indexes  []*Index
	owned    []*Space
	readable func(key []byte) bool

	slice   int             // the work of a slice; 0: the usual one
	between func()          // runs between two slices
	ended   func(shard int) // runs after the last slice in a shard
	slices  int             // of the last search
}

func newIndexClient(t testing.TB, shards int) *indexClient {
	k := NewKeyspace(*(&Layout{Shards: shards, Owners: min(2, shards), Databases: 2, HashKey: [2]uint64{1, 2}}).Fork())
	ic := &indexClient{testClient: &testClient{t: t, keys: k, all: k.All(), table: NewTable(Commands), now: testNow}}
	for owner := range k.layout.Owners {
		ic.owned = append(ic.owned, k.Owned(owner))
	}
	return ic
}

func (ic *indexClient) do(args ...string) string {
	if !strings.HasPrefix(args[0], "FT.") && args[0] != "HELLO" {
		return ic.testClient.do(args...)
	}
	command, r := make([][]byte, len(args)), resp.Reply{Proto: ic.proto}
	for i, arg := range args {
		command[i] = []byte(arg)
	}
	var err error
	switch args[0] {
	case "HELLO":
		ic.proto = int8(args[1][0] - '0')
		r.OK()
	case "FT.CREATE":
		err = ic.create(command, &r)
	default:
		err = ic.search(command, &r)
	}
	if err != nil {
		r.Error(err.Error())
	}
	return string(r.AppendTo(nil))
}

// create replaces an index of the same name.
func (ic *indexClient) create(command [][]byte, r *resp.Reply) error {
	x, err := ParseIndex(command)
	if err == nil {
		ic.indexes = append(slices.DeleteFunc(ic.indexes, func(old *Index) bool { return old.Name() == x.Name() }), x)
		ic.all.SetIndexes(ic.indexes)
		r.OK()
	}
	return err
}

// search runs a search for each owner, and merges their partial results.
func (ic *indexClient) search(command [][]byte, r *resp.Reply) error {
	x := ic.indexes[slices.IndexFunc(ic.indexes, func(x *Index) bool { return x.Name() == string(command[1]) })]
	merged, err := x.Query(command)
	if err != nil {
		return err
	}
	for more := true; more; more = merged.Next() {
		ic.searchRound(x, command, merged)
	}
	for !merged.Finish() {
		if ic.between != nil {
			ic.between()
		}
	}
	merged.Reply(r, 0)
	return nil
}

func (ic *indexClient) searchRound(x *Index, command [][]byte, merged *Query) {
	ic.slices = 0
	for owner, space := range ic.owned {
		q, _ := x.SearchRound(command, merged.Round(), ic.readable)
		if ic.slice != 0 {
			q.s.Slice = ic.slice
		}
		for shard := owner; shard < ic.keys.layout.Shards; shard += len(ic.owned) {
			ic.searchShard(q, space, shard)
		}
		merged.Merge(q.Partial())
	}
}

func (ic *indexClient) searchShard(q *Search, space *Space, shard int) {
	for done := false; !done; {
		if done = q.Step(space, shard, ic.now); done && ic.ended != nil {
			ic.ended(shard)
		}
		if q.Busy() {
			ic.slices++
			if ic.between != nil {
				ic.between()
			}
		}
	}
}

// must runs a command that must not fail, and returns its reply.
func (ic *indexClient) must(args ...string) resp.Value {
	v, _, err := resp.Decode([]byte(ic.do(args...)))
	if err != nil || v.Err() != "" {
		ic.t.Fatalf("%q: %v %v", args, v, err)
	}
	return v
}

// line is must for a line of a script.
func (ic *indexClient) line(line string) resp.Value { return ic.must(words(ic.t, line)...) }

// total returns the number of matches of a query in the index i.
func (ic *indexClient) total(query string) int {
	return int(ic.must("FT.SEARCH", "i", query, "LIMIT", "0", "0").List[0].Int)
}

func (ic *indexClient) build() {
	for ic.all.BuildIndexes(ic.now) {
	}
}

// reload takes a snapshot and installs it.
func (ic *indexClient) reload() {
	var all []*Items
	cut := ic.all.Cut()
	for owner := range ic.owned {
		for done := false; !done; {
			all = append(all, new(Items))
			done = cut.Step(owner, all[len(all)-1])
		}
		cut.End(owner)
	}
	ic.all.Clear()
	ic.build() // so that only the hooks of Load can index the keys
	for _, items := range all {
		require.NoError(ic.t, ic.all.Load(items, ic.now))
	}
}

// evict evicts keys of an owner until they have some bytes by the estimate of Coldest, which it returns.
func (ic *indexClient) evict(owner int, bytes int64) int64 {
	var victims []Victim
	ic.seed++
	estimate := ic.owned[owner].Coldest(AllShards, ic.now, ic.seed, 0, bytes, func(v Victim) {
		v.Key = slices.Clone(v.Key)
		victims = append(victims, v)
	})
	for _, v := range victims {
		ic.own(&Evict, v.DB, string(v.Key), strconv.FormatInt(v.Deadline, 10))
	}
	return estimate
}

// own runs a command of the shard actor.
func (ic *indexClient) own(cmd *Command, db int, args ...string) {
	command := [][]byte{[]byte(cmd.Name)}
	for _, arg := range args {
		command = append(command, []byte(arg))
	}
	c := ic.call(cmd, command, &resp.Reply{})
	c.DB = db
	ic.all.Do(c)
}

func vectorBlob(components ...float32) string {
	var b []byte
	for _, x := range components {
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(x))
	}
	return string(b)
}

func TestSearchScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/search/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			s, ic := readScript(t, file), newIndexClient(t, 4)
			for i, e := range s {
				got := e.play(t, ic)
				for j, reply := range got { // memory is not a part of the protocol
					if before, after, ok := strings.Cut(reply, "+total_index_memory_sz_mb "); ok {
						got[j] = before + after[strings.Index(after, "+geoshapes"):]
					}
				}
				if *rewrite {
					s[i].replies = got
					continue
				}
				assert.Equal(t, strings.Join(e.replies, "\n"), strings.Join(got, "\n"), "replies to\n%s", strings.Join(e.commands, "\n"))
			}
			if *rewrite {
				require.NoError(t, os.WriteFile(file, []byte(s.String()), 0o644))
			}
		})
	}
}

// fillDocuments creates hashes with a tag, a number, some words and a vector.
func (ic *indexClient) fillDocuments(from, to int) {
	for i := from; i < to; i++ {
		ic.do("HSET", "d:"+strconv.Itoa(i), "t", "tag"+strconv.Itoa(i%100), "n", strconv.Itoa(i),
			"w", fmt.Sprintf("word%d other%d common text", i, i%7), "v", vectorBlob(slices.Repeat([]float32{float32(i)}, 32)...))
	}
}

const documentIndex = "FT.CREATE i PREFIX 1 d: SCHEMA t TAG n NUMERIC w TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 32 DISTANCE_METRIC L2"

func TestIndexMemoryCountsAndIsFreed(t *testing.T) {
	ic := newIndexClient(t, 2)
	ic.fillDocuments(0, 1000)
	used, live := ic.all.Used(), ic.all.Live()
	ic.line(documentIndex)
	ic.build()
	full := ic.all.Stats().IndexBytes
	assert.Greater(t, full, 1000*32*4)
	assert.Equal(t, used+full, ic.all.Used())
	assert.Equal(t, live+full, ic.all.Live())

	for i := range 1000 {
		if i%10 != 0 {
			ic.do("DEL", "d:"+strconv.Itoa(i))
		}
	}
	assert.Less(t, ic.all.Stats().IndexBytes, full/5, "a tenth of the documents remain")
	assert.Equal(t, 100, ic.total("common"))

	ic.do("FLUSHALL")
	assert.Zero(t, ic.all.Stats().IndexBytes)
	ic.fillDocuments(0, 10)
	ic.all.SetIndexes([]*Index{})
	assert.Zero(t, ic.all.Stats().IndexBytes)
}

func TestVictimsIncludeTheirShareOfTheIndex(t *testing.T) {
	ic := newIndexClient(t, 1)
	ic.line(documentIndex)
	ic.fillDocuments(0, 2000)
	before, estimate := ic.all.Live(), int64(0)
	for ic.all.Live() > before/2 {
		estimate += ic.evict(0, 4096)
	}
	assert.InEpsilon(t, before-ic.all.Live(), estimate, 0.15)
	assert.Equal(t, int(ic.must("DBSIZE").Int), ic.total("common"))
}

func TestAnEqualDefinitionKeepsItsContents(t *testing.T) {
	ic := newIndexClient(t, 2)
	ic.line(documentIndex)
	ic.fillDocuments(0, 300)
	ic.build()
	bytes := ic.all.Stats().IndexBytes
	ic.line(documentIndex)
	assert.Equal(t, bytes, ic.all.Stats().IndexBytes)
	assert.False(t, ic.all.BuildIndexes(ic.now))

	ic.line("FT.CREATE i SCHEMA n NUMERIC")
	assert.Zero(t, ic.all.Stats().IndexBytes)
	assert.True(t, ic.all.BuildIndexes(ic.now), "300 keys need several slices")
	assert.Equal(t, 10, ic.total("@n:[0 9]"))
}

func TestASearchFailsIfItsIndexIsDropped(t *testing.T) {
	ic := newIndexClient(t, 2)
	ic.line(documentIndex)
	ic.fillDocuments(0, 100)
	ic.slice, ic.between = 1000, func() { ic.all.SetIndexes(nil) }
	assert.Equal(t, "-Unknown index name\r\n", ic.do("FT.SEARCH", "i", "*"))
}

func TestASearchEndsAlthoughEverythingChangesBetweenItsSlices(t *testing.T) {
	ic := newIndexClient(t, 1)
	ic.line("FT.CREATE i SCHEMA n NUMERIC")
	writes := 0
	ic.slice, ic.between = 2000, func() {
		require.Less(t, ic.slices, 10)
		for range 2100 { // more than an index remembers
			ic.do("HSET", strconv.Itoa(writes%300), "n", strconv.Itoa(writes))
			writes++
		}
	}
	ic.between()
	ic.build()
	var newest string
	ic.ended = func(int) { newest = strconv.Itoa(writes - 1) }
	reply := ic.line("FT.SEARCH i * SORTBY n DESC LIMIT 0 1")
	assert.Equal(t, `[:300 "299" ["n" "`+newest+`"]]`, reply.String())
	assert.Greater(t, ic.slices, 1)
}

func TestASearchCountsAsAUseOfItsHits(t *testing.T) {
	ic := newIndexClient(t, 1)
	ic.line(documentIndex)
	ic.fillDocuments(0, 10)
	ic.now += 60_000
	ic.line(`FT.SEARCH i "@n:[3 +inf]" LIMIT 0 1`)
	assert.EqualValues(t, 0, ic.line("OBJECT IDLETIME d:3").Int)
	assert.EqualValues(t, 60, ic.line("OBJECT IDLETIME d:4").Int)
}

func TestASearchReadsNoHitThatTheNextShardReplaces(t *testing.T) {
	ic := newIndexClient(t, 16)
	ic.line(documentIndex)
	ic.fillDocuments(0, 100)
	ic.build()
	ic.now += 60_000
	ic.line("FT.SEARCH i * LIMIT 0 1")
	read := 0
	for i := range 100 {
		if ic.must("OBJECT", "IDLETIME", "d:"+strconv.Itoa(i)).Int == 0 {
			read++
		}
	}
	assert.Equal(t, len(ic.owned), read)
}

func TestASearchReadsLargeHitsInSlices(t *testing.T) {
	for on, write := range map[string][]string{
		"HASH": slices.Concat([]string{"HSET", ""}, strings.Fields(numbersUpTo(6000, " "))),
		"JSON": {"JSON.SET", "", "$", "[" + numbersUpTo(60_000, ",") + "]"},
	} {
		ic := newIndexClient(t, 1)
		ic.line("FT.CREATE i ON " + on + " SCHEMA $.t TAG")
		for i := range 5 {
			write[1] = strconv.Itoa(i)
			ic.must(write...)
		}
		ic.build()
		ic.line("FT.SEARCH i *")
		assert.GreaterOrEqual(t, ic.slices, 4, on)
	}
}

func numbersUpTo(n int, separator string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strconv.Itoa(i)
	}
	return strings.Join(all, separator)
}

func TestALargeHashIsIndexedWhenItsLastPartIsLoaded(t *testing.T) {
	ic := newIndexClient(t, 1)
	create, set := []string{"FT.CREATE", "i", "SCHEMA"}, []string{"HSET", "h"}
	for i := range 40 {
		create = append(create, "f"+strconv.Itoa(i), "TAG")
		set = append(set, "f"+strconv.Itoa(i), "x,"+strings.Repeat("y", 8000))
	}
	ic.must(create...)
	ic.must(set...)
	ic.reload()
	for i := range 40 {
		assert.Equal(t, 1, ic.total(fmt.Sprintf("@f%d:{x}", i)), "field %d", i)
	}
}

func TestAPathWithoutADotNeverMakesADocumentTooLargeToIndex(t *testing.T) {
	ic, text := newIndexClient(t, 1), strings.Repeat("x", 5<<20)
	ic.must(strings.Fields("FT.CREATE dotless ON JSON SCHEMA $a AS a TEXT $.b AS b TEXT $.t AS t TAG")...)
	ic.must(strings.Fields("FT.CREATE dotted ON JSON SCHEMA $.a AS a TEXT $.b AS b TEXT $.t AS t TAG")...)
	ic.must("JSON.SET", "large", "$", `{"a":"`+text+`","b":"`+text+`","t":"red"}`)
	ic.must("JSON.SET", "small", "$", `{"a":"tea"}`)
	assert.Equal(t, "*2\r\n:1\r\n$5\r\nlarge\r\n", ic.do("FT.SEARCH", "dotless", "@t:{red}", "NOCONTENT"))
	assert.Equal(t, "*2\r\n:1\r\n$5\r\nsmall\r\n", ic.do("FT.SEARCH", "dotless", "tea", "NOCONTENT"))
	assert.Equal(t, "*1\r\n:0\r\n", ic.do("FT.SEARCH", "dotted", "@t:{red}", "NOCONTENT"))
}

func TestCopiesFromAnOriginLeaveTheIndexWithTheKeyspace(t *testing.T) {
	ic := newIndexClient(t, 1)
	ic.line("FT.CREATE i SCHEMA t TAG")
	ic.build()
	for _, key := range []string{"outdated", "stale"} {
		ic.own(&Load, 0, key, "0", "hash", "t", "x")
	}
	ic.line("HSET written t x")
	require.Equal(t, 3, ic.total("@t:{x}"))

	outdated, written := ic.keys.layout.Key([]byte("outdated")), ic.keys.layout.Key([]byte("written"))
	ic.all.Outdate(&outdated, ic.now, ic.now+1000)
	assert.Equal(t, 2, ic.total("@t:{x}"))
	ic.all.MakeStale(ic.now, func([]byte, Millis) (Millis, bool) { return ic.now + 1000, true })
	assert.Equal(t, 1, ic.total("@t:{x}"))
	ic.all.Expire(&written, ic.now, ic.now+5)
	ic.now += 5
	assert.Equal(t, 0, ic.total("@t:{x}"))
}

func TestFailuresNameOnlyKeysThatTheUserMayRead(t *testing.T) {
	ic := newIndexClient(t, 2)
	ic.line("FT.CREATE i SCHEMA n NUMERIC")
	ic.line("HSET secret n many")
	ic.line("HSET public n 1")
	ic.line("HSET private n 2")
	assert.Contains(t, ic.line("FT.INFO i").String(), "secret")
	ic.readable = func(key []byte) bool { return string(key) == "public" }
	info := ic.line("FT.INFO i").String()
	assert.NotContains(t, info, "secret")
	assert.Contains(t, info, "+num_docs :1 ")
}

func TestWritesOutsideAnIndexDoNotAllocate(t *testing.T) {
	ic := newIndexClient(t, 2)
	ic.line(documentIndex)
	ic.fillDocuments(0, 10)
	for _, key := range []string{"other", "d:1"} { // the second write changes no indexed field
		var r resp.Reply
		args := [][]byte{[]byte("HINCRBY"), []byte(key), []byte("count"), []byte("1")}
		c := ic.call(ic.table.Resolve(args, &r), args, &r)
		assert.Zero(t, testing.AllocsPerRun(50, func() { r.Reset(); ic.all.Do(c) }), key)
	}
}
