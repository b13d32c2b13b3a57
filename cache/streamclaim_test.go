package cache

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/stream/streamcmd"
	"duva/persist/rdb"
	"duva/resp"
)

// say runs commands that semicolons separate, and returns the last reply in a short form.
func (tc *testClient) say(lines string) string { return tc.sayAt(0, lines) }

func (tc *testClient) sayAt(level uint8, lines string) (reply string) {
	for line := range strings.SplitSeq(lines, ";") {
		c := tc.prepared(line)
		c.Now, c.Level = tc.now, level
		tc.all.Do(c)
		v, _, err := resp.Decode(c.Reply.AppendTo(nil))
		require.NoError(tc.t, err)
		reply = strings.ReplaceAll(v.String(), `"`, "")
	}
	return reply
}

// threePending is a stream with four entries, of which the consumer c has received three.
const threePending = "XADD k 1 f v; XADD k 2 f v; XADD k 3 f v; XADD k 4 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c COUNT 3 STREAMS k >"

func TestClaimTakesReleasedThenIdleThenNewEntries(t *testing.T) {
	tc := newTestClient(t)
	tc.now = 1000
	tc.say(threePending + "; XNACK k g FATAL IDS 1 3")
	tc.now = 1050
	tc.say("XCLAIM k g c 0 1")
	tc.now = 1100
	assert.Equal(t, "[[1-0 c :50 :2] [2-0 c :100 :1] [3-0  :-1 :9223372036854775807]]", tc.say("XPENDING k g - + 9"))
	assert.Equal(t, "[[k [[3-0 [f v] :1100 :9223372036854775807] [2-0 [f v] :100 :1] [4-0 [f v] :0 :0]]]]", tc.say("XREADGROUP GROUP g d CLAIM 51 STREAMS k >"))
	assert.Equal(t, "[[1-0 c :50 :2] [2-0 d :0 :2] [3-0 d :0 :9223372036854775807] [4-0 d :0 :1]]", tc.say("XPENDING k g - + 9"))
}

func TestDeletionsRespectTheGroups(t *testing.T) {
	for _, tt := range []struct{ lines, reply, length, pending string }{
		{"XDELEX k IDS 3 1 4 9", "[:1 :1 :-1]", ":2", "[:3"},
		{"XDELEX k DELREF IDS 1 1", "[:1]", ":3", "[:2"},
		{"XACK k g 2; XDELEX k ACKED IDS 3 1 2 4", "[:2 :1 :2]", ":3", "[:2"},
		{"XACKDEL k g IDS 2 1 4", "[:1 :-1]", ":3", "[:2"},
		{"XGROUP CREATE k h 1; XACKDEL k g ACKED IDS 2 1 2", "[:1 :2]", ":3", "[:1"},
		{"XTRIM k MAXLEN 2 DELREF", ":2", ":2", "[:1"},
		{"XACK k g 2; XTRIM k MAXLEN 0 ACKED", ":1", ":3", "[:2"},
		{"XACK k g 1 3; XADD k ACKED MINID 3 5 f v", "5-0", ":4", "[:1"},
	} {
		tc := newTestClient(t)
		tc.say(threePending)
		assert.Equal(t, tt.reply, tc.say(tt.lines), tt.lines)
		assert.Equal(t, tt.length, tc.say("XLEN k"), tt.lines)
		assert.Equal(t, tt.pending, strings.Fields(tc.say("XPENDING k g"))[0], tt.lines)
	}
}

