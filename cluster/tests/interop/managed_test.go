//go:build interop

package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/duvatest"
	"duva/cluster/tests/certtest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// managedRedis is a Redis as a provider runs it: with TLS and a password, and without PSYNC and CONFIG.
type managedRedis struct {
	dir      string // has ca.pem, password.txt and the snapshot
	address  string
	provider *proctest.Client
}

func startManagedRedis(t *testing.T) managedRedis {
	dir, port, signer := t.TempDir(), porttest.Free(t, 1)[0], certtest.NewSigner("provider")
	file := func(name string, content []byte) string {
		name = filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(name, content, 0o600))
		return name
	}
	cert, key := signer.Issue("localhost")
	file("ca.pem", signer.PEM())
	file("password.txt", []byte("s3cret\n"))
	socket := redistest.Listen(t, redistest.Redis(t), "--bind", "127.0.0.1", "--tls-port", strconv.Itoa(port),
		"--tls-cert-file", file("cert", cert), "--tls-key-file", file("key", key), "--tls-auth-clients", "no",
		"--rename-command", "PSYNC", "", "--rename-command", "SYNC", "", "--rename-command", "CONFIG", "",
		"--requirepass", "s3cret", "--maxmemory", "200mb", "--maxmemory-policy", "volatile-lru", "--appendonly", "yes",
		"--databases", "32", "--dir", dir, "--dbfilename", "snapshot.rdb")
	m := managedRedis{dir, porttest.Address(port), proctest.Connect(t, "unix", socket)}
	repliesTo(t, m.provider, "AUTH s3cret")
	return m
}

// repliesTo runs commands that have to succeed, and returns their replies in a form that can be compared.
func repliesTo(t *testing.T, c *proctest.Client, commands ...string) (replies []string) {
	for _, command := range commands {
		v, err := c.Do(strings.Fields(command)...)
		require.NoError(t, err, command)
		replies = append(replies, fmt.Sprint(command, v))
	}
	return replies
}

// fill writes keys of each type into three databases. It returns the commands that read them and their TTLs.
func (m managedRedis) fill(t *testing.T) (reads []string) {
	for _, db := range []string{"0", "1", "20"} {
		repliesTo(t, m.provider, "SELECT "+db)
		reads = append(reads, "SELECT "+db, "DBSIZE")
		kinds := [][2]string{
			{"SET $k $v", "GET $k"}, {"RPUSH $k a $v", "LRANGE $k 0 -1"}, {"HSET $k f $v", "HGETALL $k"},
			{"SADD $k $v", "SMEMBERS $k"}, {"ZADD $k 7 $v", "ZRANGE $k 0 -1 WITHSCORES"},
			{"XADD $k * f $v", "XRANGE $k - +"},
		}
		for i := range 120 {
			key, kind := fmt.Sprint("key:", i), kinds[i%len(kinds)]
			expand := strings.NewReplacer("$k", key, "$v", strings.Repeat(db+key, 200)).Replace
			repliesTo(t, m.provider, expand(kind[0]))
			if i%5 > 0 {
				repliesTo(t, m.provider, fmt.Sprint("EXPIRE ", key, " ", 9000+i))
			}
			reads = append(reads, expand(kind[1]), "PEXPIRETIME "+key)
		}
	}
	return reads
}

