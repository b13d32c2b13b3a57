//go:build interop

package interop

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

func TestMain(m *testing.M) { porttest.Main(m) }

// process is the program in its own process.
type process struct {
	*testNode // only for methods that need no more than a connection
	*proctest.Process
	host string
	port string
}

// startProcess starts the program.
func startProcess(t testing.TB, settings ...string) *process {
	port := 0
	if slices.Contains(settings, "--replicated") { // its cluster port must be free, too
		port = porttest.Free(t, 1)[0]
	}
	cmd := exec.Command(porttest.Program(t),
		append([]string{"--port", strconv.Itoa(port), "--dir", t.TempDir()}, settings...)...)
	cmd.Env = recommended.Environment(t)
	p, await := proctest.Start(t, cmd), proctest.AwaitSetUp
	if slices.Contains(settings, "--dir") { // it may have data, and a server that does not load it breaks a promise
		await = proctest.Await
	}
	await(t, p.Printed(proctest.Ready))
	said := p.Output()
	_, address, _ := strings.Cut(said, "msg=listening address=")
	address, _, _ = strings.Cut(address, "\n")
	addr, err := net.ResolveTCPAddr("tcp", strings.TrimSpace(address))
	require.NoError(t, err, said)
	return &process{&testNode{t: t, network: "tcp", addr: addr}, p, addr.IP.String(), strconv.Itoa(addr.Port)}
}

// resident returns the resident memory of the process in bytes.
func (p *process) resident() int64 {
	var total, pages int64
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", p.Pid()))
	require.NoError(p.t, err)
	_, err = fmt.Sscan(string(text), &total, &pages)
	require.NoError(p.t, err)
	return pages * int64(os.Getpagesize())
}

// settled returns the resident memory in bytes after garbage collection, when free memory was returned to
// the system. It takes three collections: the first shrinks stacks, the second empties pools, and the third
// frees the memory of both.
func (p *process) settled() int64 {
	for range 3 {
		p.ask("MEMORY", "PURGE")
	}
	return p.resident()
}

// run runs one of Redis's tools against the process and returns its output.
func (p *process) run(tool string, args ...string) string {
	cmd := exec.Command(tool, append([]string{"-h", p.host, "-p", p.port}, args...)...)
	out, err := cmd.CombinedOutput()
	require.NoError(p.t, err, "%s %v: %s", tool, args, out)
	return string(out)
}

func TestRedisToolsRunWithoutWarnings(t *testing.T) {
	p := startProcess(t)
	for _, tt := range [][2]string{
		{"SET k v", "OK"}, {"GET k", "v"}, {"EXPIRE k 100000", "1"}, {"PERSIST k", "1"}, {"TTL k", "-1"}, {"KEYS *", "k"}, {"CONFIG GET dir", "dir\n" + realPath(t, p)},
		{"DBSIZE", "1"}, {"-3 HELLO", "server redis"}, {"PING", "PONG"}, {"--scan", "k"}, {"--bigkeys", "Biggest string found"},
		{"INFO server", "redis_version:8."}, {"CLIENT LIST", "cmd=client|list"}, {"COMMAND DOCS get", "summary"}, {"-n 1 DBSIZE", "0"},
	} {
		out := p.run(redistest.Tool(t, "redis-cli"), strings.Fields(tt[0])...)
		assert.Contains(t, strings.TrimSpace(out), tt[1], "redis-cli %s", tt[0])
		assert.NotContains(t, strings.ToLower(out), "error", "redis-cli %s", tt[0])
	}
	// In interactive mode redis-cli first asks for COMMAND DOCS.
	cmd := exec.Command(redistest.Tool(t, "redis-cli"), "-h", p.host, "-p", p.port)
	cmd.Stdin = strings.NewReader("SET \"a b\" 1\nINCR \"a b\"\nHELP GET\nHELLO 3\nGET none\n")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Contains(t, string(out), "OK\n2\n")

	for _, args := range []string{"-t set,get,incr,mset -P 16 -q", "-t set,get -c 1", "-t ping,mset,get -c 200 -d 1000 --csv", "-t set -r 1000 --threads 2", "-3 -t get,set -P 100 -q"} {
		out := p.run(redistest.Tool(t, "redis-benchmark"), append([]string{"-n", "20000"}, strings.Fields(args)...)...)
		for _, bad := range []string{"warn", "error", "could not", "fail"} {
			assert.NotContains(t, strings.ToLower(out), bad, "redis-benchmark %s", args)
		}
	}
}

func realPath(t *testing.T, p *process) string {
	dir, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", p.Pid()))
	require.NoError(t, err)
	return dir
}

func TestIdleConnectionsAreCheap(t *testing.T) { // seed:A5
	const connections, most = 9_900, 10 << 10
	p := startProcess(t)
	before := p.settled()
	peers := make([]*testClient, connections)
	for i := range peers {
		peers[i] = p.dial()
	}
	p.until("accept all", func() bool {
		return strings.Contains(p.ask("INFO", "clients"), fmt.Sprintf("connected_clients:%d\r\n", connections+1))
	})
	silent := (p.settled() - before) / connections
	for _, c := range peers {
		c.send(request("SET", "k", "v"))
	}
	for _, c := range peers {
		assert.Equal(t, "+OK\r\n", c.read())
	}
	used := (p.settled() - before) / connections
	t.Logf("%d bytes for each connection that never spoke, %d for one that did", silent, used)
	assert.LessOrEqual(t, silent, int64(most))
	assert.LessOrEqual(t, used, int64(most))
}