func TestAMessageIsRememberedWithinItsWindow(t *testing.T) {
	tc := newTestClient(t)
	tc.now = 1_000_000
	tc.all.SetStreamSettings(StreamSettingsOf(100, 10, 2))
	assert.Equal(t, "1000000-0", tc.say("XADD k IDMP p a * f v"))
	assert.Equal(t, "1000000-1", tc.say("XADD k IDMP q a * f v"), "another producer")
	tc.now += 9_999
	assert.Equal(t, "1000000-0", tc.say("XADD k IDMP p a * f w"))
	assert.Contains(t, tc.say("XINFO STREAM k"), "idmp-duration :10 idmp-maxsize :2 pids-tracked :2 iids-tracked :2 iids-added :2 iids-duplicates :1")
	tc.now++
	assert.Contains(t, tc.say("XINFO STREAM k"), "pids-tracked :0 iids-tracked :0")
	assert.Equal(t, "1010000-0", tc.say("XADD k IDMP p a * f v"), "the name has expired")
	assert.Equal(t, "1010000-3", tc.say("XADD k IDMP p b * f v; XADD k IDMP p c * f v; XADD k IDMP p a * f v"), "two later names have replaced it")
	assert.Equal(t, "1010000-4", tc.say("XADD k IDMPAUTO p * a bc d e; XADD k IDMPAUTO p * d e a bc"))
	assert.Equal(t, "1010000-5", tc.say("XADD k IDMPAUTO p * ab c d e"))
}

func TestProducersThatSendNoMoreLeaveNothingBehind(t *testing.T) {
	tc := newTestClient(t)
	for i := range 800 {
		tc.say("XADD k MAXLEN 0 IDMP producer" + strconv.Itoa(i/4) + " " + strconv.Itoa(i) + " * f v")
	}
	require.Greater(t, len(tc.do("DUMP", "k")), 5000)
	tc.now += 100_001
	for range 100 {
		tc.say("XADD k MAXLEN 0 * f v")
	}
	assert.Less(t, len(tc.do("DUMP", "k")), 100)
}

func TestAStreamNeedsTheNewTypeOnlyForNewState(t *testing.T) {
	for lines, want := range map[string]rdb.Type{
		"XREADGROUP GROUP g d CLAIM 0 STREAMS k >":             rdb.TypeStream,
		"XNACK k g FAIL IDS 1 1":                               rdb.TypeStreamExtended,
		"XNACK k g FAIL IDS 1 1; XACK k g 1":                   rdb.TypeStream,
		"XNACK k g FAIL IDS 1 1; XGROUP DESTROY k g":           rdb.TypeStream,
		"XADD k IDMP p m * f v":                                rdb.TypeStreamExtended,
		"XCFGSET k IDMP-MAXSIZE 5":                             rdb.TypeStreamExtended,
		"XCFGSET k IDMP-MAXSIZE 5; XCFGSET k IDMP-MAXSIZE 100": rdb.TypeStream,
	} {
		tc := newTestClient(t)
		tc.say(threePending + ";" + lines)
		assert.Equal(t, want, rdb.Type(bulk(t, tc.do("DUMP", "k"))[0]), lines)
	}
}

// snapshotOf returns a value as a snapshot has it, or "".
func (tc *testClient) snapshotOf(key string) string {
	k := tc.keys.layout.Key([]byte(key))
	if it := tc.all.locate(0, &k); it.ok() {
		return string(it.payload(&rdb.Encoder{ActiveTimes: true}))
	}
	return ""
}

// The indexes and the numbers of a stream differ after a snapshot. Nothing may depend on them.
func TestAStreamFromASnapshotBehavesLikeItsOriginal(t *testing.T) {
	r := randomly{rand.New(rand.NewPCG(1, 2))}
	original, copied := newTestClient(t), newTestClient(t)
	key, last := func() string { return "k" }, "20-1"
	id := func() string { return []string{last, r.streamID()}[r.IntN(2)] }
	for n := range simtest.Rounds(12_000) {
		args := r.timedStreamCommand(key, id)
		if n/1000%3 == 2 {
			args = r.producerCommand("named", id, true)
		}
		original.now += []Millis{0, 0, 1, 7, 3000}[r.IntN(5)]
		copied.now = original.now
		want := original.do(args...)
		require.Equal(t, want, copied.do(args...), "command %d: %.200q", n, args)
		if args[0] == "XADD" && want[0] == '$' && want[1] != '-' {
			last = bulk(t, want)
		}
		if n%40 != 0 {
			continue
		}
		for _, k := range []string{"k", "named"} {
			payload := original.snapshotOf(k)
			require.True(t, payload == copied.snapshotOf(k), "the key %s after command %d", k, n)
			if payload != "" {
				require.Equal(t, "+OK\r\n", copied.do("RESTORE", k, "0", payload, "REPLACE"))
			}
		}
	}
}

