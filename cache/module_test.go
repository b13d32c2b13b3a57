package cache

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/module"
	"duva/persist/rdb"
	"duva/resp"
)

// A note is a text without exclamation marks, which commands read as a whole. Tiles are bytes that commands change in place.
var noteType, tilesType = testType("test-note", true), testType("test_tile", false)

func init() { moduleTypes = append(moduleTypes, noteType, tilesType) }

func testType(name string, parsed bool) *module.Type {
	t := &module.Type{Name: name, Version: 2, Parsed: parsed,
		Save: func(w *module.Writer, value []byte) {
			w.Double(0.5)
			w.Bytes(value)
		},
		Load: func(dst []byte, r *module.Reader) ([]byte, error) {
			r.Double()
			text := r.Bytes()
			if r.Pause != nil {
				r.Pause(len(text) / 16)
			}
			if bytes.Contains(text, []byte("!")) {
				return nil, errors.New("it is too loud")
			}
			return append(dst, text...), nil
		}}
	return t
}

// opening returns a command that opens its key.
func opening(t *module.Type, run func(*module.Call, module.Value)) func(*Space, *Call) {
	return moduleRun(func(c *module.Call) {
		if v, ok := c.Open(0, t); ok {
			run(c, v)
		}
	})
}

func numberIn(arg []byte) int {
	n, _ := ParseInt(arg)
	return int(n)
}

var testModuleCommands = []Command{
	{Name: "note.append", Syntax: "key text", Long: true, Flags: Write | DenyOOM | Module, KeyAccess: "RW insert", Group: "json",
		Run: opening(noteType, func(c *module.Call, v module.Value) {
			if string(c.Args[2]) == "slow" && c.TakesLong() {
				return
			}
			c.Pause(jobWork)
			text := c.Scratch()
			for part := range slices.Chunk(v.Bytes(), 1<<10) {
				c.Pause(len(part) / 16)
				*text = append(*text, part...)
			}
			*text = append(*text, c.Args[2]...)
			v.Set(*text)
			c.Event(0, "note.append")
			c.Reply.Int(int64(v.Len()))
		})},
	{Name: "note.mget", Syntax: "key [key ...]", Flags: ReadOnly | Module, KeyAccess: "RO access", Run: moduleRun(func(c *module.Call) {
		c.Reply.Array(len(c.Args) - 1)
		for i := range c.Args[1:] {
			if v, ok := c.Find(i, noteType); ok && v.Exists() {
				v.Reply(0, v.Len())
			} else {
				c.Reply.Null()
			}
		}
	})},
	{Name: "note.del", Syntax: "key", Flags: Write | Module, KeyAccess: "RW delete", Run: opening(noteType, func(c *module.Call, v module.Value) {
		v.Delete()
		c.Reply.Bool(v.Exists())
	})},
	{Name: "tiles.set", Syntax: "key offset text", Flags: Write | DenyOOM | Module, KeyAccess: "RW update",
		growth: moduleGrowth(func(c *module.Call) int {
			if v, ok := c.Open(0, tilesType); ok {
				return max(0, numberIn(c.Args[2])-v.Len())
			}
			return 0
		}),
		Run: opening(tilesType, func(c *module.Call, v module.Value) {
			v.Extend(numberIn(c.Args[2]) + len(c.Args[3]))
			module.WriteAt(v, c.Args[3], numberIn(c.Args[2]))
			c.Reply.OK()
		})},
	{Name: "tiles.get", Syntax: "key offset count", Flags: ReadOnly | Module, KeyAccess: "RO access", Run: opening(tilesType, func(c *module.Call, v module.Value) {
		tiles := make([]byte, numberIn(c.Args[3]))
		module.ReadAt(v, tiles, numberIn(c.Args[2]))
		c.Reply.Bulk(tiles)
	})},
}

func newModuleClient(t testing.TB) *testClient {
	tc := newTestClient(t)
	tc.table = NewTable(Commands, testModuleCommands)
	return tc
}

func bulkReply(s string) string { return "$" + strconv.Itoa(len(s)) + "\r\n" + s + "\r\n" }

