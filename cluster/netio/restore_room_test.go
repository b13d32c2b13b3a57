package netio

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func TestReplaceAtFullMemoryDeletesNothing(t *testing.T) {
	source := startWithAliases(t)
	_, file := startHTTP(t, source).get("/api/backup")
	for _, policy := range []string{"noeviction", "volatile-lru"} {
		n := startWithAliases(t)
		n.accepts(t, "HSET h f live;CONFIG SET maxmemory-policy "+policy+" maxmemory 1")
		_, text := startHTTP(t, n).put("/api/restore?replace", file)
		require.Regexp(t, "no key has changed: .*maxmemory", text)
		assert.Regexp(t, "no key has changed: .*maxmemory", n.importsNode(t, source, "REPLACE"))
		assert.Equal(t, bulk("live"), n.ask("HGET", "h", "f"))
		assert.Equal(t, "i", n.resolves("a"))
	}
}

func TestAFileThatCannotFitBesideTheLiveKeysChangesNothing(t *testing.T) {
	simtest.Slow(t)
	source, n := startNode(t, "tcp", "--dir", t.TempDir()), startNode(t, "tcp", "--dir", t.TempDir(), "--maxmemory", "8mb")
	source.repeats(t, "'SET', 'old' .. i, text")
	n.repeats(t, "'SET', 'live' .. i, text")
	_, file := startHTTP(t, source).get("/api/backup")
	web := startHTTP(t, n)
	_, own := web.get("/api/backup")
	for _, option := range []string{"replace", "skip"} {
		_, text := web.put("/api/restore?"+option, file)
		assert.Contains(t, text, "no key has changed: the keys need")
		_, text = web.put("/api/restore?"+option, own)
		assert.Regexp(t, "^restored", text, "keys that exist need no further room")
	}
	assert.Contains(t, n.importsNode(t, source, ""), "no key has changed: the keys need")
	assert.Equal(t, ":500\r\n", n.ask("DBSIZE"))
}

// Under a volatile policy, the room is not known in advance.
func TestReplaceThatRunsOutOfMemoryWarnsOfLostKeys(t *testing.T) {
	simtest.Slow(t)
	filled := func(prefix string, keys int) *testNode {
		n := startNode(t, "tcp", "--dir", t.TempDir(), "--maxmemory", "16mb", "--maxmemory-policy", "volatile-lru")
		for i := range keys {
			n.accepts(t, "SETRANGE "+prefix+strconv.Itoa(i)+" 200000 x")
		}
		return n
	}
	source, n := filled("a", 55), filled("b", 55)
	_, file := startHTTP(t, source).get("/api/backup")
	web := startHTTP(t, n)
	_, text := web.put("/api/restore?replace", file)
	assert.Contains(t, text, "may be lost")
	assert.NotContains(t, text, "no key has changed")
	_, text = web.put("/api/restore?skip", file)
	assert.Contains(t, text, "'maxmemory'. Only")

	n = filled("b", 55)
	n.importsNode(t, source, "REPLACE")
	assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "may be lost")
}
