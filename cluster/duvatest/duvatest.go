// Package duvatest starts a real standalone server inside a Go test:
//
//	func TestSessionsExpire(t *testing.T) {
//		server := duvatest.Run(t)
//		client := redis.NewClient(&redis.Options{Addr: server.Addr()})
//		...
//		server.FastForward(time.Hour)
//	}
//
// Each server has its own keys, port and clock, so tests may run in parallel. The package changes nothing in the
// process: no signal handler, flag, working directory or setting of the garbage collector. See .docs/go-tests.md.
package duvatest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"duva/cluster/internal/tests/testnode"
	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/vfs"
)

// cores determines the number of a server's actors, so that it is as cheap on a large machine as on a small one.
const cores = 2

// Server is a running server. Several goroutines may use it at the same time.
type Server struct {
	addr  string
	ahead atomic.Int64 // nanoseconds by which its clock is ahead of the machine's
}

// Run starts an empty server on a free port of the loopback address, and stops it at the end of the test. The settings
// have the form of the command line, as in Run(t, "--maxmemory", "10mb").
//
// The server keeps its keys only in memory. Run fails the test if a setting is wrong, or asks for a cluster, for stored
// keys, backups or the HTTP port. Settings of the process, such as threads and logfile, have no effect.
func Run(t testing.TB, settings ...string) *Server {
	t.Helper()
	if len(settings) > 0 && !strings.HasPrefix(settings[0], "--") {
		t.Fatalf(`duvatest: %q: begin the name of a setting with two hyphens, as in "--maxmemory", "10mb"`, settings[0])
	}
	cfg := testnode.Config(t, append([]string{"--save", "", "--dir", t.TempDir()}, settings...)...)
	s := new(Server)
	if err := s.start(t, cfg); err != nil {
		t.Fatalf("duvatest: %v", err)
	}
	return s
}

// Addr returns the address for clients, such as "127.0.0.1:49152".
func (s *Server) Addr() string { return s.addr }

// FastForward sets the server's clock forward, so that later commands find no key whose TTL was at most d. The clock
// also keeps running by itself. Timeouts, such as that of BLPOP, take real time. FastForward panics if d is negative.
func (s *Server) FastForward(d time.Duration) {
	if d < 0 {
		panic(fmt.Sprintf("duvatest: FastForward(%v): the clock cannot go back", d))
	}
	s.ahead.Add(int64(d))
}

func (s *Server) now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

func (s *Server) start(t testing.TB, cfg *config.Config) error {
	users, err := node.LoadUsers(cfg, func(name string) (vfs.Disk, string, error) {
		return vfs.OS(filepath.Dir(name)), filepath.Base(name), nil
	})
	if err = errors.Join(err, checkSupported(cfg), cfg.CheckWithoutLog(), cfg.LimitMemory(0)); err != nil {
		return err
	}
	log := slog.New(slog.DiscardHandler)
	listeners, err := listen(cfg, log)
	if err != nil {
		return err
	}
	origins, err := netio.OpenOrigins(cfg.Origins)
	if err != nil {
		listeners.Close()
		return err
	}
	s.addr, cfg.Port = listeners[0].Addr().String(), listeners.Port()

	// SHUTDOWN runs in an actor, which must not wait for the end of the connections. t.Context would end too early:
	// the test's own cleanups may still need the server.
	running, shutdown := context.WithCancel(context.Background())
	var server *netio.Server
	n := testnode.Start(t, cfg, node.Ports{
		Logger: log, Users: users, Origins: origins, Cores: cores, Shutdown: shutdown,
		Apply: func(c *config.Config) error { return server.Relisten(c) },
	}, s.now)
	server = netio.NewServer(n, listeners, log)
	context.AfterFunc(running, testnode.Serve(t, server))
	return nil
}

// listen opens a free port even beside a Unix socket, because Addr promises one.
func listen(cfg *config.Config, log *slog.Logger) (netio.Listeners, error) {
	listeners, err := netio.Listen(cfg, log)
	if err != nil || listeners[0].Addr().Network() != "unix" {
		return listeners, err
	}
	withoutSocket := *cfg
	withoutSocket.UnixSocket = ""
	ports, err := netio.Listen(&withoutSocket, log)
	if err != nil {
		listeners.Close()
		return nil, err
	}
	return append(ports, listeners...), nil
}

// checkSupported refuses settings that would have no effect, so that a test does not pass without what it asks for.
func checkSupported(cfg *config.Config) error {
	var what string
	switch {
	case cfg.Member():
		what = "a cluster"
	case cfg.AppendOnly, len(cfg.Save) > 0:
		what = "stored keys"
	case cfg.Backup.To != "", cfg.Backup.RestoreFrom != "":
		what = "backups"
	case cfg.HTTPPort != 0:
		what = "the HTTP port"
	default:
		return nil
	}
	return fmt.Errorf("the settings ask for %s, which a server inside a test lacks: start the program duva", what)
}