// The replies are those of the release with level 3.
func TestLegacyCallsOnStreamsKeepTheirEffects(t *testing.T) {
	const invalidID = "-ERR Invalid stream ID specified as stream command argument"
	for lines, want := range map[string]string{
		"XREADGROUP GROUP g c STREAMS k >; XREADGROUP GROUP g d STREAMS k >; XCLAIM k g e 0 9; XINFO CONSUMERS k g": "[[name c pending :4 idle :0]]",
		"XDEL k 4; XSETID k 3":                                               "+OK",
		"XGROUP SETID k g 0 ENTRIESREAD 9; XINFO GROUPS k":                   "[[name g consumers :1 pending :3 last-delivered-id 0-0 entries-read :9 lag :-5]]",
		"XGROUP SETID k g 1 ENTRIESREAD 1; XTRIM k MAXLEN 1; XINFO GROUPS k": "[[name g consumers :1 pending :3 last-delivered-id 1-0 entries-read :1 lag :3]]",
		"XADD k ACKED * f v":                                                 invalidID,
		"XADD k IDMP p m * f v":                                              invalidID,
		"XTRIM k MAXLEN 0 DELREF":                                            "-" + ErrSyntax,
		"XREAD STREAMS k +":                                                  invalidID,
		"XREADGROUP GROUP g c CLAIM 0 STREAMS k >":                           "-" + ErrSyntax,
	} {
		tc := newTestClient(t)
		tc.all.SetStreamSettings(StreamSettingsOf(100, 5, 5))
		assert.Equal(t, want, tc.sayAt(legacyLevel, threePending+";"+lines), lines)
		assert.EqualValues(t, rdb.TypeStream, bulk(t, tc.do("DUMP", "k"))[0], lines)
	}
}

// A replica of the release with level 3 has one time for each consumer.
func TestALegacyRestoreDropsTheTimesOfSuccesses(t *testing.T) {
	tc := newTestClient(t)
	tc.say(threePending + "; XGROUP CREATECONSUMER k g d")
	c := tc.prepared("RESTORE copy 0 payload")
	c.Args[3], c.Level = []byte(tc.snapshotOf("k")), legacyLevel
	tc.all.Do(c)
	assert.Contains(t, tc.say("XINFO CONSUMERS k g"), "name d pending :0 idle :0 inactive :-1")
	assert.Contains(t, tc.say("XINFO CONSUMERS copy g"), "name d pending :0 idle :0 inactive :0")
}

func TestNewOptionsOfStreamsNeedLevel4(t *testing.T) {
	tc := newTestClient(t)
	for line, option := range map[string]string{
		"XADD k MAXLEN ~ 5 ACKED * f v":                "XADD with ACKED",
		"XADD k IDMPAUTO p * f v":                      "XADD with IDMPAUTO",
		"XTRIM k MINID 1 KEEPREF":                      "XTRIM with KEEPREF",
		"XREADGROUP GROUP g c CLAIM 5 STREAMS k >":     "XREADGROUP with CLAIM",
		"XNACK k g FAIL IDS 1 1":                       "XNACK",
		"XADD acked * idmp delref":                     "",
		"XREADGROUP GROUP claim claim STREAMS claim >": "",
	} {
		c := tc.prepared(line)
		refusal, _, _ := strings.Cut(strings.TrimPrefix(c.Cmd.Refusal(c.Args, 3), "ERR "), " needs level 4")
		assert.Equal(t, option, refusal, line)
	}
}