func TestGeneralCommandsWorkOnValuesOfModules(t *testing.T) {
	for _, length := range []int{1, 5_000, 100_000} {
		tc, text := newModuleClient(t), strings.Repeat("7", length)
		holds := func(key string) {
			t.Helper()
			require.Equal(t, "*1\r\n"+bulkReply(text), tc.do("NOTE.MGET", key))
		}
		tc.do("NOTE.APPEND", "a", "")
		tc.do("EXPIRE", "a", "100")
		tc.do("NOTE.APPEND", "a", text)
		tc.do("TILES.SET", "tiles", "0", text)
		assert.Equal(t, ":100\r\n", tc.do("TTL", "a"))
		assert.Equal(t, "+test-note\r\n", tc.do("TYPE", "a"))
		assert.Equal(t, "*2\r\n$1\r\n0\r\n*1\r\n$5\r\ntiles\r\n", tc.do("SCAN", "0", "COUNT", "1000", "TYPE", "TEST_tile"))
		assert.Equal(t, bulkReply("raw"), tc.do("OBJECT", "ENCODING", "a"))
		k := tc.keys.layout.Key([]byte("a"))
		assert.InDelta(t, length, tc.all.locate(0, &k).memory(), float64(100+length/8))

		for _, line := range []string{"GET a", "APPEND a x", "INCR a", "SETBIT a 1 1", "PFADD a", "LLEN a", "SUNION a", "XLEN a", "SORT a", "HGET a f", "TILES.SET a 0 x", "NOTE.DEL tiles"} {
			assert.Equal(t, "-"+errWrongType+"\r\n", tc.line(line), line)
		}
		assert.Equal(t, "*1\r\n$-1\r\n", tc.do("MGET", "a"))
		assert.Equal(t, "*2\r\n$-1\r\n$-1\r\n", tc.do("NOTE.MGET", "tiles", "none"))

		tc.do("RPUSH", "b", "x")
		tc.do("COPY", "a", "b", "REPLACE")
		tc.do("RENAME", "b", "{a}c")
		tc.do("RENAME", "{a}c", "{a}d")
		tc.do("MOVE", "{a}d", "1")
		tc.db = 1
		holds("{a}d")
		tc.db = 0

		payload := tc.do("DUMP", "a")
		payload = payload[strings.Index(payload, "\n")+1 : len(payload)-2]
		assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "restored", "0", payload))
		holds("restored")
		assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "gone", "1", payload, "ABSTTL"))

		other, _ := tc.reloaded()
		assert.Equal(t, tc.state(), other.state())
		assert.Equal(t, "+test_tile\r\n", other.do("TYPE", "tiles"))

		tc.do("SET", "restored", "x")
		assert.Equal(t, bulkReply("x"), tc.do("GET", "restored"))
		assert.Equal(t, ":0\r\n", tc.do("NOTE.DEL", "a"))
		assert.Equal(t, ":0\r\n", tc.do("EXISTS", "a"))
		tc.do("PEXPIRE", "tiles", "1")
		tc.now += 200_000
		assert.Equal(t, "+none\r\n", tc.do("TYPE", "tiles"))
		assert.Equal(t, 2, tc.sweep())
		for _, st := range tc.keys.stores {
			assert.Zero(t, st.blobBytes)
		}
	}
}

func TestATypeNeedsANameThatFitsADump(t *testing.T) {
	for _, name := range []string{"", "short", "ten-chars-", "test note", "test-noé"} {
		assert.Panics(t, func() { checkedType(&module.Type{Name: name}) }, name)
	}
	assert.Equal(t, noteType, checkedType(noteType))
}

func TestDigestsAndStatesTellTheTypesOfModulesApart(t *testing.T) {
	var states []uint64
	var digests []digest
	for _, line := range []string{"NOTE.APPEND k x", "NOTE.APPEND k y", "TILES.SET k 0 x", "SET k x"} {
		tc := newModuleClient(t)
		tc.line(line)
		k, d := tc.keys.layout.Key([]byte("k")), digest{}
		tc.all.locate(0, &k).digest(&d, tc.now)
		assert.NotContains(t, states, tc.state(), line)
		assert.NotContains(t, digests, d, line)
		states, digests = append(states, tc.state()), append(digests, d)
	}
}

