//go:build processes

package processes

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// network connects hosts, which are network namespaces. The process of the test has a connection to each of them, so
// clients reach all servers, whatever happens between these.
type network struct {
	t     testing.TB
	hosts int
}

// insideVariable is set in the process that may create namespaces.
const insideVariable = "DUVA_TEST_NETWORK"

// inNetwork runs the test or benchmark again in a process that may create network namespaces, and returns nil. In that
// process it returns the network.
func inNetwork(t testing.TB, hosts int) *network {
	enter := []string{"unshare", "--user", "--map-root-user", "--net", "--mount"}
	if os.Getenv(insideVariable) == "" {
		if out, err := exec.Command(enter[0], append(enter[1:], "ip", "link", "add", "hub", "type", "bridge")...).CombinedOutput(); err != nil {
			proctest.Missing(t, "network namespaces", fmt.Sprintf("%v: %s", err, out))
		}
		args := append(append(enter[1:], os.Args...), "-test.run", "^"+t.Name()+"$")
		cmd := exec.Command(enter[0], args...)
		cmd.Env = append(os.Environ(), insideVariable+"=yes")
		if _, ok := t.(*testing.B); ok { // its results belong in the output, and a log would be cut short
			cmd.Args = append(cmd.Args, "-test.run", "^$", "-test.bench", "^"+t.Name()+"$", "-test.count", "1")
			cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
			require.NoError(t, cmd.Run())
			return nil
		}
		out, err := cmd.CombinedOutput()
		t.Logf("%s", out)
		require.NoError(t, err)
		return nil
	}
	n := &network{t, hosts}
	n.run("mount -t tmpfs none /run")
	n.run("ip link set lo up")
	n.run("ip link add hub type bridge")
	n.run("ip addr add %s/24 dev hub", hubAddress)
	n.run("ip link set hub up")
	for i := range hosts {
		n.run("ip netns add host%d", i)
		n.run("ip link add port%d type veth peer name eth0 address %s netns host%d", i, hardware(i), i)
		n.run("ip link set port%d master hub up", i)
		n.run("ip -n host%d link set lo up", i)
		n.run("ip -n host%d link set eth0 up", i)
		n.run("ip -n host%d addr add %s/24 dev eth0", i, host(i))
	}
	return n
}

// prepare chooses the addresses of a server on each host, but does not start them.
func (n *network) prepare() *servers {
	s := prepare(n.t, n.hosts)
	s.network, s.settings = n, []string{"--http-bind", "0.0.0.0"}
	for i := range n.hosts {
		s.addresses = append(s.addresses, host(i)+":6379")
		s.web = append(s.web, host(i)+":8080")
	}
	return s
}

const (
	hubAddress = "10.0.0.254"        // of the process of the test
	nobody     = "02:00:00:00:00:ff" // a hardware address that no host has
)

func host(i int) string     { return fmt.Sprintf("10.0.0.%d", 1+i) }
func hardware(i int) string { return fmt.Sprintf("02:00:00:00:00:%02x", 1+i) }

// enter returns the beginning of a command line that runs a program on a host.
func (n *network) enter(i int) []string {
	return []string{"ip", "netns", "exec", fmt.Sprintf("host%d", i)}
}

func (n *network) run(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	words := strings.Fields(line)
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	require.NoError(n.t, err, "%s: %s", line, out)
}

// cut decides which packets from one host to another get lost. A lost packet is sent to a hardware address that no host
// has, so its sender notices nothing.
func (n *network) cut(lost func(from, to int) bool) {
	for from := range n.hosts {
		for to := range n.hosts {
			address := hardware(to)
			if lost(from, to) {
				address = nobody
			}
			if from != to {
				n.run("ip -n host%d neigh replace %s lladdr %s dev eth0 nud permanent", from, host(to), address)
			}
		}
	}
}

// hide decides whether the packets between a host and the process of the test get lost, in the way of cut.
func (n *network) hide(i int, lost bool) {
	if !lost {
		n.run("ip neigh del %s dev hub", host(i))
		n.run("ip -n host%d neigh del %s dev eth0", i, hubAddress)
		return
	}
	n.run("ip neigh replace %s lladdr %s dev hub nud permanent", host(i), nobody)
	n.run("ip -n host%d neigh replace %s lladdr %s dev eth0 nud permanent", i, hubAddress, nobody)
}

// breakSomething draws lost connections between the hosts, and returns their description and the repair.
func (n *network) breakSomething(r *rand.Rand) (fault string, repair func()) {
	order := r.Perm(n.hosts)
	place := make([]int, n.hosts) // of each host in the order
	for p, i := range order {
		place[i] = p
	}
	middle := n.hosts / 2
	switch r.IntN(4) {
	case 0:
		fault = fmt.Sprintf("host %d is alone", order[0])
		n.cut(func(from, to int) bool { return place[from] == 0 || place[to] == 0 })
	case 1:
		fault = fmt.Sprintf("hosts %v and %v are separate", order[:middle], order[middle:])
		n.cut(func(from, to int) bool { return place[from] < middle != (place[to] < middle) })
	case 2:
		fault = fmt.Sprintf("packets of hosts %v do not reach hosts %v", order[:middle], order[middle:])
		n.cut(func(from, to int) bool { return place[from] < middle && place[to] >= middle })
	default:
		fault = fmt.Sprintf("only host %d reaches both %v and %v", order[middle], order[:middle], order[middle+1:])
		n.cut(func(from, to int) bool {
			return place[from] < middle && place[to] > middle || place[from] > middle && place[to] < middle
		})
	}
	return fault, func() { n.cut(func(int, int) bool { return false }) }
}

// TestProcessesKeepTheirPromisesInANetwork does the same with five servers on hosts of their own, whose connections fail too.
func TestProcessesKeepTheirPromisesInANetwork(t *testing.T) { // cluster:K2, cluster:K3, cluster:K4
	n := inNetwork(t, 5)
	if n == nil {
		return
	}
	s := n.prepare()
	s.form(n.hosts)
	s.keepPromises(*faulty)
}
