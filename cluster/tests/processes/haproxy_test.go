//go:build processes && clients

package processes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// haproxy is a running HAProxy with the settings of the manual.
type haproxy struct {
	*proctest.Process
	address string
}

// siteSettings matches the addresses, the password and TLS in the settings of the manual.
var siteSettings = regexp.MustCompile(`(?m)^ *(bind|server) .*\n|AUTH \w+\\r\\n| check-ssl| ca-file \S+`)

// startHAProxy starts HAProxy in front of the nodes, and returns once it has reached each of them.
func (r *trio) startHAProxy(t testing.TB) *haproxy {
	program, err := exec.LookPath("haproxy")
	if err != nil {
		program = "/usr/sbin/haproxy"
	}
	dir, address := t.TempDir(), porttest.Address(porttest.Free(t, 1)[0])
	listen := siteSettings.ReplaceAllString(example(t, "cluster.md", "listen duva"), "")
	settings := fmt.Appendf(nil, "global\n  maxconn 400\n%s  bind %s\n", listen, address)
	for i, node := range r.addresses {
		settings = fmt.Appendf(settings, "  server n%d %s\n", i, node)
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "haproxy.cfg"), settings, 0o600))
	cmd := commandIn(t.Context(), dir, []string{program, "-db", "-f", "haproxy.cfg"})
	h := &haproxy{proctest.Start(t, cmd), address}
	h.awaitAll(r)
	return h
}

// awaitAll waits until HAProxy passes connections to each node.
func (h *haproxy) awaitAll(r *trio) {
	reached := map[string]bool{}
	r.await(func() bool {
		id, err := proctest.Ask(h.address, "CLUSTER", "MYID")
		if err == nil {
			reached[string(id.Text)] = true
		}
		return len(reached) == len(r.addresses)
	}, "HAProxy does not reach all nodes")
}

// awaitDown waits until HAProxy has marked a node as down.
func (h *haproxy) awaitDown(r *trio, i int) { r.until(h.Printed(fmt.Sprintf("duva/n%d is DOWN", i))) }

// A long script keeps all nodes busy at once, so a short pause must not count as a failure.
func TestApplicationsBehindHAProxyLoseOnlyTheConnectionsToAFrozenNode(t *testing.T) {
	r := startTrio(t)
	h := r.startHAProxy(t)
	clients := map[string]*proctest.Client{} // by the address of the node
	r.await(func() bool {
		c := proctest.Connect(t, "tcp", h.address)
		port, err := c.Do("CONFIG", "GET", "port")
		require.NoError(t, err)
		clients["127.0.0.1:"+string(port.List[1].Text)] = c
		return len(clients) == len(r.addresses)
	}, "HAProxy does not reach all nodes")

	r.procs[0].Signal(syscall.SIGSTOP)
	pause(4 * time.Second)
	r.procs[0].Signal(syscall.SIGCONT)
	frozen := clients[r.addresses[0]]
	_, err := frozen.Do("PING")
	require.NoError(t, err, "after a pause")

	r.procs[0].Signal(syscall.SIGSTOP)
	_, err = frozen.Do("SET", "a", "1")
	require.Error(t, err)
	require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "HAProxy keeps the connection")
	for _, address := range r.addresses[1:] {
		_, err := clients[address].Do("SET", "a", "1")
		assert.NoError(t, err)
	}
}
