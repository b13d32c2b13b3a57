//go:build interop

package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// recentServers are the variables with the paths of Redis 8.8 and Valkey 9.1, and commands that only they have. # is a number.
var recentServers = map[string]string{
	"REDIS8": "SET c:# 1, SET c:# 2 IFEQ 1, SET c:# 3 IFNE 1 KEEPTTL, DELEX c:# IFEQ 3, MSETEX 2 x:# 1 y:# 2 NX EX 1000, INCREX n BYINT 2 EX 1000, " +
		"HSETEX h FNX FIELDS 2 a# 1 b# 2, HINCRBYFLOAT h a# 1.5, HGETDEL h FIELDS 1 b#, XADD s KEEPREF MAXLEN 20 #-1 a 1, XADD s #-2 a 1, XADD s #-3 a 1, " +
		"XREADGROUP GROUP g c STREAMS s >, XACKDEL s g IDS 1 #-1, XDELEX s IDS 1 #-2, XNACK s g SILENT IDS 1 #-3, " +
		"XADD named IDMP p m# * a 1, XADD named IDMP p m# * a 1, XADD named ACKED IDMPAUTO q MAXLEN ~ 9 * a #, XCFGSET named IDMP-DURATION 5000",
	"VALKEY9": "SET c:# 1, SET c:# 2 IFEQ 1, DELIFEQ c:# 2, MSETEX 2 x:# 1 y:# 2 NX EX 1000, " +
		"HSETEX h FNX FIELDS 2 a# 1 b# 2, HINCRBYFLOAT h a# 1.5, HGETDEL h FIELDS 1 b#, XADD s MAXLEN 20 #-1 a 1, XREADGROUP GROUP g c STREAMS s >",
}

// recentServer is one of recentServers with keys of all types.
type recentServer struct {
	*testClient
	address, dir, own string
}

func onRecentServers(t *testing.T, test func(*testing.T, recentServer), args ...string) {
	for variable, own := range recentServers {
		t.Run(variable, func(t *testing.T) {
			program := redistest.Redis
			if variable == "VALKEY9" {
				program = redistest.Valkey
			}
			dir, port := t.TempDir(), strconv.Itoa(porttest.Free(t, 1)[0])
			settings := []string{"--bind", "127.0.0.1", "--port", port, "--dir", dir, "--save", "", "--enable-debug-command", "yes"}
			proctest.StartServer(t, exec.Command(program(t), append(settings, args...)...))
			s := recentServer{dial(t, "tcp", "127.0.0.1:"+port), "127.0.0.1:" + port, dir, own}
			fillContainers(s.testClient)
			s.do("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM")
			s.write(1)
			test(t, s)
		})
	}
}

func (s recentServer) write(round int) {
	write(s.testClient, round)
	for line := range strings.SplitSeq(strings.ReplaceAll(s.own, "#", strconv.Itoa(round)), ", ") {
		reply := s.do(strings.Fields(line)...)
		require.False(s.t, strings.HasPrefix(reply, "-"), "%s: %s", line, reply)
	}
}

// knowsMessages checks that a node recognises the messages that Redis has received from producers in a round.
func (s recentServer) knowsMessages(n *testNode, round int) {
	if !strings.Contains(s.own, "IDMP") {
		return
	}
	for _, line := range []string{"XADD named IDMP p m# * a 1", "XADD named IDMPAUTO q * a #"} {
		id := n.ask(strings.Fields(strings.ReplaceAll(line, "#", strconv.Itoa(round)))...)
		assert.Contains(s.t, s.do("XREVRANGE", "named", "+", "-", "COUNT", "2"), id, line)
		assert.Equal(s.t, s.do("XLEN", "named"), n.ask("XLEN", "named"), line)
	}
}

