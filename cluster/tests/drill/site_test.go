//go:build processes

package drill

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/config"
	"duva/resp/proctest"
)

// site is the servers of one subject in one mode.
type site struct {
	t         *testing.T
	mode      mode
	subject   subject
	tally     *tally
	nodes     []*node
	balancer  *porttest.Proxy // leads new connections to a healthy node
	peakBytes int             // of any process that has been measured
}

// node is one server.
type node struct {
	dir       string
	port, web int
	machine   proctest.Machine
	process   *proctest.Process
	earlier   bool             // it runs the program from before the upgrade
	healthy   bool             // it is ready, and the drill does not disturb it
	accidents int              // a connection may end if this has changed since it was opened
	client    *proctest.Client // of the application; nil: not connected
}

func (n *node) address() string { return porttest.Address(n.port) }

// info returns a field of INFO, or "" if the server does not answer.
func (n *node) info(section, field string) string {
	v, _ := proctest.Ask(n.address(), "INFO", section)
	_, rest, _ := strings.Cut(string(v.Text), "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

func (n *node) leads() bool { return n.info("replication", "replicated_role") == "leader" }

// newSite starts the servers.
func newSite(t *testing.T, m mode, of subject, result *tally) *site {
	s := &site{t: t, mode: m, subject: of, tally: result}
	if of.redis {
		m.nodes = 1
	}
	s.addNodes(m.nodes)
	s.balancer = porttest.NewProxy(t, s.nodes[0].address())
	t.Cleanup(func() {
		for _, n := range s.nodes {
			n.disconnect()
		}
	})
	s.start(proctest.AwaitSetUp, s.nodes...)
	return s
}

// addNodes adds nodes that do not run yet, and returns them.
func (s *site) addNodes(count int) []*node {
	for ports := range slices.Chunk(porttest.Free(s.t, 2*count), 2) {
		s.nodes = append(s.nodes, &node{dir: s.t.TempDir(), port: ports[0], web: ports[1],
			machine: proctest.Boot(s.t, s.memoryBytes()), earlier: s.subject.earlier != "" && !s.mode.onlyQueues})
	}
	return s.nodes[len(s.nodes)-count:]
}

func (s *site) replicated() bool { return len(s.nodes) > 1 }

// memoryBytes returns the size of a machine. With maxmemory, it follows "Capacity planning" in .docs/deploy.md.
func (s *site) memoryBytes() int {
	if s.mode.onlyQueues {
		return 8 * maxMemory()
	}
	cfg := config.Config{MaxMemory: int64(maxMemory()), AppendOnly: s.mode.logged,
		Compression: strings.Contains(*settingsFlag, "compression yes")}
	return int(cfg.NeededRAM(runtime.GOMAXPROCS(0)))
}

func (s *site) flags(n *node) (args []string) {
	set := func(name, value string) { args = append(args, "--"+name, value) }
	set("bind", "127.0.0.1")
	set("port", strconv.Itoa(n.port))
	set("dir", n.dir)
	dataBytes := s.memoryBytes()
	if !s.mode.onlyQueues {
		dataBytes = maxMemory()
		set("maxmemory", strconv.Itoa(dataBytes))
		set("maxmemory-policy", s.subject.policy)
	}
	if s.mode.logged && !s.subject.redis {
		set("maxdisk", strconv.Itoa(3*dataBytes+128<<20))
	}
	switch {
	case s.replicated():
		set("replicated", "yes")
		set("join", s.nodes[0].address()+","+s.nodes[1].address()+","+s.nodes[2].address())
		set("http-port", strconv.Itoa(n.web))
		set("fsync", "everysec")
		set("shutdown-delay", "100ms")
	case s.mode.logged:
		set("appendonly", "yes")
		set("appendfsync", "always") // otherwise a kill may lose writes by rights
		set("save", "")
	default:
		set("save", "3600 1")
	}
	if !n.earlier {
		for _, further := range s.subject.settings {
			set(further.name, further.value)
		}
	}
	return args
}

// launch starts the processes of nodes.
func (s *site) launch(nodes ...*node) {
	for _, n := range nodes {
		program := s.subject.program
		if n.earlier {
			program = s.subject.earlier
		}
		n.process = proctest.Start(s.t, n.machine.Command(program, s.flags(n)...))
	}
}

// start starts nodes, and waits until they are ready.
func (s *site) start(await func(testing.TB, func() error), nodes ...*node) {
	s.launch(nodes...)
	for _, n := range nodes {
		await(s.t, func() error { return s.ready(n) })
		s.setHealthy(n, true)
	}
}

func (s *site) ready(n *node) error {
	require.False(s.t, n.process.Ended(), "the server at %s has ended", n.address())
	if _, err := proctest.Ask(n.address(), "GET", "ready"); err != nil || !s.replicated() {
		return err
	}
	reply, err := http.Get("http://" + porttest.Address(n.web) + "/readyz")
	if err != nil {
		return err
	}
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		return fmt.Errorf("/readyz of %s: %s", n.address(), reply.Status)
	}
	knowsAll := n.info("cluster", "cluster_known_nodes") == strconv.Itoa(len(s.nodes))
	if !knowsAll || n.info("cluster", "cluster_moves") != "0" {
		return errors.New("the cluster lacks a replica")
	}
	return nil
}

func (s *site) healthy() []*node {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *node) bool { return !n.healthy })
}

