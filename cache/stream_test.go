package cache

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestLongRepliesOfStreamsShowOneInstant(t *testing.T) { // types:T10
	simtest.Slow(t)
	for _, line := range []string{"XRANGE k - +", "XREVRANGE k + - COUNT 2900", "XRANGE k (1-5 1-2950", "XREAD STREAMS other k 0 1-3"} {
		for _, later := range []string{"PING", "DEL k", "XTRIM k MAXLEN 3", "XDEL k 1-1500 1-2900", "XADD k 1-* f v", "FLUSHALL"} {
			tc := newTestClient(t)
			tc.do("XADD", "other", "5", "f", "v")
			for i := range 3000 {
				tc.do("XADD", "k", "1-*", "field", "value "+strconv.Itoa(i))
			}
			want := tc.do(strings.Fields(line)...)
			c, r := tc.divisible(strings.Fields(line)...)
			got := r.AppendTo(nil)
			require.NotNil(t, c.Remainder, line)
			tc.do(strings.Fields(later)...)
			for !c.Remainder.Done() {
				c.Remainder.Next()
				require.Less(t, c.Remainder.Part.Len(), partBytes+100)
				got = c.Remainder.Part.AppendTo(got)
				c.Remainder.Part.Reset()
			}
			require.Equal(t, want, string(got), "%s, then %s", line, later)
			tc.freed(t)
		}
	}
}

// Clients that watch a stream learn of its entries, but not of its groups. The events are those of redis-server 8.8.
func TestChangesOfStreamsAreReportedAsInRedis(t *testing.T) {
	table := NewTable(Commands)
	for _, tt := range []struct {
		line, events string
		changed      bool
	}{
		{"XADD k 9-1 a b", "xadd", true},
		{"XADD k MAXLEN 1 11-1 a b", "xadd xtrim", true},
		{"XDEL k 1-1", "xdel", true},
		{"XDEL k 77", "", false},
		{"XTRIM k MAXLEN 1", "xtrim", true},
		{"XTRIM k MAXLEN 100", "", false},
		{"XGROUP CREATE k h 0", "xgroup-create", false},
		{"XGROUP CREATE n h 0 MKSTREAM", "new xgroup-create", true},
		{"XGROUP SETID k g 0", "xgroup-setid", false},
		{"XGROUP DESTROY k g", "xgroup-destroy", false},
		{"XGROUP CREATECONSUMER k g z", "xgroup-createconsumer", false},
		{"XGROUP CREATECONSUMER k g c", "", false},
		{"XGROUP DELCONSUMER k g c", "xgroup-delconsumer", false},
		{"XREADGROUP GROUP g c STREAMS k >", "", false},
		{"XREADGROUP GROUP g new STREAMS k >", "xgroup-createconsumer", false},
		{"XREADGROUP GROUP g c STREAMS k 0", "", false},
		{"XREADGROUP GROUP g2 d STREAMS k >", "xgroup-createconsumer", false},
		{"XREADGROUP GROUP g2 d STREAMS missing >", "keymiss", false},
		{"XACK k g 1-1", "", false},
		{"XACK missing g 1-1", "keymiss", false},
		{"XCLAIM k g d 0 1-1", "xgroup-createconsumer", false},
		{"XCLAIM k g d 0 99-1", "xgroup-createconsumer", false},
		{"XAUTOCLAIM k g d 0 0", "xgroup-createconsumer", false},
		{"XREAD STREAMS missing 0", "keymiss keymiss", false},
		{"XINFO STREAM missing", "keymiss", false},
		{"XADD fresh MAXLEN 0 1-1 a b", "new xadd xtrim", true},
		{"XSETID k 10-0", "xsetid", false},
		{"XDELEX k IDS 1 1-1", "xdel", true},
		{"XDELEX k ACKED IDS 1 1-1", "", false},
		{"XDELEX missing IDS 1 1-1", "", false},
		{"XACKDEL k g IDS 1 1-1", "xdel", true},
		{"XACKDEL k g IDS 1 3-1", "", false},
		{"XACKDEL missing g IDS 1 1-1", "keymiss", false},
		{"XNACK k g FAIL IDS 1 1-1", "", false},
		{"XREADGROUP GROUP g d CLAIM 0 COUNT 1 STREAMS k >", "xgroup-createconsumer", false},
		{"XADD k IDMP p m * a b", "xadd", true},
		{"XCFGSET k IDMP-MAXSIZE 5", "", false},
		{"XIDMPRECORD k p m 1-1", "", false},
	} {
		space := NewKeyspace(Layout{Shards: 1, Owners: 1, Databases: 16, HashKey: [2]uint64{1, 2}}).All()
		for line := range strings.SplitSeq("XADD k 1-1 a b;XADD k 2-1 a b;XADD k 3-1 a b;XGROUP CREATE k g 0;XGROUP CREATE k g2 $;XREADGROUP GROUP g c COUNT 2 STREAMS k >", ";") {
			runLine(space, table, line, 5, 0)
		}
		var w seen
		space.Watch(&w)
		space.Notify(EveryEvent)
		runLine(space, table, tt.line, 5, 0)
		var events []string
		for _, e := range space.TakeEvents(nil) {
			events = append(events, e.Name)
		}
		assert.Equal(t, tt.events, strings.Join(events, " "), tt.line)
		assert.Equal(t, tt.changed, len(w) > 0, "%s: %v", tt.line, w)
	}
}