func TestImportUnderWritesEndsWithEqualKeys(t *testing.T) {
	onRecentServers(t, func(t *testing.T, s recentServer) {
		n := startNode(t, "tcp", "--enable-debug-command", "yes")
		require.Equal(t, "+OK\r\n", n.importFrom(s.address))
		for round := range 50 { // some of them while the dump is being loaded
			s.write(2 + round)
		}
		n.importing("state:following")
		s.write(52)
		s.do("XDELEX", "s", "DELREF", "IDS", "1", "52-3") // only Redis has these two
		s.do("BITOP", "ONE", "one", "bits", "inverted")
		require.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end")
		n.equals(s.testClient)
		s.knowsMessages(n, 52)
		for _, line := range []string{"PEXPIRETIME x:52", "XPENDING s g"} {
			assert.Equal(t, s.do(strings.Fields(line)...), n.ask(strings.Fields(line)...), line)
		}
		for _, key := range []string{"counter", "h", "s", "list:1"} {
			assert.Equal(t, "+OK\r\n", n.ask("RESTORE", key, "0", bulkText(t, s.do("DUMP", key)), "REPLACE"), key)
		}
		n.equals(s.testClient)
	})
}

func bulkText(t *testing.T, reply string) string {
	_, text, ok := strings.Cut(strings.TrimSuffix(reply, "\r\n"), "\r\n")
	require.True(t, ok, reply)
	return text
}

// The clock of the server is an hour ahead, as if the dump had taken so long.
func TestImportKeepsKeysThatTheSourceRenews(t *testing.T) {
	wallClock = func() time.Time { return time.Now().Add(time.Hour) }
	defer func() { wallClock = nil }()
	redis, address := oldRedis(t)
	redis.do("SET", "session", "v", "EX", "1800")
	redis.do("HSET", "cart", "apples", "1")
	redis.do("EXPIRE", "cart", "1800")
	n := startNode(t, "tcp", "--enable-debug-command", "yes")
	require.Equal(t, "+OK\r\n", n.importFrom(address))
	n.importing("state:following")
	for _, line := range []string{"EXPIRE session 9000", "HSET cart pears 2", "EXPIRE cart 9000", "COPY cart order"} {
		redis.do(strings.Fields(line)...)
	}
	require.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end\r\n:3\r\n")
	assert.Equal(t, redis.do("DEBUG", "DIGEST"), n.ask("DEBUG", "DIGEST"))
}

func TestAppendOnlyFilesOfRecentServersGiveEqualKeys(t *testing.T) {
	for _, preamble := range []string{"yes", "no"} {
		onRecentServers(t, func(t *testing.T, s recentServer) {
			n := &testNode{t: t}
			s.do("BGREWRITEAOF")
			n.until("the rewrite has ended", func() bool { return strings.Contains(s.do("INFO", "persistence"), "aof_rewrite_in_progress:0") })
			s.write(2)
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir, os.DirFS(s.dir)))
			n = startProcess(t, "--dir", dir, "--appendonly", "yes", "--enable-debug-command", "yes").testNode
			n.equals(s.testClient)
			s.knowsMessages(n, 2)
			if preamble == "yes" { // otherwise Redis itself loses the pending entries that were deleted
				assert.Equal(t, s.do("XPENDING", "s", "g"), n.ask("XPENDING", "s", "g"))
			}
		}, "--appendonly", "yes", "--aof-use-rdb-preamble", preamble, "--aof-timestamp-enabled", "yes")
	}
}

func TestRedisCliTakesABackup(t *testing.T) {
	n := startNode(t, "tcp")
	n.ask("SET", "greeting", "hello")
	path := filepath.Join(t.TempDir(), "copy.rdb")
	out, err := exec.Command(redistest.Tool(t, "redis-cli"), "-u", fmt.Sprint("redis://", n.addr), "--rdb", path).CombinedOutput()
	require.NoError(t, err, "%s", out)
	restored := startProcess(t, "--dir", filepath.Dir(path), "--dbfilename", filepath.Base(path))
	assert.Equal(t, bulk("hello"), restored.ask("GET", "greeting"))
	assert.Equal(t, ":1\r\n", restored.ask("DBSIZE"))
}
