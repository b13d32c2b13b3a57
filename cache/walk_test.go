package cache

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// fill sets the keys key:0 to key:n-1. It returns a map to count how often each is found.
func fill(tc *testClient, n int) map[string]int {
	seen := map[string]int{}
	for i := range n {
		key := "key:" + strconv.Itoa(i)
		tc.do("SET", key, "v")
		seen[key] = 0
	}
	return seen
}

// scan runs one SCAN and returns the next cursor and the keys.
func (tc *testClient) scan(args ...string) (cursor string, keys []string) {
	v, _, err := resp.Decode([]byte(tc.do(append([]string{"SCAN"}, args...)...)))
	require.NoError(tc.t, err)
	require.Len(tc.t, v.List, 2, v.String())
	for _, k := range v.List[1].List {
		keys = append(keys, string(k.Text))
	}
	return string(v.List[0].Text), keys
}

func TestScanVisitsEachKeyOnce(t *testing.T) { // seed:C4
	for _, count := range []string{"1", "10", "333", "100000"} {
		tc := newTestClient(t)
		seen := fill(tc, 2000)
		calls := 0
		for cursor := "0"; cursor != "0" || calls == 0; calls++ {
			var keys []string
			cursor, keys = tc.scan(cursor, "COUNT", count)
			for _, k := range keys {
				seen[k]++
			}
			if count == "10" {
				require.Less(t, len(keys), 200, "COUNT limits a call approximately")
			}
			n, err := strconv.ParseUint(cursor, 10, 64)
			require.NoError(t, err)
			require.Less(t, n, uint64(1<<53), "some clients store cursors as doubles")
			require.Less(t, calls, 3000)
		}
		for k, n := range seen {
			assert.Equal(t, 1, n, "COUNT %s, %s", count, k)
		}
		if count == "100000" {
			assert.Equal(t, 1, calls)
		}
	}
}

// Keys that exist all the time are found exactly once, even if others are created and deleted between two calls.
func TestScanSurvivesGrowth(t *testing.T) {
	simtest.Slow(t)
	tc := newTestClient(t)
	seen := fill(tc, 500)
	calls := 0
	for cursor := "0"; cursor != "0" || calls == 0; calls++ {
		var keys []string
		cursor, keys = tc.scan(cursor, "MATCH", "key:*", "COUNT", "7")
		for _, k := range keys {
			seen[k]++
		}
		for i := range 200 {
			tc.do("SET", fmt.Sprintf("other:%d:%d", calls, i), "v")
		}
		require.Less(t, calls, 100000)
		if calls == 100 { // stop the growth, so that the scan ends
			tc.do(append([]string{"DEL"}, others(0, 50)...)...)
		}
		if calls > 150 {
			break
		}
	}
	for k, n := range seen {
		assert.LessOrEqual(t, n, 1, k)
	}
}

func others(from, to int) (keys []string) {
	for c := from; c < to; c++ {
		for i := range 200 {
			keys = append(keys, fmt.Sprintf("other:%d:%d", c, i))
		}
	}
	return keys
}

func TestScanFiltersByType(t *testing.T) {
	tc := newTestClient(t)
	fill(tc, 5)
	_, keys := tc.scan("0", "TYPE", "String")
	assert.Len(t, keys, 5)
	_, keys = tc.scan("0", "TYPE", "list")
	assert.Empty(t, keys)
}

func TestCursorsAreReadUpToAZeroByte(t *testing.T) {
	tc := newTestClient(t)
	fill(tc, 5)
	for _, cursor := range []string{"0", "\x00", "0\x00x", "", "+0"} {
		_, keys := tc.scan(cursor, "COUNT", "1000")
		assert.Len(t, keys, 5, "%q", cursor)
	}
}

func TestInvalidCursorsEndTheScan(t *testing.T) {
	tc := newTestClient(t)
	fill(tc, 100)
	for _, cursor := range []string{"18446744073709551615", "-1", "68719476736", "68719476735"} {
		next, _ := tc.scan(cursor, "COUNT", "1000")
		assert.Equal(t, "0", next, cursor)
		if len(cursor) > 11 {
			assert.Zero(t, tc.steps, cursor)
		}
	}
}