func TestRestoreChecksValuesOfModules(t *testing.T) {
	tc := newModuleClient(t)
	half := rdb.ModuleField{Form: rdb.ModuleDouble}
	text := func(s string) rdb.ModuleField { return rdb.ModuleField{Form: rdb.ModuleString, Bytes: []byte(s)} }
	payload := func(name string, fields ...rdb.ModuleField) string {
		return string(new(rdb.Encoder).AppendModulePayload(nil, &rdb.Module{Name: name, Version: 2, Fields: fields}))
	}
	for reason, p := range map[string]string{
		"a module value: not supported":                payload("graphdata", half),
		"test-note, version 2: it is too loud":         payload("test-note", half, text("no!")),
		"test-note, version 2: a field is missing":     payload("test-note", text("no")),
		"test-note, version 2: it has too many fields": payload("test-note", half, text("no"), half),
	} {
		assert.Contains(t, tc.do("RESTORE", "k", "0", p), reason)
	}

	args := [][]byte{[]byte("RESTORE"), []byte("k"), []byte("0"), []byte(payload("test-note", half, text("yes")))}
	cmd := tc.table.Find(args)
	assert.Equal(t, "ERR RESTORE with a module value needs level 4, the cluster has 3", cmd.Refusal(args, 3))
	var r resp.Reply
	c := tc.call(cmd, args, &r)
	c.Level = legacyLevel
	tc.run(c)
	assert.Equal(t, "-ERR Bad data format: a module value: not supported\r\n", string(r.Bytes()))
	assert.Equal(t, ":0\r\n", tc.do("EXISTS", "k"))
}

func TestCutsSurviveEditsOfValuesOfModules(t *testing.T) {
	for _, length := range []int{100, 100_000, 2 * patchedFrom} {
		tc, at := newModuleClient(t), strconv.Itoa(min(length-4, pieceBytes-3)) // across two pieces
		tc.do("TILES.SET", "k", strconv.Itoa(length), "")
		tc.do("COPY", "k", "copy")
		before, cut := tc.state(), tc.all.Cut()
		tc.do("TILES.SET", "k", at, "abcd")
		assert.Equal(t, bulkReply("abcd"), tc.do("TILES.GET", "k", at, "4"))
		assert.Equal(t, bulkReply("\x00\x00\x00\x00"), tc.do("TILES.GET", "copy", at, "4"))
		k := tc.keys.layout.Key([]byte("k"))
		assert.LessOrEqual(t, tc.all.locate(0, &k).memory(), length+2*pieceBytes+200)

		for owner := range tc.keys.stores {
			for done := false; !done; {
				var items Items
				done = cut.Step(owner, &items)
				before -= items.State()
			}
		}
		assert.Zero(t, before)
		other, _ := tc.reloaded()
		other.table = tc.table
		assert.Equal(t, bulkReply("abcd"), other.do("TILES.GET", "k", at, "4"))
	}
}

func TestAValueThatIsPatchedEverywhereTakesItsMemoryOnce(t *testing.T) {
	const length = patchedFrom + 10
	tc, want := newModuleClient(t), make([]byte, length)
	tc.do("TILES.SET", "k", strconv.Itoa(length), "")
	tc.state() // the cut shares the value
	for at := 5; at < length; at += pieceBytes {
		tc.do("TILES.SET", "k", strconv.Itoa(at), "x")
		want[at] = 'x'
	}
	k := tc.keys.layout.Key([]byte("k"))
	assert.Less(t, tc.all.store(&k).blobBytes, length+2*pieceBytes)
	other, _ := tc.reloaded()
	other.table = tc.table
	for _, c := range []*testClient{tc, other} {
		c.do("TILES.SET", "k", strconv.Itoa(length), "!")
		assert.True(t, bulkReply(string(want)+"!") == c.do("TILES.GET", "k", "0", strconv.Itoa(length+1)))
		c.do("DEL", "k")
		assert.Zero(t, c.all.store(&k).blobBytes)
	}
}

