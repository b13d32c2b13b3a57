//go:build processes && clients

package processes

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// These tests run programs that use real client libraries in a cluster of three processes:
//
//	go test ./cluster/tests/processes -tags processes,clients -run ClusterClients -v
//
// The libraries come from the registries of their languages, and from Debian. .ci/run prints which libraries it skips.
var clientsWanted = flag.String("clients", "", "real clients to run, with commas; all of them by default")

// clusterClient is a client library with a test program, which prints "done" if all has worked.
type clusterClient struct {
	name, source string
	setup        []string // installs the library in a new directory that contains the program
	run          []string // followed by the addresses of all servers
}

// clusterClients write and read thousands of keys and a value of 10 MB, and count the keys of all masters. The drill in
// clientdrill_test.go runs the same libraries while servers stop and die.
//
// redis-py 4.3.4, which Debian has, is not among them: after a lost connection its cluster client sometimes fails with "cannot
// pickle '_thread.lock' object", whatever the server does.
//
// phpredis 5.3.7 is not among them either. It never again connects to a server that has refused ten connections. When this server
// has returned and leads shards, phpredis ignores MOVED and asks the same wrong server again: until its timeout, or for ever if
// it has none.
var clusterClients = []clusterClient{
	goClient("go-redis", "goredis.go.txt", "github.com/redis/go-redis/v9@v9.24.1"),
	goClient("rueidis", "rueidis.go.txt", "github.com/redis/rueidis@v1.0.80"),
	{"redis-py", "redispy.py", []string{"python3 -m venv venv", "venv/bin/pip install --quiet redis==8.2.1"}, []string{"venv/bin/python", "redispy.py"}},
	{"redis-rb", "redis.rb", nil, []string{"ruby", "redis.rb"}},
}

func goClient(name, source, module string) clusterClient {
	return clusterClient{name, source, []string{"cp " + source + " main.go", "go mod init client", "go get " + module, "go build -o client ."}, []string{"./client"}}
}

func TestClusterClients(t *testing.T) { // cluster:C3
	s := startServers(t, 3)
	for _, c := range clusterClients {
		if !(&toolkit{client: c.name}).wanted() {
			continue
		}
		for _, address := range s.addresses {
			s.order(address, "FLUSHALL") // the program counts its keys
		}
		t.Run(c.name, func(t *testing.T) { c.test(t, s.addresses) })
	}
}

func (c clusterClient) test(t *testing.T, addresses []string) {
	dir := t.TempDir()
	text, err := os.ReadFile(filepath.Join("testdata/clients", c.source))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, c.source), text, 0o600))
	for _, line := range c.setup {
		out, err := commandIn(t.Context(), dir, strings.Fields(line)).CombinedOutput()
		require.NoError(t, err, "%s:\n%s", line, out)
	}
	application{command: strings.Join(c.run, " ")}.complete(t, dir, addresses...)
}