func (s *site) setHealthy(n *node, healthy bool) {
	n.healthy = healthy
	if all := s.healthy(); len(all) > 0 {
		s.balancer.Switch(all[0].address())
	}
}

// disturb sends a signal to nodes, and leads the clients to the others.
func (s *site) disturb(signal syscall.Signal, nodes ...*node) {
	for _, n := range nodes {
		s.measure(n)
		s.checkSafeguards(n)
		s.setHealthy(n, false)
		n.accidents++
		n.disconnect()
	}
	for _, n := range nodes {
		n.process.Signal(signal)
	}
}

// stop ends nodes at the same time. After SIGTERM they must end without an error.
func (s *site) stop(signal syscall.Signal, nodes ...*node) {
	s.disturb(signal, nodes...)
	for _, n := range nodes {
		if err := n.process.Wait(); signal == syscall.SIGTERM {
			require.NoError(s.t, err, n.process.Output())
		}
	}
}

// measure updates peakBytes. It leaves out mapped files, whose pages the kernel can drop.
func (s *site) measure(n *node) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.process.Pid()))
	bytes := func(field string) int {
		_, rest, _ := strings.Cut(string(status), field+":")
		var kibibytes int
		_, err := fmt.Sscan(rest, &kibibytes)
		require.NoError(s.t, err, "the server at %s has ended", n.address())
		return kibibytes << 10
	}
	if peak := bytes("VmHWM") - bytes("RssFile"); !n.earlier {
		s.peakBytes = max(s.peakBytes, peak)
	}
}

// checkSafeguards fails the test if the node has delayed a request or evicted a subscriber since its start. Redis and
// earlier releases lack these counters.
func (s *site) checkSafeguards(n *node) {
	for _, counter := range []string{"backpressure_delayed_requests", "evicted_subscribers"} {
		assert.Contains(s.t, []string{"0", ""}, n.info("stats", counter), "%s at %s", counter, n.address())
	}
}

// roles returns the leader and a healthy follower. A single server is both.
func (s *site) roles() (leader, follower *node) {
	all, at := s.healthy(), 0
	if s.replicated() {
		proctest.Await(s.t, func() error {
			if at = slices.IndexFunc(all, (*node).leads); at < 0 {
				return errors.New("no node leads")
			}
			return nil
		})
	}
	return all[at], all[(at+1)%len(all)]
}

// inspect counts the critical findings that do not end by themselves, and judges the peak memory.
func (s *site) inspect() {
	s.tally.enter("afterwards")
	for _, n := range s.nodes {
		s.measure(n)
		s.checkSafeguards(n)
		var critical []string
		eventually(func() bool {
			critical = s.criticalFindings(n)
			return len(critical) == 0
		})
		for _, finding := range critical {
			s.tally.harm(criticalFindings, finding)
		}
	}
	s.tally.add(peakMemory, 100*s.peakBytes/s.memoryBytes())
	if !s.mode.onlyQueues && s.peakBytes > s.memoryBytes() {
		s.tally.harm(exceededRAM, fmt.Sprintf("%d of %d MiB", s.peakBytes>>20, s.memoryBytes()>>20))
	}
}

func (s *site) criticalFindings(n *node) (critical []string) {
	if s.subject.redis {
		return nil
	}
	for _, finding := range s.do(n, "HEALTH", "FINDINGS").List {
		if text := finding.String(); strings.Contains(text, `"critical"`) {
			critical = append(critical, text)
		}
	}
	return critical
}
