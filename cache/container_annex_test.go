package cache

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// annexFrom lowers annexBytes until the next FLUSHALL.
func (k *Keyspace) annexFrom(bytes int) {
	for _, st := range k.stores {
		st.containers.UseAnnexes(&st.containers.annexes, bytes)
	}
}

// annexClient has small annexes. Its keys a and b have different owners.
type annexClient struct {
	*testClient
	a, b *store
}

// newAnnexClient runs a command n times: see testClient.add. In the end it checks that all memory can be freed.
func newAnnexClient(t *testing.T, add string, n int) annexClient {
	tc := annexClient{testClient: newTestClient(t)}
	tc.keys = NewKeyspace(Layout{Shards: 2, Owners: 2, Databases: 1})
	tc.all = tc.keys.All()
	tc.a, tc.b = tc.all.store(tc.key("a")), tc.all.store(tc.key("b"))
	require.True(t, tc.a != tc.b)
	tc.keys.annexFrom(16 << 10)
	tc.keys.restless()
	for i := range n {
		tc.add(add, i+1)
	}
	tc.freed(t)
	t.Cleanup(func() {
		tc.line("DEL a b")
		tc.freed(t)
		assert.Zero(t, tc.all.Held())
		for _, st := range tc.keys.stores {
			assert.Zero(t, st.itemBytes())
			assert.Zero(t, *st.annexed())
		}
	})
	return tc
}

// rename renames a to b, and reports whether that has left a copy of the container to be freed.
func (tc annexClient) rename() (copied bool) {
	want, dropped := tc.line("DUMP a"), tc.all.Dropped()
	require.Equal(tc.t, "+OK\r\n", tc.line("RENAME a b"))
	require.True(tc.t, want == tc.line("DUMP b"), "the value has changed")
	require.Positive(tc.t, tc.b.annexed().used)
	return tc.a.itemBytes() > 0 || tc.all.Dropped() > dropped
}

func TestRenameHandsALargeContainerToAnotherOwner(t *testing.T) {
	for add, remove := range map[string]string{
		"RPUSH a $": "LREM b 1 $", "SADD a $": "SREM b $", "HSET a $ #": "HDEL b $", "ZADD a # $": "ZREM b $",
		"HSETEX a EX 100 FIELDS 1 $ #": "HDEL b $", "XADD a # f $": "XDEL b #",
	} {
		t.Run(add, func(t *testing.T) {
			const n = 2000
			tc := newAnnexClient(t, add, n)
			used := tc.a.annexed().used
			assert.False(t, tc.rename(), "copied")
			assert.Equal(t, used, tc.b.annexed().used)
			assert.Greater(t, tc.b.used(), used)
			for i := 1; i < n; i++ {
				require.Equal(t, ":1\r\n", tc.add(remove, i))
			}
			tc.freed(t)
			assert.Zero(t, *tc.b.annexed(), "a container that has shrunk leaves its annex")
		})
	}
}

func TestRenameHandsOverBlocksThatAreYetToBeFreed(t *testing.T) {
	tc := newAnnexClient(t, "RPUSH a "+strings.Repeat("x", 900), 1000)
	tc.line("LTRIM a 0 99")
	tc.rename()
	assert.Zero(t, tc.a.itemBytes())
}

func TestLongElementsMoveToAnAnnexWithoutACopy(t *testing.T) {
	tc := newAnnexClient(t, "RPUSH a "+strings.Repeat("x", 100_000), 3)
	assert.Zero(t, tc.a.blobBytes)
	assert.Less(t, tc.all.Dropped(), uint64(200_000), "only the value with the first element is garbage")
	assert.False(t, tc.rename(), "copied")
}

// The old owner goes on reading these blocks, on its own goroutine.
func TestRenameLeavesTheBlocksOfALongReply(t *testing.T) {
	tc := newAnnexClient(t, "RPUSH a $ "+strings.Repeat("x", 30_000), 10)
	want := tc.line("LRANGE a 0 -1")
	c, reply := tc.divisible("LRANGE", "a", "0", "-1")
	assert.True(t, tc.rename(), "copied")
	tc.line("LSET b -1 changed")
	got := reply.AppendTo(nil)
	for r := c.Remainder; !r.Done(); r.Part.Reset() {
		tc.all.Free()
		r.Next()
		got = r.Part.AppendTo(got)
	}
	assert.True(t, want == string(got), "the reply has changed")
}

func TestRenameLeavesTheBlocksOfADraft(t *testing.T) {
	tc := newAnnexClient(t, "SADD a $", 2000)
	args := []string{"SADD", "a"}
	for i := range 5000 {
		args = append(args, fmt.Sprint("new ", i))
	}
	copied := false
	assert.Equal(t, ":5000\r\n", tc.slowly(func() { copied = tc.rename() }, args...))
	assert.True(t, copied, "copied")
	assert.Equal(t, ":2000\r\n", tc.line("SCARD b"))
}

// Otherwise the last slice would copy the whole result.
func TestAJobBuildsItsResultInAnAnnex(t *testing.T) {
	tc := newAnnexClient(t, "ZADD b # $", jobFrom)
	shared := 0
	tc.slowly(func() { shared = max(shared, tc.a.slabs.Used) }, "ZUNIONSTORE", "a", "1", "b")
	assert.Less(t, shared, 32<<10)
	assert.Equal(t, ":6\r\n", tc.add("ZRANK a $", 7))
	tc.rename()
	assert.Zero(t, tc.a.itemBytes())
}

func TestAnAbandonedJobFreesItsAnnex(t *testing.T) {
	tc := newAnnexClient(t, "RPUSH b $", jobFrom)
	batch := tc.batch("SORT", "b", "BY", "nosort", "GET", "#", "STORE", "a")
	for tc.a.annexed().used == 0 {
		tc.all.Run(batch)
		require.NotNil(t, batch.First)
	}
	batch.Abandon()
	tc.freed(t)
	assert.Zero(t, tc.a.itemBytes())
}

func TestRenameInAScriptCountsLimitedWork(t *testing.T) {
	tc := newAnnexClient(t, "RPUSH a "+strings.Repeat("x", 100_000), 100)
	for level, want := range map[uint8]Work{annexLevel - 1: 100*copyWork + 2_500_000, annexLevel: renameWork} {
		c, spent := tc.batch("RENAME", "a", "b").First, 0
		c.Level = level
		meter{tc.all, c, func(work Work) { spent += work }}.rename()
		assert.Equal(t, want, spent, "level %d", level)
	}
}
