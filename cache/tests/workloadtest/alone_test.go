package workloadtest

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim"
	"duva/cluster"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist"
)

// loneServer implements servers for a simulated one that stands alone.
type loneServer struct {
	t     *testing.T
	world *nodetest.World
	plan  plan
	host  *sim.Node
	node  *node.Node
	ready bool
	cuts  []func() // each ends a connection
}

func startAlone(t *testing.T, w *nodetest.World, p plan, syncTime time.Duration) *loneServer {
	w.Disk.Watch = func(_ int, operation, _ string) {
		if operation == "sync" {
			w.Spend(w.UpTo(syncTime))
		}
	}
	s := &loneServer{t: t, world: w, plan: p, host: w.World.Node("server")}
	s.Revive(0, false)
	w.Await("the start", time.Minute, func() bool { return s.ready })
	return s
}

func (s *loneServer) Revive(int, bool) {
	w, p := s.world, &s.plan
	cfg, err := config.Load(p.flags(), nil, nil)
	require.NoError(s.t, err)
	cfg.AsAlone(min(p.cores, 8)) // a real server with so little memory has no more shard actors
	ports := node.Ports{Disk: w.Disk, Cores: p.cores, Memory: int64(p.ram()), Logger: slog.New(slog.DiscardHandler)}
	ports.Loaded = func(err error) { s.ready = err == nil }
	ports.Shutdown = func() {
		w.After(0, s.disconnect)
		w.After(100*time.Millisecond, func() { // a real process waits for the last records of its log
			s.Kill(0)
			s.Revive(0, false)
		})
	}
	if p.mode == standalone {
		s.node = node.New(s.host.Restart(), cfg, ports)
		return
	}
	journal, err := cluster.StartJournal(s.host.Restart(), cfg, cluster.JournalPorts{
		Node: ports, Disk: w.Disk, Stop: func(err error) { s.t.Error(err) },
		Log: func(o persist.Options) persist.Options {
			o.SegmentBytes = 1 << 20
			return o
		},
	})
	require.NoError(s.t, err)
	s.node = journal.Node
}

func (s *loneServer) Dial(_ int, delay func() time.Duration, arrived, lost func()) (_ nodetest.Socket, up bool) {
	if s.node == nil {
		return nodetest.Socket{}, false
	}
	socket := s.world.Socket(s.host, s.node, delay, arrived)
	s.cuts = append(s.cuts, socket.Cut, lost)
	return socket, true
}

func (s *loneServer) disconnect() {
	for _, cut := range s.cuts {
		cut()
	}
	s.node, s.cuts, s.ready = nil, nil, false
}

func (s *loneServer) Terminate(int) {
	shutdown := command{"SHUTDOWN"}
	if s.plan.mode == standalone {
		shutdown = append(shutdown, "SAVE")
	}
	socket, _ := s.Dial(0, func() time.Duration { return 0 }, func() {}, func() {})
	socket.SendCommands(shutdown)
	s.ready = false
}

func (s *loneServer) Kill(int) {
	s.disconnect()
	s.host.Crash()
	s.world.Disk.Kill()
}

func (s *loneServer) Unready(int) string {
	if !s.ready {
		return "it has not loaded its keys"
	}
	return ""
}
