//go:build processes && linux

package workloadtest

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"duva/actor/sim/simtest"
	"duva/cluster/clustertest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

var programFlag = flag.String("days.program", "", "the path of another server for real days")

var realScale = scale{
	maxMemories: []int{8 << 20, 16 << 20, 32 << 20}, traffic: 6 << 20, batches: 40, pressedOneIn: 6,
	longRound: 2 * shortRound, runsReleases: true,
}

func TestMain(m *testing.M) { porttest.Main(m) }

func TestRealDays(t *testing.T) {
	first, days := *simtest.FirstSeed, uint64(simtest.Seeds(200))
	if *simtest.OneSeed != 0 {
		first, days = *simtest.OneSeed, 1
	}
	var skipped atomic.Uint64
	t.Cleanup(func() { judgeSkips(t, skipped.Load(), days) })
	for seed := first; seed < first+days; seed++ {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			t.Parallel()
			defer func() {
				if t.Skipped() {
					skipped.Add(1)
				}
			}()
			p := drawPlan(seed, realScale)
			result := live(p, startProcesses(t, p), t.Logf)
			for _, harm := range result.harms {
				t.Error("harm:", harm)
			}
			if t.Failed() {
				t.Logf("replay: go test -tags processes ./cache/tests/workloadtest -run RealDays -sim.seed=%d -count 5", seed)
			} else if len(result.outages) > 0 {
				t.Skipf("an election has interrupted clients: %q", result.outages)
			}
		})
	}
}

// judgeSkips names the skipped days in the last line of CI, and fails if they exceed a tenth.
func judgeSkips(t *testing.T, skipped, days uint64) {
	if skipped > 0 {
		proctest.LeaveOut(t, fmt.Sprintf("%d of %d real days", skipped, days))
	}
	if 10*skipped > days {
		t.Errorf("%d of %d days were skipped, which is more than a tenth: use a machine with less load", skipped, days)
	}
}

// processes is a site with real servers.
type processes struct {
	t         *testing.T
	plan      plan
	machine   proctest.Machine
	program   string // of the present release
	ports     []int  // of each node for clients, and then of each for HTTP
	addresses []string
	dirs      []string
	servers   []*proctest.Process
	clients   sync.WaitGroup
}

func startProcesses(t *testing.T, p plan) *processes {
	nodes := p.mode.nodes()
	s := &processes{t: t, plan: p, machine: proctest.Boot(t, p.ram()), program: *programFlag}
	if s.program == "" {
		s.program = porttest.Program(t)
	}
	first := s.program
	if p.event.has(upgrades) {
		first = clustertest.LastRelease(t)
	}
	s.ports = porttest.Free(t, 2*nodes)
	for _, port := range s.ports[:nodes] {
		s.addresses, s.dirs = append(s.addresses, porttest.Address(port)), append(s.dirs, t.TempDir())
	}
	for node := range nodes {
		s.servers = append(s.servers, s.launch(first, node))
	}
	for _, address := range s.addresses {
		proctest.AwaitSetUp(t, func() error { return s.ready(address) })
	}
	if p.mode == sharded {
		proctest.AwaitSetUp(t, func() error { return s.balanced(min(p.shards, nodes)) })
	}
	return s
}

func (s *processes) launch(program string, node int) *proctest.Process {
	p := &s.plan
	flags := append(p.flags(), "--bind", "127.0.0.1", "--port", strconv.Itoa(s.ports[node]), "--dir", s.dirs[node],
		"--http-port", strconv.Itoa(s.httpPort(node)))
	if p.mode.nodes() > 1 {
		flags = append(flags, "--join", strings.Join(s.addresses, ","))
	}
	if p.mode == inMemory { // on a busy machine, most nodes might seem dead, and the keys would be lost by rights
		flags = append(flags, "--ttl", "10s")
	}
	cmd := s.machine.Command(program, flags...)
	cmd.Env = append(cmd.Environ(), "GOMAXPROCS="+strconv.Itoa(p.cores))
	return proctest.Start(s.t, cmd)
}

