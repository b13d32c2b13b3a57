//go:build interop

package interop

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/redistest"
)

// compareLines sends each line to an oracle and to Duva, and compares the replies without the parts that match a pattern.
func compareLines(t *testing.T, oracle *redistest.Server, ours *testClient, ignored, lines string) {
	t.Helper()
	pattern := regexp.MustCompile(ignored)
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		for command := range strings.SplitSeq(line, " / ") {
			args := strings.Fields(command)
			want, got := oracle.Value(args...).String(), decoded(ours.do(args...)).String()
			assert.Equal(t, pattern.ReplaceAllString(want, ""), pattern.ReplaceAllString(got, ""), command)
		}
	}
}

func TestHotKeysAndWaitAOFAnswerAsInRedis(t *testing.T) {
	const times = `(-us|-ms|all-slots)" (:\d+|\[[^]]*])`
	compareLines(t, redistest.Start(t), startNode(t, "tcp").dial(), times, `
		WAITAOF 0 0 0 / WAITAOF 1 0 0 / WAITAOF 2 0 0 / WAITAOF x 0 0 / WAITAOF 0 -1 0 / WAITAOF 0 x 0 / WAITAOF 0 1 10 / WAITAOF 0 1 -1
		MULTI / WAITAOF 0 1 0 / EXEC
		HOTKEYS STOP / HOTKEYS START / HOTKEYS START METRICS 0 / HOTKEYS START METRICS 2 CPU / HOTKEYS START METRICS 1 x / HOTKEYS START METRICS 2 CPU cpu
		HOTKEYS START METRICS 1 CPU COUNT 65 / HOTKEYS START METRICS 1 CPU DURATION 0 / HOTKEYS START METRICS 1 CPU SAMPLE 0
		HOTKEYS START METRICS 1 CPU SLOTS 1 1 / HOTKEYS START METRICS 1 CPU COUNT / HOTKEYS START METRICS 1 CPU x 1
		HOTKEYS START METRICS 2 CPU NET COUNT 2 / HOTKEYS START METRICS 1 CPU / HOTKEYS RESET
		SET a 1234 / SET b 123456789 / GET a / GET c / HOTKEYS STOP / GET a / HOTKEYS GET / HOTKEYS STOP / HOTKEYS RESET`)
}

func TestServerCommandsAnswerAsInValkey(t *testing.T) {
	const changing = `:\d{10}|"[^"]*:\d+"|"id=.*"| "?sanitize-payload"?| script: .*`
	compareLines(t, redistest.StartValkey(t), startNode(t, "tcp").dial(), changing, `
		CONFIG SET commandlog-request-larger-than 70 commandlog-reply-larger-than 40 / COMMANDLOG RESET large-request / COMMANDLOG RESET large-reply
		SET k 0123456789012345678901234567890123456789012345678901234567890123456789 / GET k / COMMANDLOG LEN large-reply
		COMMANDLOG GET 1 x / COMMANDLOG GET -2 slow / COMMANDLOG LEN x / COMMANDLOG GET 1 large-reply
		CONFIG SET commandlog-reply-larger-than -2 / CONFIG SET commandlog-slow-execution-max-len 7 / CONFIG GET slowlog-max-len
		CLIENT CAPA redirect x / CLIENT LIST CAPA r / CLIENT LIST NOT-CAPA r / CLIENT LIST CAPA z / CLIENT LIST FLAGS Z / CLIENT LIST NOT-FLAGS Z
		CLIENT LIST DB x / CLIENT LIST NOT-DB 16 / CLIENT LIST IDLE 0 / CLIENT LIST IDLE x / CLIENT LIST NOT-IDLE 1 / CLIENT LIST NOT-USER x / CLIENT LIST NAME
		CLIENT LIST SKIPME yes / CLIENT LIST TYPE primary / CLIENT LIST NOT-TYPE x / CLIENT KILL ID 77 78 / CLIENT KILL ID 77 x / CLIENT KILL DB 0
		BGSAVE CANCEL / BGSAVE CANCEL x / CLUSTERSCAN 0 / CLUSTER FLUSHSLOT 1
		ACL SETUSER u db= / ACL SETUSER u db=x / ACL SETUSER u db=-1 / ACL SETUSER u db=99999999999
		ACL SETUSER u on nopass +@all ~* &* db=2,1 / ACL GETUSER u / AUTH u x
		PING / GET a / DBSIZE / KEYS * / PUBLISH a b / WATCH a / FLUSHDB / EVAL return 0 / SELECT 3 / SELECT x / SELECT 1
		FLUSHALL / SWAPDB 1 3 / SWAPDB 1 2 / MOVE a 3 / MOVE a 2 / COPY a b DB 3 / COPY a b / EVAL redis.call('select',3) 0 / MULTI / SELECT 3 / EXEC`)
}

