package days

import (
	"io"
	"iter"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim"
	"duva/cluster"
	"duva/cluster/clustertest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist"
)

var simulatedScale = scale{
	maxMemories: []int{4 << 20}, traffic: 1 << 20, batches: 15, pressedOneIn: 80, pressesAlone: true,
}

func TestSimulatedDays(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 50}, func(t *testing.T, w *nodetest.World) {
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
	server  func(number int) (*sim.Node, *node.Node)

	tasks   int   // that have not returned
	current *task // that runs now
}

type task struct{ suspend, resume func() }

func simulate(t *testing.T, w *nodetest.World, p plan) *simulation {
	s := &simulation{world: w}
	syncTime := pick(w.Rand, 100*time.Microsecond, time.Millisecond, 10*time.Millisecond)
	if p.mode.nodes() == 1 {
		s.startAlone(t, p, syncTime)
	} else {
		s.cluster = clustertest.StartQuiet(w, clustertest.Plan{
			Servers: p.mode.nodes(), Factor: 3, Shards: p.shards, Replicated: p.mode != sharded, Volatile: p.mode == inMemory,
			Cores: p.cores, RAM: int64(p.ram()), Distance: pick(w.Rand, 0, 0, 0, 3*time.Millisecond, 10*time.Millisecond),
			SyncMax: syncTime, Segment: 1 << 20, Snapshot: 16 << 20,
		}, p.flags()...)
		s.server = s.cluster.Server
	}
	w.Observe = nil // it would compare all keys of the replicas every few entries
	require.Empty(t, w.Fault())
	return s
}

func (s *simulation) startAlone(t *testing.T, p plan, syncTime time.Duration) {
	w := s.world
	cfg, err := config.Load(p.flags(), nil, nil)
	require.NoError(t, err)
	cfg.AsAlone(min(p.cores, 8)) // a real server with so little memory has no more shard actors
	w.Disk.Watch = func(_ int, operation, _ string) {
		if operation == "sync" {
			w.Spend(w.UpTo(syncTime))
		}
	}
	host := w.World.Node("server")
	loaded := false
	ports := node.Ports{Disk: w.Disk, Cores: p.cores, Memory: int64(p.ram()), Logger: slog.New(slog.DiscardHandler)}
	ports.Loaded = func(err error) { loaded = err == nil }
	var n *node.Node
	if p.mode == logged {
		journal, err := cluster.StartJournal(host.System(), cfg, cluster.JournalPorts{
			Node: ports, Disk: w.Disk, Stop: func(err error) { t.Error(err) },
			Log: func(o persist.Options) persist.Options {
				o.SegmentBytes = 1 << 20
				return o
			},
		})
		require.NoError(t, err)
		n = journal.Node
	} else {
		n = node.New(host.System(), cfg, ports)
	}
	w.Await("the start", time.Minute, func() bool { return loaded })
	s.server = func(int) (*sim.Node, *node.Node) { return host, n }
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

func (s *simulation) dial(number int) (io.ReadWriteCloser, error) {
	c := &simulatedConn{site: s}
	host, n := s.server(number)
	delay := func() time.Duration { return 50*time.Microsecond + s.world.UpTo(200*time.Microsecond) }
	c.socket = s.world.Socket(host, n, delay, c.wake)
	return c, nil
}

type simulatedConn struct {
	site   *simulation
	socket nodetest.Socket
	reader *task // that waits in Read, or nil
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
		case ended:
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
