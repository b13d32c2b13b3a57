package entry

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cache/script"
	"duva/cache/stream"
	"duva/cluster/level"
	"duva/resp"
)

// example is an entry at index 7 of a log. Each step is a database and a command, or begins or ends a transaction.
type example struct {
	name     string
	terms    Header
	preamble string
	steps    []string
}

var examples = []example{
	{"level-3", Header{Level: 3}, "", []string{"0 SET k v", "0 del k"}},
	{"level-4", Header{Level: 4}, "", []string{"0 SET k v", "0 del k"}},
	{"full", Header{Level: 4, Full: true}, "", []string{"0 del k"}},
	{"full-on-level-3", Header{Level: 3, Full: true}, "", []string{"0 del k"}},
	{"stream-nodes", Header{Level: 4, Streams: cache.StreamSettings{Nodes: 7}}, "", []string{"0 xadd s * f v"}},
	{"stream-settings", Header{Level: 4, Full: true, Streams: cache.StreamSettings{Nodes: 7, Window: stream.Window{Seconds: 5, Names: 9}}}, "", []string{"0 xadd s * f v"}},
	{"databases", Header{Level: 4}, "", []string{"3 set a 1", "3 set b 2", "0 set c 3", "15 flushdb"}},
	{"transaction", Header{Level: 4}, "", []string{"0 set a 1", "multi", "2 incr b", "2 incr c", "exec", "0 set d 4"}},
	{"watched", Header{Level: 3}, "", []string{"multi 7", "0 incr b", "0 incr c", "exec", "0 set d 4"}},
	{"scripts", Header{Level: 4}, "", []string{"0 EVAL redis.call('set','a',1) 0", "0 eval redis.call('del','b') 1 b", "0 EVAL redis.call('set','a',1) 0 x", "0 eval redis.call('del','b') 0"}},
	{"records", Header{Level: 4}, "behind 42 +row:*", []string{"0 set row:1 v", "0 backlog arrived row:* 0 1 60000", "0 del row:2"}},
}

const (
	exampleTime = 1_700_000_000_123
	exampleID   = 0x0807060504030201
)

func words(text string) [][]byte { return bytes.Fields([]byte(text)) }

// callOf returns the call of a step, as a session makes it.
func callOf(t testing.TB, step string) *cache.Call {
	args := words(step)
	db, _ := cache.ParseInt(args[0])
	c := &cache.Call{Cmd: Commands.Find(args[1:]), Args: args[1:], DB: int(db)}
	if c.Cmd.Scope == cache.ScopeScript {
		s, err := script.NewStore(Commands).Load(c.Args[1])
		require.NoError(t, err)
		c.Cmd = s.Row(c.Cmd, 0)
	}
	return c
}

// recorded returns the entries in testdata by their names.
func recorded(t testing.TB) map[string][]byte {
	text, err := os.ReadFile("testdata/recorded.txt")
	require.NoError(t, err)
	all := map[string][]byte{}
	for line := range strings.Lines(string(text)) {
		if name, quoted, _ := strings.Cut(strings.TrimSpace(line), " "); name != "#" {
			data, err := strconv.Unquote(quoted)
			require.NoError(t, err, name)
			all[name] = []byte(data)
		}
	}
	return all
}

// readAll returns the calls of an entry, and the error that ends them.
func readAll(data []byte, index uint64) (calls []cache.Call, err error) {
	var r Reader
	var room [][]byte
	for r.Open(data, index); ; {
		var c cache.Call
		if room, err = r.Next(&c, room, 16); err != nil {
			return calls, err
		}
		calls = append(calls, c)
	}
}

// entryOf returns an entry with any commands.
func entryOf(commands ...string) []byte {
	data := make([]byte, PrefixBytes)
	for _, c := range commands {
		data = resp.AppendCommand(data, words(c)...)
	}
	return data
}

func TestTheWriterWritesTheRecordedBytes(t *testing.T) {
	all := recorded(t)
	require.Len(t, all, len(examples))
	var w Writer // nothing of an entry may remain for the next one
	for _, e := range examples {
		if e.terms.Level < level.Terms { // these entries have no header, and are only read
			continue
		}
		var preamble []byte
		if e.preamble != "" {
			preamble = resp.AppendCommand(nil, words(e.preamble)...)
		}
		w.Start(exampleTime, exampleID, e.terms, preamble, 0)
		for _, step := range e.steps {
			if index, ok := strings.CutPrefix(step, "multi"); ok {
				at, _ := cache.ParseInt([]byte(strings.TrimSpace(index)))
				w.BeginTxn(uint64(at))
			} else if step == "exec" {
				w.EndTxn()
			} else {
				w.Call(callOf(t, step))
			}
		}
		assert.Equal(t, string(all[e.name]), string(w.Finish()), e.name)
	}
}