func TestChangesOfValuesOfModulesAreReported(t *testing.T) {
	tc, w := newModuleClient(t), new(Draft)
	tc.all.Watch((*draftWatcher)(w))
	tc.all.Notify(EventModule)
	for _, line := range []string{"NOTE.APPEND k x", "NOTE.APPEND k y", "NOTE.DEL k", "TILES.SET k 9 x", "TILES.SET k 0 x"} {
		w.changed = nil
		tc.line(line)
		assert.NotEmpty(t, w.changed, line)
	}
	events := tc.all.TakeEvents(nil)
	require.Len(t, events, 2)
	assert.Equal(t, "note.append", events[0].Name)
	assert.Equal(t, CategoryNamed([]byte("json")), tc.table.Lookup([]byte("note.append")).Categories)
}

func TestCommandsOfModulesTellTheirGrowth(t *testing.T) {
	tc := newModuleClient(t)
	tc.line("TILES.SET k 1000 x")
	tc.line("SET text x")
	b := tc.batch("TILES.SET", "k", "5001", "x")
	g := tc.all.Growth(b.First)
	assert.EqualValues(t, 4000, g.Most-g.Brings)
	b = tc.batch("TILES.SET", "text", "5001", "x")
	assert.Zero(t, tc.all.Growth(b.First).Value)
	assert.Zero(t, b.Reply.Len())
}

func TestLongCommandsOfModulesRunInSlices(t *testing.T) {
	tc, text := newModuleClient(t), strings.Repeat("x", jobBytes+jobBytes/4)
	tc.do("NOTE.APPEND", "k", text)
	turns := 0
	assert.Equal(t, ":"+strconv.Itoa(len(text)+1)+"\r\n", tc.slowly(func() {
		for i := range 300 { // moves the item, and uses the scratch memory of its owner
			tc.do("NOTE.APPEND", "{k}"+strconv.Itoa(300*turns+i), "other")
		}
		turns++
	}, "NOTE.APPEND", "k", "1"))
	assert.Greater(t, turns, 3)
	turns = 0
	assert.Equal(t, ":4\r\n", tc.slowly(func() { turns++ }, "NOTE.APPEND", "short", "slow"))
	assert.Equal(t, 1, turns)

	tc.slowly(func() { tc.do("NOTE.APPEND", "k", "2") }, "NOTE.APPEND", "k", "3") // runs again in one piece
	text += "123"
	tc.finish(tc.transaction([]string{"NOTE.APPEND", "k", "4"}), func() {
		require.Equal(t, "*1\r\n"+bulkReply(text), tc.do("NOTE.MGET", "k"), "the transaction has not begun")
	})
	assert.Equal(t, "*1\r\n"+bulkReply(text+"4"), tc.do("NOTE.MGET", "k"))

	payload := new(rdb.Encoder).AppendModulePayload(nil, noteType.Dump([]byte(text)))
	turns = 0
	tc.finish(tc.transaction([]string{"RESTORE", "new", "0", string(payload)}), func() {
		require.Equal(t, ":0\r\n", tc.do("EXISTS", "new"))
		turns++
	})
	assert.Equal(t, 3, turns, "for the checksum, for Load, and before the change")
	assert.Equal(t, "*1\r\n"+bulkReply(text), tc.do("NOTE.MGET", "new"))
}

func TestCommandsOfModulesDoNotAllocate(t *testing.T) {
	tc := newModuleClient(t)
	tc.line("NOTE.APPEND k text")
	for _, args := range [][]string{{"NOTE.MGET", "k"}, {"NOTE.APPEND", "k", ""}, {"TILES.SET", "t", "9", "x"}} {
		b := tc.batch(args...)
		c := b.First
		c.Reply = &b.Reply
		assert.Zero(t, testing.AllocsPerRun(10, func() {
			b.Reply.Reset()
			tc.all.Do(c)
		}), args[0])
	}
}