func TestAManagedRedisMovesHereAsTheManualSays(t *testing.T) {
	page, err := os.ReadFile("../../../.docs/migrate.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "\n## From a managed Redis\n")
	section, _, _ = strings.Cut(section, "\n#")
	command := regexp.MustCompile(`(?m)^ +duva (.*)`)
	steps := command.FindAllStringSubmatch(section, -1)
	require.Len(t, steps, 3, "want the commands that assess, start and count")

	m, port, dir := startManagedRedis(t), porttest.Free(t, 1)[0], t.TempDir()
	reads := m.fill(t)
	duva := func(arguments string) *exec.Cmd {
		cmd := exec.Command("sh", "-c", `exec "$0" `+arguments, porttest.Program(t))
		cmd.Dir = m.dir
		cmd.Env = append(os.Environ(), "DUVA_PORT="+strconv.Itoa(port), "DUVA_DIR="+dir)
		return cmd
	}
	report, err := duva(strings.Replace(steps[0][1], "host:6379", m.address, 1)).CombinedOutput()
	require.NoError(t, err, "%s", report)
	printed := command.FindStringSubmatch(string(report))
	require.NotNil(t, printed, "%s", report)
	assert.Regexp(t, "^--maxmemory 200mb --maxmemory-policy volatile-lru .*--appendonly yes", printed[1])

	repliesTo(t, m.provider, "SAVE")
	for range 2 { // the second start has the keys from its own files
		server := proctest.StartServer(t, duva(strings.Replace(steps[1][1], "FLAGS", printed[1], 1)))
		c := proctest.Connect(t, "tcp", porttest.Address(port))
		_, err = c.Do("DBSIZE")
		require.ErrorContains(t, err, "NOAUTH")
		repliesTo(t, c, "AUTH s3cret")
		proctest.Await(t, func() error {
			_, err := c.Do("DBSIZE")
			return err
		})
		counts, err := duva(strings.Replace(steps[2][1], "FLAGS", printed[1], 1)).CombinedOutput()
		require.NoError(t, err, "%s", counts)
		assert.Equal(t, 3, strings.Count(string(counts), ":keys=120,expires=96,"), "%s", counts)
		assert.Equal(t, repliesTo(t, m.provider, reads...), repliesTo(t, c, reads...))
		server.Kill()
		require.NoError(t, os.RemoveAll(filepath.Join(m.dir, "snapshot.rdb")))
	}
}

func TestAnOriginStaysWhileOtherDatabasesHaveMissingKeys(t *testing.T) {
	m := startManagedRedis(t)
	repliesTo(t, m.provider, "MSET a:1 zero b:1 zero", "SELECT 1", "SET a:1 one", "SELECT 5", "SET a:5 five")
	copies := []string{"SELECT 1", "SET a:1 one", "SELECT 5", "SET a:5 five", "SELECT 0"}
	for _, tt := range []struct {
		name, rights, pattern, path string
		before                      []string
		refusal                     string
	}{
		{name: "all keys", pattern: "*", refusal: "db1, db5"},
		{name: "no INFO", pattern: "*", rights: "-info", refusal: "db1, db5"},
		{name: "no SELECT", pattern: "*", rights: "-select", refusal: "database 1: .*NOPERM"},
		{name: "neither", pattern: "*", rights: "-info -select"},
		{name: "another database in the URL", pattern: "a:*", path: "/1", refusal: "db0, db5"},
		{name: "a pattern of one database", pattern: "b:*"},
		{name: "copied in another way", pattern: "*", before: copies},
	} {
		t.Run(tt.name, func(t *testing.T) {
			repliesTo(t, m.provider, "ACL SETUSER app reset on >p ~* +@all "+tt.rights)
			url := "rediss://app:p@" + m.address + tt.path + "?cacert=" + filepath.Join(m.dir, "ca.pem")
			server := duvatest.Run(t, "--origin", tt.pattern, url, "write", "through", "timeout", "30s")
			c := proctest.Connect(t, "tcp", server.Addr())
			repliesTo(t, c, tt.before...)
			_, err := c.Do("ORIGIN", "REMOVE", tt.pattern)
			if tt.refusal == "" {
				require.NoError(t, err)
				return
			}
			require.Error(t, err)
			assert.Regexp(t, tt.refusal+".*FORCE", err.Error())
			v, err := c.Do("GET", "a:5")
			require.NoError(t, err)
			assert.True(t, v.Null, "the connection must be back in its own database")
			repliesTo(t, c, "ORIGIN REMOVE "+tt.pattern+" FORCE")
		})
	}
}
