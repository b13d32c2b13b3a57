package cache

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

// slowVectors is the size of the smallest vector set that converts slowly.
const slowVectors = 20_001

func (tc *testClient) addVectors(key string, n int) {
	for i := range n {
		name := strconv.Itoa(i)
		tc.do("VADD", key, "VALUES", "2", name, "100", name)
	}
}

// limitExports returns the limit, and the list of the keys that it has skipped.
func (tc *testClient) limitExports(room int64) (*ExportMemory, *[]string) {
	var skipped []string
	m := &ExportMemory{
		Room:    func() int64 { return room },
		Skipped: func(key []byte, _ int64) { skipped = append(skipped, string(key)) },
	}
	tc.all.LimitExports(m)
	return m, &skipped
}

// A set of 1,000 small vectors needs two thirds of this.
const roomForOneGraph = 1 << 20

func TestACutKeepsTheExactEncodingIfAGraphDoesNotFit(t *testing.T) {
	tc := newTestClient(t)
	tc.addVectors("fits", 1000)
	tc.addVectors("large", 2000)
	memory, skipped := tc.limitExports(roomForOneGraph)
	cut := tc.all.Cut()
	cut.ForRedis()
	file, _ := encodeCut(t, cut, func() {})
	assert.Equal(t, []string{"large"}, *skipped)
	assert.Zero(t, memory.reserved.Load())

	loaded := newTestClient(t)
	assert.Equal(t, 1, loaded.loadFile(file))
	assert.Equal(t, ":1000\r\n:2000\r\n", loaded.do("VCARD", "fits")+loaded.do("VCARD", "large"))
}

func TestThePartsOfACutTakeTurnsWithTheMemoryForGraphs(t *testing.T) {
	tc := newTestClient(t)
	for _, key := range []string{"a", "k1"} { // these have different owners
		tc.addVectors(key, 1000)
	}
	memory, skipped := tc.limitExports(roomForOneGraph)
	cut := tc.all.Cut()
	cut.ForRedis()
	for done := false; !done; {
		done = true
		for owner := range cut.parts {
			done = cut.Step(owner, new(Items)) && done
			require.LessOrEqual(t, memory.reserved.Load(), int64(roomForOneGraph))
		}
	}
	assert.Empty(t, *skipped)
	assert.Zero(t, memory.reserved.Load())
}

func TestDumpsShareTheMemoryForGraphs(t *testing.T) {
	tc := newTestClient(t)
	tc.addVectors("v", 1000)
	memory, _ := tc.limitExports(roomForOneGraph)
	first, _ := tc.divisible("DUMP", "v")
	second, _ := tc.divisible("DUMP", "v")
	first.Remainder.Next()
	second.Remainder.Next()
	assert.Equal(t, "-"+errExportMemory+"\r\n", string(second.Remainder.Part.Bytes()))
	first.Remainder.Abandon()
	tc.freed(t)
	assert.Zero(t, memory.reserved.Load())
}

func TestASlowConversionNeverBlocksTheShard(t *testing.T) {
	tc := newTestClient(t)
	tc.addVectors("v", slowVectors)
	payload := tc.dumpOf("v") // not divisible, as in a script
	require.True(t, holdsExact([]byte(payload)))

	sink := new(testSink)
	tc.all.SendEffects(sink)
	for want, args := range map[string][]string{
		"RESTORE restored 0 ... REPLACE ABSTTL": {"RESTORE", "restored", "0", payload},
		"COPY v copy":                           {"COPY", "v", "copy"},
	} {
		sink.ended = false
		tc.do(args...)
		assert.True(t, sink.ended, args[0])
		assert.Equal(t, want, sink.take(), "an import continues")
	}
	assert.True(t, payload == tc.dumpOf("restored"))
}

func TestOnlyRedisReplicasGetANewGraph(t *testing.T) {
	tc, sink := newTappedClient(t)
	tc.addVectors("v", 100)
	sent := func(args ...string) []byte {
		sink.stream = nil
		tc.do(args...)
		restore, _, _ := resp.CutCommand(nil, sink.stream)
		return restore[len(restore)-3]
	}
	payload := tc.dumpOf("v")
	assert.Equal(t, "vectorset", rdb.PayloadTypeName(sent("COPY", "v", "forRedis")))
	sink.ended = true
	assert.Equal(t, "COPY", string(sent("COPY", "v", "forDuva")))
	assert.True(t, payload == string(sent("RESTORE", "restored", "0", payload)), "the client's graph is passed on")
}

func TestInternalCopiesOfAVectorSetHaveNoGraph(t *testing.T) {
	tc := newTestClient(t)
	tc.addVectors("v", 100)
	k := tc.all.layout.Key([]byte("v"))
	d := NewDraft(*tc.all.layout)
	d.Take(tc.all, &k, 0)
	payload := d.Value(&k, 0).Payload
	require.True(t, NeedsExport(payload))
	assert.Less(t, tc.all.locate(0, &k).serialized(), len(payload), "DEBUG OBJECT")

	exported, err := Export(payload)
	require.NoError(t, err)
	assert.Equal(t, "vectorset", rdb.PayloadTypeName(exported))
	tc.do("RESTORE", "restored", "0", string(exported))
	assert.True(t, tc.dumpOf("v") == tc.dumpOf("restored"))
}
