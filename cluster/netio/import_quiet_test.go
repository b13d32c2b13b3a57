package netio

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
)

func TestImportsAndRestoresCountNoReads(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir(), "--rename-command", "MEMORY", "HIDDEN")
	require.Contains(t, n.importsNode(t, startWithAliases(t), ""), "state:following")
	n.accepts(t, "IMPORT FINISH 60000")
	web := startHTTP(t, n)
	for _, want := range []string{"restored 1", `the key "k" exists here already`} {
		_, text := web.put("/api/restore", dumpWith(t, rdb.Header{}, "v"))
		assert.Contains(t, text, want)
	}
	assert.Contains(t, n.ask("INFO", "stats"), "keyspace_hits:0\r\nkeyspace_misses:0\r\n")
}

func TestTheCheckForExistingKeysLoadsNoneFromAnOrigin(t *testing.T) {
	origin := startNode(t, "tcp")
	origin.accepts(t, "MSET k new k2 new")
	n := startNode(t, "tcp", "--dir", t.TempDir(), "--origin", "k*", "redis://"+origin.addr.String(), "timeout", "1m")
	_, text := startHTTP(t, n).put("/api/restore", dumpWith(t, rdb.Header{}, "old"))
	assert.Contains(t, text, "restored 1")
	assert.Contains(t, origin.ask("INFO", "stats"), "keyspace_hits:0\r\n")
	assert.Contains(t, n.ask("INFO", "stats"), "keyspace_misses:0\r\n")
	assert.Equal(t, bulk("new"), n.ask("GET", "k2"), "the origin works")
}