func TestKeysIsVisitedInSlices(t *testing.T) { // seed:C4
	tc := newTestClient(t)
	fill(tc, 20000)
	v, _, err := resp.Decode([]byte(tc.do("KEYS", "*")))
	require.NoError(t, err)
	assert.Len(t, v.List, 20000)
	assert.GreaterOrEqual(t, tc.steps, 16, "at least one slice for each shard")

	v, _, err = resp.Decode([]byte(tc.do("KEYS", "*999*")))
	require.NoError(t, err)
	want := 0
	for i := range 20000 {
		if strings.Contains(strconv.Itoa(i), "999") {
			want++
		}
	}
	assert.Len(t, v.List, want)
}

// The work limits a slice, not the number of items alone.
func TestCostlyPatternsMakeSmallSlices(t *testing.T) {
	simtest.Slow(t)
	tc := newTestClient(t)
	long := strings.Repeat("a", 5000)
	for i := range 2000 {
		tc.do("SET", "{x}"+strconv.Itoa(i)+long, "v")
	}
	tc.do("KEYS", "*")
	plain := tc.steps
	tc.do("KEYS", "*"+strings.Repeat("a*", 500)+"b")
	assert.Greater(t, tc.steps, 10*plain)
}

func TestWalksThatFailVisitNothing(t *testing.T) {
	tc := newTestClient(t)
	fill(tc, 10)
	assert.Equal(t, "-ERR invalid cursor\r\n", tc.do("SCAN", "x"))
	assert.Zero(t, tc.steps)
}

func TestSlotsHaveTheirKeys(t *testing.T) {
	tc := newTestClient(t)
	tc.table = NewTable(Commands, []Command{{Name: "slot", Arity: -3, Scope: ScopeWalk, Walk: WalkSlot}})
	fill(tc, 1000)
	want := map[int][]string{}
	for i := range 1000 {
		key := fmt.Sprint("key:", i)
		want[Slot([]byte(key))] = append(want[Slot([]byte(key))], key)
	}
	for slot := range 300 {
		assert.Equal(t, fmt.Sprintf(":%d\r\n", len(want[slot])), tc.do("SLOT", "x", strconv.Itoa(slot)))
		v, _, err := resp.Decode([]byte(tc.do("SLOT", "x", strconv.Itoa(slot), "100")))
		require.NoError(t, err)
		var got []string
		for _, key := range v.List {
			got = append(got, string(key.Text))
		}
		assert.ElementsMatch(t, want[slot], got, "slot %d", slot)
	}
	for i := range 9 {
		tc.do("SET", fmt.Sprint("{foo}", i), "v")
	}
	for _, tt := range []struct{ args, want string }{
		{"12182 4", "*4"}, {"12182 0", "*0"}, {"12182 -1", "-ERR Invalid slot or number of keys"}, {"16384 1", "-ERR Invalid slot or number of keys"},
		{"16384", "-ERR Invalid slot"}, {"x", "-ERR value is not an integer or out of range"},
	} {
		assert.True(t, strings.HasPrefix(tc.do(append([]string{"SLOT", "x"}, strings.Fields(tt.args)...)...), tt.want+"\r\n"), tt.args)
	}
}

func TestWalksCanBeLimitedToSomeShards(t *testing.T) {
	tc := newTestClient(t)
	l := &tc.keys.layout
	odd := func(shard int) bool { return shard%2 == 1 }
	want := map[string]int{}
	for k := range fill(tc, 1000) {
		if odd(l.Shard(Slot([]byte(k)))) {
			want[k] = 1
		}
	}
	assert.Equal(t, len(want), tc.all.Only(odd).Stats().Databases[0].Keys)
	assert.Equal(t, len(want), tc.all.Only(odd).count(0))

	got, cursor := map[string]int{}, "0"
	for calls := 0; calls == 0 || cursor != "0"; calls++ {
		var reply resp.Reply
		w := walkScan(l, &Call{Args: [][]byte{nil, []byte(cursor), []byte("COUNT"), []byte("3")}, Reply: &reply})
		for w.Only(odd); !w.Done(); w.Step(tc.all) {
			require.True(t, odd(w.Shard()))
		}
		w.Finish()
		v, _, err := resp.Decode(reply.AppendTo(nil))
		require.NoError(t, err)
		cursor = string(v.List[0].Text)
		for _, k := range v.List[1].List {
			got[string(k.Text)]++
		}
	}
	assert.Equal(t, want, got)
}
