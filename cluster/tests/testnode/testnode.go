// Package testnode runs a standalone node inside a test's process, with real goroutines, until the test ends.
//
// It is the part of package duvatest that needs no sockets, so the tests of netio and console can use it even though
// duvatest imports those packages. It must not import testify, which would become a dependency of every module that
// uses duvatest.
package testnode

import (
	"os"
	"sync"
	"testing"
	"time"

	"duva/actor"
	"duva/cluster/node"
	"duva/config"
)

// Config parses settings given as command-line flags. By default, the OS chooses a free port.
func Config(t testing.TB, settings ...string) *config.Config {
	t.Helper()
	cfg, err := config.Load(append([]string{"--port", "0"}, settings...), nil, os.ReadFile)
	if err != nil {
		t.Fatalf("the settings of the server: %v", err)
	}
	return cfg
}

// Start starts a node. When the test ends, it stops the node and closes ports.Origins. clock is the node's wall clock,
// or nil for the machine's. A panic in an actor fails the test.
func Start(t testing.TB, cfg *config.Config, ports node.Ports, clock func() time.Time) *node.Node {
	var sys *actor.System
	panicked := func(name string, value any, stack []byte) {
		t.Errorf("the server's actor %s panicked: %v\n%s", name, value, stack)
		sys.Stop() // otherwise its clients, and the test, would hang forever
	}
	sys = actor.New(actor.Options{Logger: ports.Logger, Clock: clock, OnPanic: panicked})
	t.Cleanup(func() {
		sys.Stop()
		for _, o := range ports.Origins {
			o.Close()
		}
	})
	return node.New(sys, cfg, ports)
}

// Server is implemented by netio.Server.
type Server interface {
	Serve()
	Shutdown(grace time.Duration)
}

// Serve accepts clients in the background, until the test ends or stop is called.
func Serve(t testing.TB, s Server) (stop func()) {
	var serving sync.WaitGroup
	serving.Go(s.Serve)
	stop = sync.OnceFunc(func() {
		s.Shutdown(0)
		serving.Wait()
	})
	t.Cleanup(stop)
	return stop
}
