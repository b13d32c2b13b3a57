package workloadtest

import (
	"errors"
	"io"
	"iter"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/clustertest"
	"duva/cluster/node/nodetest"
)

var simulatedScale = scale{
	maxMemories: []int{4 << 20}, traffic: 1 << 20, batches: 15, pressedOneIn: 80, pressesAlone: true,
	longestWait: 3 * time.Second, longRound: time.Second,
}

func TestSimulatedDays(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 100}, func(t *testing.T, w *nodetest.World) {
		p := drawPlan(w.Seed(), simulatedScale)
		s := simulate(t, w, p)
		result := live(p, s, t.Logf)
		for _, harm := range append(result.harms, result.outages...) { // nothing here excuses an outage
			t.Error("harm:", harm)
		}
		if s.cluster != nil {
			s.cluster.CompareReplicas()
		}
	})
}

// simulation is a site in a simulated world. Each client is a coroutine that runs within the steps of the world, so
// the seed determines their order.
type simulation struct {
	world   *nodetest.World
	cluster *clustertest.World // nil: the server stands alone
	servers servers

	tasks   int   // that have not returned
	current *task // that runs now
}

// servers has the methods of clustertest.World that a server alone has too.
type servers interface {
	Dial(node int, delay func() time.Duration, arrived, lost func()) (_ nodetest.Socket, up bool)
	Terminate(node int)
	Kill(node int)
	Revive(node int, empty bool)
	Unready(node int) string
}

type task struct{ suspend, resume func() }

func simulate(t *testing.T, w *nodetest.World, p plan) *simulation {
	s := &simulation{world: w}
	syncTime := pick(w.Rand, 100*time.Microsecond, time.Millisecond, 10*time.Millisecond)
	if p.mode.nodes() == 1 {
		s.servers = startAlone(t, w, p, syncTime)
	} else {
		s.cluster = clustertest.StartQuiet(w, clustertest.Plan{
			Servers: p.mode.nodes(), Factor: 3, Shards: p.shards, Replicated: p.mode != sharded, Volatile: p.mode == inMemory,
			Cores: p.cores, RAM: int64(p.ram()), Distance: pick(w.Rand, 0, 0, 0, 3*time.Millisecond, 10*time.Millisecond),
			SyncMax: syncTime, Segment: 1 << 20, Snapshot: 16 << 20, Upgrades: p.event.has(upgrades),
		}, p.flags()...)
		s.servers = s.cluster
	}
	w.Observe = nil // it would compare all keys of the replicas every few entries
	require.Empty(t, w.Fault())
	return s
}

func (s *simulation) spawn(f func()) {
	t := new(task)
	next, _ := iter.Pull(func(yield func(struct{}) bool) {
		t.suspend = func() { yield(struct{}{}) }
		f()
		s.tasks--
	})
	t.resume = func() {
		s.current = t
		next()
	}
	s.tasks++
	s.world.After(0, t.resume)
}

func (s *simulation) wait() {
	s.world.Await("the end of all clients", time.Hour, func() bool { return s.tasks == 0 })
}

func (s *simulation) pause(d time.Duration) {
	s.world.After(d, s.current.resume)
	s.current.suspend()
}

func (s *simulation) now() time.Time { return s.world.Now() }

// peak has to trust the server, because all simulated ones share the heap of the test.
func (s *simulation) peak(_ int, i info) int { return i.number("used_memory_peak") }

func (s *simulation) kill(node int)               { s.servers.Kill(node) }
func (s *simulation) revive(node int, empty bool) { s.servers.Revive(node, empty) }
func (s *simulation) unready(node int) string     { return s.servers.Unready(node) }

func (s *simulation) restart(nodes ...int) {
	for _, node := range nodes {
		s.servers.Terminate(node)
	}
}

func (s *simulation) hamper(node int, sync time.Duration, linkRate int) {
	s.cluster.Hamper(node, sync, linkRate)
}

func (s *simulation) dial(number int) (io.ReadWriteCloser, error) {
	c := &simulatedConn{site: s}
	delay := func() time.Duration { return 50*time.Microsecond + s.world.UpTo(200*time.Microsecond) }
	socket, up := s.servers.Dial(number, delay, c.wake, func() {
		c.lost = true
		s.world.After(0, c.wake) // the task of the operator may be running
	})
	if !up {
		return nil, errors.New("the server is down")
	}
	c.socket = socket
	return c, nil
}

type simulatedConn struct {
	site   *simulation
	socket nodetest.Socket
	reader *task // that waits in Read, or nil
	lost   bool  // the process of the server has ended
}

func (c *simulatedConn) wake() {
	if t := c.reader; t != nil {
		c.reader = nil
		t.resume()
	}
}

func (c *simulatedConn) Read(b []byte) (int, error) {
	for {
		switch n, ended := c.socket.Take(b); {
		case n > 0:
			return n, nil
		case ended || c.lost:
			return 0, io.EOF
		}
		stop := c.site.world.After(time.Minute, c.wake)
		c.reader = c.site.current
		c.reader.suspend()
		if !stop() {
			return 0, os.ErrDeadlineExceeded
		}
	}
}

func (c *simulatedConn) Write(b []byte) (int, error) {
	c.socket.Send(b)
	return len(b), nil
}

func (c *simulatedConn) Close() error {
	c.socket.Close()
	return nil
}
