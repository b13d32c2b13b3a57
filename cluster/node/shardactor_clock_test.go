package node_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/config"
)

// slowScript takes a second on a slowServer.
const slowScript = `EVAL "for i = 1, 1e5 do end redis.log(redis.LOG_WARNING, 'a second passes')" 1 {job}report` + "\r\n"

// slowServer is a standalone server whose clock moves only during a slowScript.
type slowServer struct {
	node      *node.Node
	seconds   atomic.Int64
	meanwhile func() // runs in the middle of the script; may be nil
}

func startSlowServer(t *testing.T, args ...string) *slowServer {
	cfg, err := config.Load(append([]string{"--shards", "8"}, args...), nil, nil)
	require.NoError(t, err)
	s := new(slowServer)
	sys := actor.New(actor.Options{Clock: func() time.Time { return time.Unix(1e9+s.seconds.Load(), 0) }})
	t.Cleanup(sys.Stop)
	s.node = node.New(sys, cfg, node.Ports{Logger: slog.New(slog.NewTextHandler(s, nil)), Cores: 2})
	return s
}

// Write receives the log of the server.
func (s *slowServer) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("a second passes")) {
		if s.meanwhile != nil {
			s.meanwhile()
		}
		s.seconds.Add(1)
	}
	return len(line), nil
}

func (s *slowServer) connect() *guest {
	g := &guest{Client: s.node.Connect("10.0.0.1:1", "10.0.0.2:7000")}
	g.Open()
	return g
}

func (s *slowServer) do(commands string) string {
	g := s.connect()
	g.send(commands)
	return g.reply()
}

func TestATTLInAPipelineBeginsWhenItsCommandRuns(t *testing.T) {
	for _, limit := range []string{"0", "100mb"} {
		for _, first := range []string{"", "MSET a 1 b 2 c 3 d 4\r\n"} {
			s := startSlowServer(t, "--maxmemory", limit)
			for run := range 2 { // after its first run, the script counts as short
				s.do(first + slowScript + "SET {job}lock v PX 300")
				assert.Equal(t, ":300\r\n", s.do("PTTL {job}lock"), "run %d after %q", run, first)
			}
		}
	}
}

func TestATTLOnAnotherShardBeginsAfterALongScript(t *testing.T) {
	for i := range 8 {
		s := startSlowServer(t)
		s.do(fmt.Sprintf("GET lock%d\r\n%sSET lock%[1]d v PX 300", i, slowScript))
		assert.Equal(t, ":300\r\n", s.do(fmt.Sprint("PTTL lock", i)))
	}
}

func TestATTLBeginsAfterTheScriptOfAnotherClient(t *testing.T) {
	for _, commands := range []string{"SET {job}lock v PX 300\r\n", "MSETEX 3 {job}lock v a v b v PX 300\r\n"} {
		s := startSlowServer(t)
		waiting := s.connect()
		s.meanwhile = func() {
			waiting.Filled(copy(waiting.Buffer(), commands))
			waiting.Start()
		}
		s.do(slowScript)
		for waiting.Wait() && !waiting.Finished() {
		}
		assert.Equal(t, ":300\r\n", s.do("PTTL {job}lock"), commands)
	}
}