func (s *processes) httpPort(node int) int { return s.ports[len(s.addresses)+node] }

func (s *processes) restart(nodes ...int) {
	for _, node := range nodes {
		s.servers[node].Signal(syscall.SIGTERM)
	}
	for _, node := range nodes {
		if err := s.servers[node].Wait(); err != nil {
			failf("the stop of node %d: %v", node, err)
		}
	}
	for _, node := range nodes {
		s.revive(node, false)
	}
}

func (s *processes) kill(node int) { s.servers[node].Kill() }

func (s *processes) revive(node int, empty bool) {
	if empty {
		s.dirs[node] = s.t.TempDir()
	}
	s.servers[node] = s.launch(s.program, node)
}

// hamper freezes the whole process, because only root could slow down its disk or its link.
func (s *processes) hamper(node int, sync time.Duration, linkRate int) {
	if sync == 0 && linkRate == 0 {
		s.servers[node].Signal(syscall.SIGCONT)
	} else {
		s.servers[node].Signal(syscall.SIGSTOP)
	}
}

func (s *processes) unready(node int) string {
	web := http.Client{Timeout: *proctest.Patience}
	reply, err := web.Get("http://" + porttest.Address(s.httpPort(node)) + "/readyz")
	if err != nil {
		return err.Error()
	}
	defer reply.Body.Close()
	why, _ := io.ReadAll(reply.Body) // the status decides
	if reply.StatusCode != http.StatusOK {
		return reply.Status + ": " + string(why)
	}
	return ""
}

// balanced returns nil if the slots are divided evenly among so many leaders.
func (s *processes) balanced(leaders int) error {
	slots, err := proctest.Ask(s.addresses[0], "CLUSTER", "SLOTS")
	if err != nil {
		return err
	}
	led := map[int64]int{} // by the port of the leader
	for _, shard := range slots.List {
		port := shard.List[2].List[1].Int
		led[port] += int(shard.List[1].Int - shard.List[0].Int)
		if led[port] > 16384/leaders+len(slots.List) {
			return fmt.Errorf("the leaders have yet to move: %s", slots)
		}
	}
	return nil
}

// ready returns nil if a server serves keys, and its cluster has all its replicas.
func (s *processes) ready(address string) error {
	if _, err := proctest.Ask(address, "DEL", "ready"); err != nil || len(s.servers) == 1 {
		return err
	}
	v, err := proctest.Ask(address, "INFO", "cluster")
	if err != nil {
		return err
	}
	for _, want := range []string{"cluster_known_nodes:3\r", "cluster_moves:0\r"} {
		if !strings.Contains(string(v.Text), want) {
			return fmt.Errorf("%s lacks %q: %s", address, want, v.Text)
		}
	}
	return nil
}

func (s *processes) spawn(f func())        { s.clients.Go(f) }
func (s *processes) wait()                 { s.clients.Wait() }
func (s *processes) pause(d time.Duration) { <-time.After(d) }
func (s *processes) now() time.Time        { return time.Now() }

func (s *processes) dial(node int) (io.ReadWriteCloser, error) {
	c, err := proctest.Dial("tcp", s.addresses[node])
	return realConn{c}, err
}

// realConn limits the time without progress in a write, as proctest.Client does for reads.
type realConn struct{ *proctest.Client }

func (c realConn) Write(b []byte) (written int, err error) {
	for piece := range slices.Chunk(b, 64<<10) {
		_ = c.SetWriteDeadline(time.Now().Add(*proctest.Patience)) // if it fails, so does the write
		n, err := c.Conn.Write(piece)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// peak leaves out mapped files, whose pages the kernel can drop.
func (s *processes) peak(node int, _ info) int {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.servers[node].Pid()))
	if err != nil {
		failf("the server has ended: %v", err)
	}
	return (info(status).number("VmHWM") - info(status).number("RssFile")) << 10
}