// Without a given id, an entry gets that of the call's time, or the one after the last.
func TestIDsComeFromTheCall(t *testing.T) { // types:T19
	tc := newTestClient(t)
	tc.now = 1000
	assert.Equal(t, "$6\r\n1000-0\r\n", tc.do("XADD", "k", "*", "f", "v"))
	assert.Equal(t, "$6\r\n1000-1\r\n", tc.do("XADD", "k", "*", "f", "v"))
	tc.now = 999
	assert.Equal(t, "$6\r\n1000-2\r\n", tc.do("XADD", "k", "*", "f", "v"))
	tc.now = 1001
	assert.Equal(t, "$6\r\n1001-0\r\n", tc.do("XADD", "k", "*", "f", "v"))
}

func TestStreamCommandsAllocateNothing(t *testing.T) { // types:T18
	for _, line := range []string{"XADD k * f v", "XADD k MAXLEN ~ 100 * f v g 12345", "XACK k g 1-1", "XREADGROUP GROUP g c COUNT 1 STREAMS k >",
		"XREADGROUP GROUP g c COUNT 1 CLAIM 0 STREAMS k >", "XADD k IDMPAUTO p * f v", "XADD k DELREF MAXLEN 300 * f v", "XACKDEL k g ACKED IDS 1 1-1"} {
		tc := newTestClient(t)
		for range 300 {
			tc.do("XADD", "k", "*", "f", "v")
		}
		tc.do("XGROUP", "CREATE", "k", "g", "0")
		c := tc.prepared(line)
		assert.Zero(t, testing.AllocsPerRun(100, func() {
			c.Reply.Reset()
			tc.all.Do(c)
		}), line)
	}
}

// XTRIM can leave a node whose entries are all deleted, and XSETID can then make its id available again.
func TestAnEmptyNodeDoesNotHoldSmallerIDs(t *testing.T) {
	long := strings.Repeat("x", 5000) // needs a new node
	for _, ids := range [][]string{{"5-0"}, {"1-0", "2-0"}} {
		tc := newTestClient(t)
		tc.do("XADD", "k", "5-0", "f", "v")
		tc.do("XADD", "k", "6-0", "f", "v")
		tc.do("XDEL", "k", "6-0")
		tc.do("XTRIM", "k", "MINID", "6-0")
		tc.sayAt(legacyLevel, "XSETID k 0-0") // level 4 refuses an id below a deleted one
		for i, id := range ids {
			tc.do("XADD", "k", id, "f", side(long, "v", i == len(ids)-1))
		}
		_, payload, _ := strings.Cut(strings.TrimSuffix(tc.do("DUMP", "k"), "\r\n"), "\r\n")
		assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "copy", "0", payload), ids)
		assert.Equal(t, ":1\r\n", tc.do("XDEL", "k", ids[0]), ids)
	}
}

func TestTheNumberOfAddedEntriesDoesNotOverflow(t *testing.T) {
	tc := newTestClient(t)
	tc.do("XADD", "k", "1-0", "f", "v")
	tc.do("XSETID", "k", "1-0", "ENTRIESADDED", "9223372036854775807")
	tc.do("XADD", "k", "2-0", "f", "v")
	_, payload, _ := strings.Cut(strings.TrimSuffix(tc.do("DUMP", "k"), "\r\n"), "\r\n")
	assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "copy", "0", payload))
}

// XTRIM can leave a node that has only deleted entries. The next one removes this node, although it removes no entry.
func TestTrimmingOnlyAnEmptyNodeIsStored(t *testing.T) {
	tc := newTestClient(t)
	for _, line := range []string{"XADD k 1 f " + strings.Repeat("v", 3000), "XADD k 3 f v", "XDEL k 3", "XTRIM k MINID 2"} {
		tc.do(strings.Fields(line)...)
	}
	assert.Equal(t, ":0\r\n", tc.do("XTRIM", "k", "MINID", "4"))
	assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "copy", "0", bulk(t, tc.do("DUMP", "k"))))
	assert.Contains(t, tc.do("XINFO", "STREAM", "k"), "radix-tree-keys\r\n:0\r\n")
	assert.Equal(t, "$3\r\n5-0\r\n", tc.do("XADD", "k", "5", "f", "v"))
}