// From the 16th group and the 255th consumer on, their numbers do not fit into the number of a key.
func TestManyGroupsAndConsumersKeepTheirOwnPendingEntries(t *testing.T) {
	tc := newTestClient(t)
	tc.now = 1000
	tc.say("XADD k 1 f v; XADD k 2 f v; XADD k 3 f v")
	for i := range 20 {
		tc.say(strings.ReplaceAll("XGROUP CREATE k # 0; XREADGROUP GROUP # c CLAIM 5 STREAMS k >; XNACK k # FAIL IDS 2 3 2", "#", "g"+strconv.Itoa(i)))
	}
	for _, g := range []string{"g0", "g14", "g15", "g19"} {
		for i := range 300 {
			tc.say("XGROUP CREATECONSUMER k " + g + " c" + strconv.Itoa(i))
		}
		assert.Equal(t, "[[k [[3-0 [f v] :1000 :1] [2-0 [f v] :1000 :1] [1-0 [f v] :0 :1]]]]", tc.say("XREADGROUP GROUP "+g+" c299 CLAIM 0 STREAMS k >"), g)
		assert.Equal(t, "[:3 1-0 3-0 [[c299 3]]]", tc.say("XPENDING k "+g), g)
	}
	require.Equal(t, "+OK\r\n", tc.do("RESTORE", "copy", "0", tc.snapshotOf("k")))
	assert.Equal(t, tc.say("XINFO STREAM k FULL"), tc.say("XINFO STREAM copy FULL"))
}

// The messages of a producer have a ring of 16,384 keys.
func TestADumpHasTheMessagesOfAProducerInTheirOrder(t *testing.T) {
	simtest.Slow(t)
	tc := newTestClient(t)
	for i := range 16_384 + 50 {
		tc.do("XADD", "k", "MAXLEN", "~", "0", "IDMP", "p", strconv.Itoa(i), "*", "f", "v")
	}
	require.Equal(t, "+OK\r\n", tc.do("RESTORE", "copy", "0", tc.snapshotOf("k")))
	tc.now++
	for _, k := range []string{"k", "copy"} {
		fresh := strconv.FormatInt(tc.now, 10)
		assert.Equal(t, fresh+"-1", tc.say("XADD "+k+" IDMP p new * f v; XADD "+k+" IDMP p 16334 * f v"), "the oldest name of %s is forgotten", k)
		assert.NotContains(t, tc.say("XADD "+k+" IDMP p 16384 * f v"), fresh, k)
	}
}

// Redis 8.8 ends an item of 16,383 bytes with two bytes, and Redis 7.0 with three.
func TestNodesOfRedis88MayHaveShorterLengths(t *testing.T) {
	tc, value := newTestClient(t), strings.Repeat("v", 16_378)
	tc.do("XADD", "k", "1", "f", value, "g", "w")
	var parts []rdb.Element
	k := tc.keys.layout.Key([]byte("k"))
	v := tc.all.locate(0, &k).container()
	streamcmd.Each(&v, 0, streamcmd.Size(&v), func(e *rdb.Element) bool {
		parts = append(parts, rdb.Element{Text: bytes.Clone(e.Text), Value: bytes.Replace(e.Value, []byte("v\x00\xff\xff"), []byte("v\x7f\xff"), 1)})
		return true
	})
	node := parts[1].Value
	require.EqualValues(t, len(node)+1, binary.LittleEndian.Uint32(node))
	binary.LittleEndian.PutUint32(node, uint32(len(node)))
	var enc rdb.Encoder
	payload := enc.AppendContainerPayload(nil, rdb.TypeStream, len(parts))
	for i := range parts {
		payload = enc.AppendElement(payload, &parts[i])
	}
	require.Equal(t, "+OK\r\n", tc.do("RESTORE", "copy", "0", string(payload)))
	assert.True(t, tc.say("XRANGE copy - +") == "[[1-0 [f "+value+" g w]]]")
}
