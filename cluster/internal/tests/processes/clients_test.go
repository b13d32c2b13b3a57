//go:build processes && clients

package processes

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// These tests run programs that use real client libraries in a cluster of three processes:
//
//	go test ./cluster/internal/tests/processes -tags processes,clients -run ClusterClients -v
//
// The libraries come from the registries of their languages, and from Debian. .ci/run prints which libraries it skips.
var clientsWanted = flag.String("clients", "", "real clients to run, with commas; all of them by default")

// clusterClient is a client library with a test program. The program writes and reads thousands of keys
// and a value of 10 MB. It counts the keys of all masters, and prints "ready". From then on it writes one key after the
// other while servers stop and die, and finally reads them all.
type clusterClient struct {
	name, source string
	setup        []string // installs the library in a new directory that contains the program
	run          []string // followed by the addresses of all servers
}

// redis-py 4.3.4, which Debian has, is not among them: after a lost connection its cluster client sometimes fails with "cannot
// pickle '_thread.lock' object", whatever the server does.
//
// phpredis 5.3.7 is not among them either. It never again connects to a server that has refused ten connections. When this server
// has returned and leads shards, phpredis ignores MOVED and asks the same wrong server again: until its timeout, or for ever if
// it has none.
var clusterClients = []clusterClient{
	goClient("go-redis", "goredis.go.txt", "github.com/redis/go-redis/v9@v9.23.0"),
	goClient("rueidis", "rueidis.go.txt", "github.com/redis/rueidis@v1.0.79"),
	{"redis-py", "redispy.py", []string{"python3 -m venv venv", "venv/bin/pip install --quiet redis==8.1.0"}, []string{"venv/bin/python", "redispy.py"}},
	{"redis-rb", "redis.rb", nil, []string{"ruby", "redis.rb"}},
}

func goClient(name, source, module string) clusterClient {
	return clusterClient{name, source, []string{"cp " + source + " main.go", "go mod init client", "go get " + module, "go build -o client ."}, []string{"./client"}}
}

func TestClusterClients(t *testing.T) { // cluster:C3
	for _, c := range clusterClients {
		if *clientsWanted == "" || slices.Contains(strings.Split(*clientsWanted, ","), c.name) {
			t.Run(c.name, c.test)
		}
	}
}

func (c *clusterClient) test(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	text, err := os.ReadFile(filepath.Join("testdata/clients", c.source))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, c.source), text, 0o600))
	program := func(words ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOFLAGS=-mod=mod -modcacherw", "GOWORK=off")
		return cmd
	}
	for _, line := range c.setup {
		out, err := program(strings.Fields(line)...).CombinedOutput()
		require.NoError(t, err, "%s:\n%s", line, out)
	}

	s := newServers(t, 3)
	s.settings = []string{"--shutdown-delay", "1s"}
	s.form(3)
	s.deleteFirstKeys()
	p := proctest.Start(t, program(append(slices.Clone(c.run), s.addresses...)...))
	proctest.Await(t, p.Printed("ready\n"))
	s.disturb()
	require.NoError(t, p.Wait(), p.Output())
	assert.Contains(t, p.Output(), "\ndone ")
}

// deleteFirstKeys deletes the keys of awaitWrites, so that the program can count its own.
func (s *servers) deleteFirstKeys() {
	c := newClient(s, 0)
	defer c.close()
	for tag := range tags {
		s.await(func() bool {
			_, out := c.do(tag, "DEL", key(tag, "begin"))
			return out == done
		}, "a key with tag %d cannot be deleted", tag)
	}
}

// disturb restarts all servers, and kills one. After each event the program must continue to write. At the end it
// stops the program.
func (s *servers) disturb() {
	c := newClient(s, 0)
	defer c.close()
	progress := func() {
		before, _ := c.do(0, "GET", key(0, "progress"))
		s.await(func() bool {
			now, out := c.do(0, "GET", key(0, "progress"))
			return out == done && string(now.Text) != string(before.Text)
		}, "the program does not continue")
	}
	for i := range s.procs {
		progress()
		s.end(i, syscall.SIGTERM)
		progress()
		s.start(i)
		s.awaitReady(i)
	}
	pause(100 * time.Millisecond)
	s.kill(1)
	progress()
	s.start(1)
	s.awaitReady(1)
	progress()
	s.await(func() bool {
		_, out := c.do(0, "SET", key(0, "stop"), "1")
		return out == done
	}, "the program cannot be stopped")
}
