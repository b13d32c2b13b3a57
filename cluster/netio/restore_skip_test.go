package netio

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

func (n *testNode) askAll(commands string) (replies string) {
	for command := range strings.SplitSeq(commands, ";") {
		replies += n.ask(strings.Fields(command)...)
	}
	return replies
}

func TestARestoreWithSkipChangesNothingThatExists(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	library := func(result string) string {
		return "#!lua name=lib\nredis.register_function('f', function() return " + result + " end)"
	}
	n.ask("FUNCTION", "LOAD", library("1"))
	n.askAll("SET s old;RPUSH l old;HSET h old 1;FT.CREATE i SCHEMA old TAG;FT.CREATE j SCHEMA a TAG;SELECT 2;" +
		"SET s 7 PXAT 7000000000000;ZADD z 1 a;SADD e 1;HSETEX h PXAT 7000000000000 FIELDS 1 f v;XADD x 1 f v;JSON.SET j $ 1")
	const lost = "SELECT 2;GET s;PEXPIRETIME s;ZSCORE z a;SMEMBERS e;HPEXPIRETIME h FIELDS 1 f;XRANGE x - +;JSON.GET j;" +
		"SELECT 0;FT._LIST"
	const kept = "GET s;LRANGE l 0 -1;HGETALL h;FCALL f 0;FT.SEARCH i @new:{1}"
	wantLost, web := n.askAll(lost), startHTTP(t, n)
	_, file := web.get("/api/backup")
	n.ask("FUNCTION", "LOAD", "REPLACE", library("2"))
	n.askAll("FLUSHALL;FT.CREATE i SCHEMA new TAG;SET s new;RPUSH l new;HSET h new 1")
	wantKept := n.askAll(kept)

	status, _ := web.put("/api/restore?skip&replace", file)
	assert.Equal(t, http.StatusBadRequest, status)
	status, _ = web.put("/api/restore?skip=false", file)
	assert.Equal(t, http.StatusConflict, status)
	_, text := web.put("/api/restore?skip", file)
	require.Equal(t, "restored 6 keys\nskipped 3 keys, because they exist\n", text)
	assert.Equal(t, wantLost, n.askAll(lost))
	assert.Equal(t, wantKept, n.askAll(kept))
}

func TestAFailedRestoreWithSkipKeepsTheKeysOfClientsAndCanBeRepeated(t *testing.T) {
	simtest.Slow(t)
	from := startNode(t, "tcp")
	for i := range 6 {
		from.ask("SET", strconv.Itoa(i), strings.Repeat("v", 1_200_000))
	}
	_, file := startHTTP(t, from).get("/api/backup")
	to := startNode(t, "tcp", "--dir", t.TempDir(), "--maxmemory", "4mb", "--maxmemory-policy", "volatile-lru",
		"--proto-max-bulk-len", "1mb")
	to.ask("SET", "3", "new")
	web := startHTTP(t, to)
	_, text := web.put("/api/restore?skip", file)
	assert.Contains(t, text, "Only a part of the keys is restored")
	to.ask("CONFIG", "SET", "maxmemory", "0")
	status, text := web.put("/api/restore?skip", file)
	assert.Equal(t, http.StatusOK, status, text)
	assert.Equal(t, ":6\r\n:3\r\n:1200000\r\n", to.askAll("DBSIZE;STRLEN 3;STRLEN 5"))
}

func TestRestoreAskingIsRestore(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("SET", "a", "v")
	_, payload, _ := strings.Cut(strings.TrimSuffix(n.ask("DUMP", "a"), "\r\n"), "\r\n")
	assert.Equal(t, "+OK\r\n$1\r\nv\r\n", n.ask("RESTORE-ASKING", "b", "0", payload)+n.ask("GET", "b"))
	n.ask("ACL", "SETUSER", "default", "-restore")
	assert.Contains(t, n.ask("RESTORE-ASKING", "c", "0", payload), "NOPERM")
	for _, name := range []string{"restore", "RESTORE-ASKING"} {
		n := startNode(t, "tcp", "--rename-command", name, "hidden")
		assert.Contains(t, n.ask("RESTORE-ASKING", "c", "0", payload), "unknown command", name)
	}
}