func TestDatabasesOfAClusterAnswerAsInValkey(t *testing.T) {
	ports := porttest.Free(t, 2)
	valkey := redistest.StartValkey(t, "--cluster-enabled", "yes", "--cluster-databases", "16", "--cluster-port", strconv.Itoa(ports[0]), "--bind", "127.0.0.1")
	require.Equal(t, "+OK\r\n", valkey.Do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"))
	ours := startProcess(t, "--cluster", "yes", "--cluster-port", strconv.Itoa(ports[1])).dial()
	for !strings.Contains(valkey.Do("CLUSTER", "INFO"), "cluster_state:ok") || !strings.Contains(ours.do("CLUSTER", "INFO"), "cluster_state:ok") {
	}
	compareLines(t, valkey, ours, `\{\w+}-\d+`, `
		SET a 0 / SET b 0 / SELECT 16 / SELECT -1 / SELECT 1 / GET a / SET a 1 / SET {a}2 1 / DBSIZE / SWAPDB 0 1
		MOVE a 0 / MOVE a 2 / MOVE a 16 / MOVE a x / COPY {a}2 a DB 3 / COPY {a}2 a DB 16 / COPY {a}2 b DB 3
		CLUSTER COUNTKEYSINSLOT 15495 / CLUSTER GETKEYSINSLOT 15495 9
		CLUSTER SLOT-STATS SLOTSRANGE 15494 15495 / CLUSTER SLOT-STATS ORDERBY key-count / CLUSTER SLOT-STATS ORDERBY key-count LIMIT 2 ASC
		CLUSTER SLOT-STATS ORDERBY x / CLUSTER SLOT-STATS ORDERBY key-count LIMIT 0 / CLUSTER SLOT-STATS ORDERBY key-count ASC DESC
		CLUSTER SLOT-STATS ORDERBY key-count LIMIT / CLUSTER SLOT-STATS SLOTSRANGE 5 1 / CLUSTER SLOT-STATS SLOTSRANGE 5 16384 / CLUSTER SLOT-STATS x 1
		CLUSTERSCAN 0 / CLUSTERSCAN 0 SLOT 15495 / CLUSTERSCAN 0-{a}-0 SLOT 15495 / CLUSTERSCAN 0-{a}-0 SLOT 1 / CLUSTERSCAN 5 / CLUSTERSCAN x
		CLUSTERSCAN 0 SLOT 16384 / CLUSTERSCAN 0 SLOT 1 SLOT 2 / CLUSTERSCAN 0 COUNT 0 / CLUSTERSCAN 0 x
		MULTI / SELECT 2 / GET a / MOVE a 4 / FLUSHDB / SELECT 0 / DBSIZE / EXEC
		EVAL redis.call('select',4);return(redis.call('get',KEYS[1])) 1 a / GET a
		SELECT 1 / FLUSHDB / DBSIZE / SELECT 3 / DBSIZE
		CLUSTER FLUSHSLOT 16384 / CLUSTER FLUSHSLOT 1 x / CLUSTER FLUSHSLOT 1 SYNC x / CLUSTER FLUSHSLOT 15495 ASYNC / DBSIZE / SELECT 0 / KEYS *`)
}
