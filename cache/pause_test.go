package cache

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// newPausingClient returns a client whose calls become jobs from some 20 elements on.
func newPausingClient(t *testing.T) (tc *testClient, scramble func()) {
	tc = newTestClient(t)
	tc.all.halvings = 10
	return tc, (&Restless{Space: tc.all}).Scramble
}

// addMembers adds n members to a sorted set. The order of their scores is not that of their names.
func (tc *testClient) addMembers(key string, n int) {
	for i := range n {
		tc.do("ZADD", key, strconv.Itoa(i*7919%1009), "member "+strconv.Itoa(i))
	}
}

// finishLate runs a command in a transaction whose clock advances by 2 s after some slices.
func (tc *testClient) finishLate(slices int, command []string) string {
	batch := tc.transaction(command)
	for range slices {
		tc.all.Run(batch)
	}
	require.NotNil(tc.t, batch.First, "the transaction has not paused")
	tc.now += 2000
	batch.Follow(tc.now, func() Millis { return tc.now })
	return tc.finish(batch, func() {})
}

func TestACopyEqualsItsSourceAlthoughMemoryMoves(t *testing.T) {
	for _, line := range []string{"ZRANGESTORE copy source 0 -1", "COPY source copy"} {
		tc, scramble := newPausingClient(t)
		tc.addMembers("source", 10_000)
		pauses := 0
		tc.slowly(func() {
			pauses++
			scramble()
		}, strings.Fields(line)...)
		assert.Positive(t, pauses, line)
		assert.True(t, tc.do("DUMP", "source") == tc.do("DUMP", "copy"), line)
	}
}

func TestAJobDeclinesUnsafePauses(t *testing.T) {
	tc, _ := newPausingClient(t)
	tc.addMembers("key", 200)
	batch, pauses := tc.batch("DUMP", "key"), 0
	batch.First.Cmd = &Command{Long: true, Flags: Write, Run: func(s *Space, c *Call) {
		v, _ := s.openRead(c, &c.Keys[0], KindSortedSet)
		v.AsSortedSet().Each(0, 1, false, func([]byte, float64) bool {
			s.pause(c, jobWork)
			return true
		})
		assert.Zero(t, pauses, "during a visit")
		s.pause(c, jobWork)
		s.remove(c, &c.Keys[0])
		s.pause(c, jobWork)
	}}
	tc.finish(batch, func() { pauses++ })
	assert.Equal(t, 1, pauses)
}

func TestBitOpDeletesItsDestinationInTheOrderOfATransaction(t *testing.T) {
	tc, _ := newPausingClient(t)
	tc.line("SETBIT week 100000 1")
	batch := tc.transaction(strings.Fields("RENAME week archive"), strings.Fields("BITOP OR week missing"))
	assert.Equal(t, "+OK\r\n:0\r\n", tc.finish(batch, func() {}))
	assert.Equal(t, ":1\r\n", tc.line("BITCOUNT archive"))
}

func TestAPreparedCommandSeesNoKeyThatHasExpiredSince(t *testing.T) {
	for _, tt := range []struct {
		slices     int
		line, want string
	}{
		{1, "COPY members to DB 1", ":1\r\n"},
		{2, "SORT members BY weight:* DESC LIMIT 0 1", "*1\r\n$9\r\nmember 99\r\n"},
		{2, "SORT members BY nosort LIMIT 0 1 GET weight:*", "*1\r\n$-1\r\n"},
		{1, "BITCOUNT bits", ":0\r\n"},
	} {
		tc, _ := newPausingClient(t)
		tc.addMembers("members", 100)
		tc.do("SET", "bits", strings.Repeat("x", 10_000), "PX", "1000")
		tc.do("SET", "weight:member 0", "5", "PX", "1000")
		tc.line("COPY bits to DB 1")
		assert.Equal(t, tt.want, tc.finishLate(tt.slices, strings.Fields(tt.line)), tt.line)
	}
}

func TestTheTTLOfAPreparedRestoreBeginsWithItsTransaction(t *testing.T) {
	tc, _ := newPausingClient(t)
	tc.addMembers("source", 200)
	_, payload, _ := strings.Cut(strings.TrimSuffix(tc.do("DUMP", "source"), "\r\n"), "\r\n")
	tc.finishLate(1, []string{"RESTORE", "copy", "500", payload})
	assert.Equal(t, ":500\r\n", tc.line("PTTL copy"))
}

func TestPartsWithManyElementsAreRestoredInABatchThatMayPause(t *testing.T) {
	tc, reply := newTestClient(t), ""
	tc.table = NewTable(Commands, []Command{RestoreParts})
	for _, args := range InParts(bytes.Fields([]byte("RPUSH list" + strings.Repeat(" x", 5000)))) {
		batch := &Batch{Pauses: true}
		batch.Add(tc.call(tc.table.Find(args), args, nil))
		reply = tc.finish(batch, func() {})
	}
	assert.Equal(t, ":5000\r\n", reply)
	assert.Equal(t, reply, tc.line("LLEN list"))
}

func TestSetRangeReturnsTheLengthWhenEachPieceHasAPatch(t *testing.T) {
	tc := newTestClient(t)
	tc.do("SET", "key", strings.Repeat("a", patchedFrom))
	tc.do("GET", "key")
	for at := 0; at < patchedFrom; at += pieceBytes {
		assert.Equal(t, tc.line("STRLEN key"), tc.do("SETRANGE", "key", strconv.Itoa(at), "new"), "at %d", at)
	}
}

func TestARangeOfMembersDoesNotDependOnTheLeaves(t *testing.T) {
	tc := newTestClient(t)
	tc.addMembers("grown", 3000)
	tc.line("ZRANGESTORE packed grown 0 -1")
	counts := func(key string, level uint8) (all []string) {
		for i := range 10 {
			batch := tc.batch("ZLEXCOUNT", key, "-", "[member 1"+strconv.Itoa(i))
			batch.First.Level = level
			all = append(all, tc.finish(batch, nil))
		}
		return all
	}
	assert.Equal(t, counts("grown", lexRangeLevel), counts("packed", lexRangeLevel))
	assert.NotEqual(t, counts("grown", lexRangeLevel), counts("grown", lexRangeLevel-1), "old entries keep their search")
}

// Each large stream has memory of its own, in which the blocks have the same numbers.
func TestLargeStreamsDoNotShareTheirPositions(t *testing.T) {
	tc, value := newTestClient(t), strings.Repeat("v", 500)
	for _, key := range []string{"{s}a", "{s}longer"} {
		tc.do("XADD", key, "1-1", "f", key)
		for i := range 12_000 {
			tc.do("XADD", key, strconv.Itoa(i+2)+"-1", "f", value)
		}
	}
	want := tc.do("XRANGE", "{s}a", "3-1", "+", "COUNT", "1")
	tc.do("XRANGE", "{s}a", "2-1", "+", "COUNT", "1")
	assert.Equal(t, want, tc.do("XRANGE", "{s}longer", "3-1", "+", "COUNT", "1"))
}

// A batch looks its elements up before any of its commands has checked the type of a key.
func TestAPipelineLooksUpNoFieldInALargeList(t *testing.T) {
	tc := newTestClient(t)
	for range 100 {
		tc.do(strings.Fields("RPUSH key" + strings.Repeat(" x", 2000))...)
	}
	batch := tc.transaction([]string{"DEL", "key"}, []string{"HSET", "key", "field", "value"})
	assert.Equal(t, ":1\r\n:1\r\n", tc.finish(batch, func() {}))
}
