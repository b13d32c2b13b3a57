//go:build processes && clients

package processes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/netio/porttest"
	"duva/resp/proctest"
)

// haproxySettings have the usual health check for a Redis master.
const haproxySettings = `global
	maxconn 400
listen duva
	bind %s
	mode tcp
	balance roundrobin
	timeout connect 1s
	timeout check 10s
	timeout client 1h
	timeout server 1h
	option redispatch 1
	option tcp-check
	tcp-check send "INFO replication\r\n"
	tcp-check expect string role:master
	default-server check inter 500ms
`

// startHAProxy starts HAProxy in front of the nodes, and returns its address once it has reached each of them.
func (r *trio) startHAProxy(t testing.TB) (address string) {
	program, err := exec.LookPath("haproxy")
	if err != nil {
		program = "/usr/sbin/haproxy"
	}
	address = porttest.Address(porttest.Free(t, 1)[0])
	dir, settings := t.TempDir(), fmt.Appendf(nil, haproxySettings, address)
	for i, node := range r.addresses {
		settings = fmt.Appendf(settings, "\tserver n%d %s\n", i, node)
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "haproxy.cfg"), settings, 0o600))
	proctest.Start(t, commandIn(t.Context(), dir, []string{program, "-db", "-f", "haproxy.cfg"}))
	reached := map[string]bool{}
	r.await(func() bool {
		id, err := proctest.Ask(address, "CLUSTER", "MYID")
		if err == nil {
			reached[string(id.Text)] = true
		}
		return len(reached) == len(r.addresses)
	}, "HAProxy does not reach all nodes")
	return address
}
