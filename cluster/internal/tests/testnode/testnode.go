// Package testnode runs a standalone node in the process of a test, with real goroutines, until the test ends.
//
// It is the part of package duvatest that needs no sockets. So the tests of netio and console can use it too, although
// duvatest imports these packages. It must not import testify, which would reach the modules that use duvatest.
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

// Config parses settings in the form of the command line. By default the system chooses a free port.
func Config(t testing.TB, settings ...string) *config.Config {
	t.Helper()
	cfg, err := config.Load(append([]string{"--port", "0"}, settings...), nil, os.ReadFile)
	if err != nil {
		t.Fatalf("the settings of the server: %v", err)
	}
	return cfg
}

// Start starts a node, which then owns ports.Origins. clock is its wall clock; nil: that of the machine. A panic of an
// actor fails the test.
func Start(t testing.TB, cfg *config.Config, ports node.Ports, clock func() time.Time) *node.Node {
	var sys *actor.System
	panicked := func(name string, value any, stack []byte) {
		t.Errorf("the server's actor %s panicked: %v\n%s", name, value, stack)
		sys.Stop() // otherwise its clients would wait for ever, and so would the end of the test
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

// Server is a netio.Server.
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
