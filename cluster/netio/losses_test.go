package netio

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
)

func TestRestoresSkipUnknownTypesOnlyOnRequest(t *testing.T) {
	const (
		ttl  = "\xfa\x13keydb-subexpire-key\x01f\xfa\x14keydb-subexpire-when\x0d4102444800000"
		dump = "REDIS0009\x20\x07odd-one\x01\x01m\xc0\x05\x04\x01h\x01\x01f\x01v" + ttl + "\x02\x01s\x01\x01f" + ttl +
			"\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	)
	n := startNode(t, "tcp", "--dir", t.TempDir())
	w := startHTTP(t, n)
	_, text := w.put("/api/restore", dump)
	assert.Contains(t, text, "skip-unknown-types yes")
	assert.Equal(t, ":0\r\n", n.ask("DBSIZE"))
	_, text = w.put("/api/restore", "REDIS0009\x02\x01s\x01\x01f"+ttl+"\xff\x00\x00\x00\x00\x00\x00\x00\x00")
	assert.Contains(t, text, "cannot keep the TTLs that KeyDB")
	assert.Equal(t, ":0\r\n", n.ask("DBSIZE"))
	n.ask("CONFIG", "SET", "skip-unknown-types", "yes")
	status, text := w.put("/api/restore", dump)
	require.Equal(t, http.StatusOK, status, text)
	assert.Contains(t, text, "skipped 1 keys, because their types")
	n.log.wait(t, "odd-one")
	n.log.wait(t, "loses the TTLs")
	assert.Equal(t, ":2\r\n", n.ask("DBSIZE"))
	assert.Equal(t, "*1\r\n:4102444800000\r\n", n.ask("HPEXPIRETIME", "h", "FIELDS", "1", "f"))
}

func TestFinishDoesNotCountSkippedKeys(t *testing.T) {
	n := startNode(t, "tcp", "--skip-unknown-types", "yes")
	dump := new(rdb.Encoder).AppendString([]byte("REDIS0010"), []byte("known"), []byte("1"), 0)
	for _, key := range []string{"kept", "gone"} {
		dump = new(rdb.Encoder).AppendModule(dump, []byte(key), &rdb.Module{Name: "graphdata"}, 0)
	}
	n.follow(t, &pausedSource{
		dump: string(dump) + "\xff\x00\x00\x00\x00\x00\x00\x00\x00", stream: commands("DEL gone"),
		keyspace: "db0:keys=2,expires=0,avg_ttl=0\r\n",
	})
	reply := n.ask("IMPORT", "FINISH", "60000")
	assert.Contains(t, reply, bulk("keys")+":1\r\n")
	assert.Contains(t, reply, bulk("keys_skipped")+":2\r\n")
	assert.Contains(t, n.ask("IMPORT", "STATUS"), "keys_skipped:2\r\n")
}
