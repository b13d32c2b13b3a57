//go:build processes

package processes

import (
	"flag"
	"math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/replica/replicatest"
)

var (
	seed   = flag.Uint64("processes.seed", 1, "draws the faults")
	faulty = flag.Duration("processes.time", 20*time.Second, "time with faults")
)

// TestProcessesKeepTheirPromises runs three servers as processes, and 8 clients. A drawn schedule kills servers with
// SIGKILL and stops them with SIGSTOP, also all of them at once. Then each acknowledged write must be there, and all
// replies must be linearizable: first with --reads linearizable, then with lease. With --reads local the same clients
// must see old values. Otherwise the test could not find any fault.
func TestProcessesKeepTheirPromises(t *testing.T) { // cluster:K1, cluster:I2, cluster:I10
	startServers(t, 3).keepPromises(*faulty)
}

func (s *servers) keepPromises(faulty time.Duration) {
	s.t.Logf("repeat the schedule of faults with -processes.seed %d", *seed)
	h := &history{calls: map[string][]replicatest.Call{}}
	for i, reads := range []string{"linearizable", "lease"} {
		s.setReads(reads)
		h.run(s, func() { s.breakFor(faulty/2, rand.New(rand.NewPCG(*seed, uint64(i)))) })
	}
	s.setReads("linearizable")
	h.checkWritten(s.t, s)
	bad, unsure := h.judge()
	s.t.Logf("%d acknowledged writes are there; %d calls on %d registers, %d of them with too long a search", len(h.written), h.total(), len(h.calls), unsure)
	require.Empty(s.t, bad, "histories that are not linearizable")
	require.Less(s.t, unsure, len(h.calls)/4, "most searches must end")

	s.setReads("local")
	s.await(func() bool {
		control := &history{calls: map[string][]replicatest.Call{}}
		control.run(s, func() { pause(time.Second) })
		bad, _ := control.judge()
		return len(bad) > 0
	}, "the clients do not notice that --reads local returns old values")
}

// TestProcessesMeet sends CLUSTER MEET to a new server, and then to a member with the address of a new server.
func TestProcessesMeet(t *testing.T) { // cluster:N5
	t.Parallel()
	s := newServers(t, 4)
	for i := range 3 {
		s.start(i)
	}
	s.start(3, "--join", "127.0.0.1:1") // finds no cluster there
	c := newClient(s, 0)
	defer c.close()
	for _, a := range s.addresses[:3] {
		s.await(func() bool {
			v, _, err := c.ask(a, "CLUSTER", "NODES")
			return err == nil && strings.Contains(string(v.Text), "0-16383")
		}, "the server %s must create a cluster", a)
	}
	s.await(func() bool {
		_, out := c.do(0, "SET", "{0}", "1") // so the first server must stay in its cluster
		return out == done
	}, "the first server does not write")
	for _, way := range [][2]int{{1, 0}, {0, 2}, {0, 3}} {
		_, port, _ := net.SplitHostPort(s.addresses[way[1]])
		s.order(s.addresses[way[0]], "CLUSTER", "MEET", "127.0.0.1", port)
	}
	nodes := c.text(s.addresses[2], "CLUSTER", "NODES")
	require.Equal(t, 4, strings.Count(nodes, "\n"), "%v", nodes)
}