func TestTheReaderReadsTheRecordedCalls(t *testing.T) {
	all := recorded(t)
	for _, e := range examples {
		calls, err := readAll(all[e.name], 7)
		require.Equal(t, io.EOF, err, e.name)
		assert.Equal(t, e.terms.Streams, HeaderOf(all[e.name]).Streams, e.name)
		assert.Equal(t, e.name == "scripts", HasScript(all[e.name], new(100)), e.name)
		if e.preamble != "" {
			assert.Equal(t, cache.Call{Cmd: Preamble, Args: words(e.preamble)}, calls[0])
			calls = calls[1:]
		}
		place, inTxn := uint64(0), -1 // number of calls so far in the transaction
		for _, step := range e.steps {
			if strings.HasPrefix(step, "multi") || step == "exec" {
				inTxn = strings.Index(step, "multi")
				continue
			}
			c := calls[place]
			assert.Equal(t, strings.ToLower(step), strings.ToLower(fmt.Sprintf("%d %s", c.DB, bytes.Join(c.Args, []byte(" ")))), e.name)
			assert.EqualValues(t, exampleTime, c.Now)
			if place++; c.Cmd == Record {
				assert.Equal(t, exampleID+place, c.Seed, step)
				continue
			}
			assert.Equal(t, exampleID+place-1, c.Seed, step)
			assert.EqualValues(t, e.terms.Level, c.Level, e.name)
			assert.Equal(t, e.terms.Level >= 4 && e.terms.Full, c.Full, e.name)
			assert.Equal(t, inTxn > 0, c.Marks&cache.Joined != 0, "%s: %s", e.name, step)
			if inTxn >= 0 {
				inTxn++
			}
		}
		assert.Len(t, calls, int(place), e.name)
	}
}

func TestATransactionAtAnotherIndexIsSkipped(t *testing.T) {
	calls, _ := readAll(recorded(t)["watched"], 8)
	require.Len(t, calls, 1)
	assert.Equal(t, words("set d 4"), calls[0].Args)
	assert.EqualValues(t, exampleID+2, calls[0].Seed, "the skipped writes count, as they do for the proposer")
}

func TestTheReaderRefusesWhatNoWriterWrites(t *testing.T) {
	for _, command := range []string{"nosuch k", "set k", "select 16", "select -1", "select x", "multi x", "eval 0 0", "level 3",
		fmt.Sprint("level ", level.Newest+1), "level 4 empty", "level 4 idmp 0 1"} {
		_, err := readAll(entryOf("set k v", command), 1)
		assert.Equal(t, ErrDamaged, err, command)
	}
	data := entryOf("set k v")
	for n := PrefixBytes + 1; n < len(data); n++ {
		_, err := readAll(data[:n], 1)
		assert.Equal(t, ErrDamaged, err, "%q", data[:n])
	}
}

func TestAMeasuredEntryFitsTheMemoryThatItAsksFor(t *testing.T) {
	memory := make([]byte, 1000)
	w := Writer{Make: func(n int) []byte { return memory[:0:n] }}
	eval := callOf(t, "0 eval redis.call('del','b') 0")
	calls := []*cache.Call{callOf(t, "15 set k v"), eval, eval}
	assert.EqualValues(t, 0, testing.AllocsPerRun(10, func() {
		size := 0
		for _, c := range calls {
			length, extra := w.Measure(c)
			size += length + extra
		}
		w.Start(1, 2, Header{Level: level.Newest}, nil, size+selectBytes) // the way back to database 0 is not measured
		for _, c := range calls {
			w.Call(c)
		}
		w.Finish()
	}))
}

func TestAnEntryOffersTheLeastReliefOfItsWrites(t *testing.T) {
	assert.Equal(t, Empties, ReliefOf(entryOf("level 4", "select 1", "flushdb")))
	assert.Equal(t, Deletes, ReliefOf(entryOf("flushall", "del k")))
	assert.Equal(t, NoRelief, ReliefOf(entryOf("del k", "set k v")))
	assert.Equal(t, NoRelief, ReliefOf(entryOf("eval x 0")))
}

// No bytes make a function panic, and the writes that the Reader accepts pass a Writer unchanged.
func FuzzReader(f *testing.F) {
	for _, data := range recorded(f) {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		HasScript(data, new(100))
		if len(data) < PrefixBytes {
			return
		}
		HeaderOf(data)
		ReliefOf(data)
		calls, _ := readAll(data, 7)
		var w Writer
		w.Start(Time(data), ID(data), Header{Level: level.Newest}, nil, 0)
		for i := range calls {
			w.Call(&calls[i])
		}
		again, err := readAll(w.Finish(), 7)
		require.Equal(t, io.EOF, err)
		require.Len(t, again, len(calls))
		for i, c := range again {
			require.Equal(t, calls[i].Args, c.Args)
			if c.Cmd != Preamble && c.Cmd != Record && c.Cmd != Rewind {
				require.Equal(t, calls[i].DB, c.DB)
			}
		}
	})
}

func TestARewindBelowItsLevelIsDamage(t *testing.T) {
	for at, want := range map[int]error{level.Rewind - 1: ErrDamaged, level.Rewind: io.EOF} {
		_, err := readAll(entryOf(fmt.Sprint("level ", at), "rewind 1000 7"), 7)
		assert.ErrorIs(t, err, want, "level %d", at)
	}
}
