//go:build interop

package interop

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// runLines runs commands that are separated by semicolons on one connection, and returns the last reply.
func (n *testNode) runLines(lines string) (reply string) {
	c := n.dial()
	for line := range strings.SplitSeq(lines, ";") {
		reply = c.do(strings.Fields(line)...)
		require.NotEqual(n.t, byte('-'), reply[0], "%s: %s", line, reply)
	}
	return reply
}

// addManyVectors creates the smallest vector set whose graph takes too long for a shard to compute.
func (n *testNode) addManyVectors(key string) {
	add := "for i = 1, 20001 do redis.call('VADD', KEYS[1], 'VALUES', 3, i % 97, i % 89, i % 83 - 40, i) end return 1"
	require.Equal(n.t, ":1\r\n", n.ask("EVAL", add, "1", key))
}

func TestImportGetsTheVectorUpdatesThatRedisDoesNotReplicate(t *testing.T) {
	const update = "VADD v VALUES 2 0 1 e NOQUANT SETATTR new"
	for name, tt := range map[string]struct{ before, after string }{
		"in the dump":   {"", ""},
		"renamed":       {"RENAME v w; MOVE w 1; SWAPDB 1 2; SELECT 2; MOVE w 0; SELECT 0; RENAME w v", ""},
		"in the stream": {"FLUSHALL; VADD v VALUES 2 1 0 e NOQUANT", ""},
		"after a reset": {"", "CONFIG RESETSTAT"},
	} {
		t.Run(name, func(t *testing.T) {
			redis, n := startReplica(t, redistest.Redis(t)), startNode(t, "tcp")
			redis.runLines("VADD v VALUES 2 1 0 e NOQUANT SETATTR old; EXPIRE v 9999; CONFIG RESETSTAT")
			redis.runLines("ACL SETUSER importer on >s ~* +psync +replconf +info +client +config +select +dump +pttl")
			require.Equal(t, "+OK\r\n", n.importFrom(redis.addr.String(), "AUTH", "importer", "s"))
			n.importing("state:following")
			redis.runLines(strings.Trim(tt.before+";"+update+";"+tt.after, ";"))
			assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end\r\n:1\r\n")
			for _, read := range []string{"VEMB v e", "VGETATTR v e", "DBSIZE"} {
				assert.Equal(t, redis.runLines(read), n.runLines(read), read)
			}
			assert.InDelta(t, decoded(redis.ask("TTL", "v")).Int, decoded(n.ask("TTL", "v")).Int, 60)
		})
	}
}

func TestImportGetsTheLastUpdateBeforeRedisRefusesWrites(t *testing.T) {
	redis, n := startReplica(t, redistest.Redis(t)), startNode(t, "tcp")
	redis.runLines("VADD v VALUES 2 1 0 e")
	require.Equal(t, "+OK\r\n", n.importFrom(redis.addr.String()))
	n.importing("state:following")
	c, finished := redis.dial(), make(chan string, 1)
	go func() { finished <- n.ask("IMPORT", "FINISH", "60000") }()
	for attributes := "x"; c.do("VADD", "v", "VALUES", "2", "0", "1", "e", "SETATTR", attributes) == ":0\r\n"; {
		attributes += "x"
	}
	require.Contains(t, <-finished, "copied_at_the_end")
	assert.True(t, redis.ask("VGETATTR", "v", "e") == n.ask("VGETATTR", "v", "e"))
}

func TestFinishSaysWhatIsLostWithoutTheSource(t *testing.T) {
	redis, n := startReplica(t, redistest.Redis(t)), startNode(t, "tcp")
	redis.runLines("VADD v VALUES 2 1 0 e; ACL SETUSER default -dump")
	require.Equal(t, "+OK\r\n", n.importFrom(redis.addr.String()))
	n.importing("state:following")
	redis.runLines("VADD v VALUES 2 0 1 e")
	assert.Regexp(t, `^-IMPORT key "v": .*NOPERM.*dump`, n.ask("IMPORT", "FINISH", "60000"))
	redis.runLines("CONFIG SET port 0")
	assert.Regexp(t, "^-IMPORT .*IMPORT STOP.*VADD", n.ask("IMPORT", "FINISH", "60000"))
}

func TestALargeCopyResyncsARedisReplicaButNotAnImport(t *testing.T) {
	source, n, redis := startNode(t, "tcp"), startNode(t, "tcp"), startReplica(t, redistest.Redis(t))
	require.Equal(t, "+OK\r\n", n.importFrom(source.addr.String()))
	n.importing("state:following")
	redis.replicaOf(source)
	redis.catchUp()
	source.addManyVectors("v")
	source.runLines("COPY v copy; DEL v; RENAME copy w; MOVE w 1; SELECT 1; MOVE w 0")
	source.ask("EVAL", "redis.call('RESTORE', 'x', 0, redis.call('DUMP', 'w')) redis.call('DEL', 'w')", "0")
	require.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "copied_at_the_end\r\n:0\r\n")
	redis.await("the set", func() bool { return redis.ask("VCARD", "x") == ":20001\r\n" })
	assert.Equal(t, source.ask("VEMB", "x", "77"), n.ask("VEMB", "x", "77"))
}

func TestARedisOriginGetsVectorSetsWithTheirGraph(t *testing.T) {
	for mode, timeout := range map[string]string{"through": "1m", "behind": "1s"} { // the latter starts after its timeout
		redis, address := oldRedis(t)
		p := startProcess(t, "--origin", "*", "redis://"+address, "write", mode, "timeout", timeout,
			"--appendonly", "yes")
		p.runLines("VADD v VALUES 2 1 0 a; VADD v VALUES 2 0 1 b; VADD v VALUES 2 1 1 c; ORIGIN WAIT 60000")
		assert.Equal(t, "*3\r\n"+bulk("b")+bulk("c")+bulk("a"), redis.do("VSIM", "v", "ELE", "b"), mode)
	}
}

func TestRedisLogsWhyItRefusesASetWithoutAGraph(t *testing.T) {
	for _, logged := range []string{"no", "yes"} {
		dir, converted := t.TempDir(), t.TempDir()
		p := startProcess(t, "--dir", dir, "--save", "3600 1", "--appendonly", logged)
		p.addManyVectors("v")
		require.NoError(t, p.Stop(syscall.SIGTERM))
		refusing := proctest.Start(t, exec.Command(redistest.Redis(t), "--port", "0", "--unixsocket", "s", "--dir", dir))
		require.Error(t, refusing.Wait())
		assert.Regexp(t, "vector set.*duva --recover", refusing.Output())

		recovery := exec.Command(porttest.Program(t), "--recover", filepath.Join(converted, "dump.rdb"), "--from", dir)
		report, err := recovery.CombinedOutput()
		require.NoError(t, err, "%s", report)
		redis := startReplica(t, redistest.Redis(t), "--dir", converted)
		assert.Equal(t, ":20001\r\n", redis.ask("VCARD", "v"))
		assert.False(t, bytes.Contains(must(os.ReadFile(filepath.Join(converted, "dump.rdb"))), []byte(node.AuxNoGraph)))
	}
}
