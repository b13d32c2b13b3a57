//go:build processes && linux

package days

import (
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"duva/actor/sim/simtest"
	"duva/cluster/netio/porttest"
	"duva/resp/proctest"
)

var programFlag = flag.String("days.program", "", "the path of another server for real days")

var realScale = scale{
	maxMemories: []int{8 << 20, 16 << 20, 32 << 20}, traffic: 6 << 20, batches: 40, pressedOneIn: 6,
}

func TestMain(m *testing.M) { porttest.Main(m) }

func TestRealDays(t *testing.T) {
	first, days := *simtest.FirstSeed, uint64(simtest.Seeds(200))
	if *simtest.OneSeed != 0 {
		first, days = *simtest.OneSeed, 1
	}
	for seed := first; seed < first+days; seed++ {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			t.Parallel()
			p := drawPlan(seed, realScale)
			result := live(p, startProcesses(t, p), t.Logf)
			for _, harm := range result.harms {
				t.Error("harm:", harm)
			}
			if t.Failed() {
				t.Logf("replay: go test -tags processes ./cache/internal/days -run RealDays -sim.seed=%d -count 5", seed)
			} else if len(result.outages) > 0 {
				t.Skipf("an election has interrupted clients: %q", result.outages)
			}
		})
	}
}

// processes is a site with real servers.
type processes struct {
	addresses []string
	servers   []*proctest.Process
	clients   sync.WaitGroup
}

func startProcesses(t *testing.T, p plan) *processes {
	program := *programFlag
	if program == "" {
		program = porttest.Program(t)
	}
	s := new(processes)
	ports := porttest.Free(t, p.mode.nodes())
	for _, port := range ports {
		s.addresses = append(s.addresses, porttest.Address(port))
	}
	machine := proctest.Boot(t, p.ram())
	for _, port := range ports {
		flags := append(p.flags(), "--bind", "127.0.0.1", "--port", strconv.Itoa(port), "--dir", t.TempDir())
		if len(ports) > 1 {
			flags = append(flags, "--join", strings.Join(s.addresses, ","))
		}
		if p.mode == inMemory { // on a busy machine, most nodes might seem dead, and the keys would be lost by rights
			flags = append(flags, "--ttl", "10s")
		}
		cmd := machine.Command(program, flags...)
		cmd.Env = append(cmd.Environ(), "GOMAXPROCS="+strconv.Itoa(p.cores))
		s.servers = append(s.servers, proctest.Start(t, cmd))
	}
	for _, address := range s.addresses {
		proctest.AwaitSetUp(t, func() error { return s.ready(address) })
	}
	if p.mode == sharded {
		proctest.AwaitSetUp(t, func() error { return s.balanced(min(p.shards, len(ports))) })
	}
	return s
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
	for piece := range slices.Chunk(b, 1<<20) {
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
