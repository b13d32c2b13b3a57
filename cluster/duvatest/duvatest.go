// Package duvatest starts a real standalone server inside a Go test:
//
//	func TestSessionsExpire(t *testing.T) {
//		server := duvatest.Run(t)
//		client := redis.NewClient(&redis.Options{Addr: server.Addr()})
//		...
//		server.FastForward(time.Hour)
//	}
//
// Each server has its own keys, port and clock, so tests may run in parallel. The package does not touch process-wide
// state such as signal handlers, flags, the working directory or garbage collector settings. See .docs/go-tests.md.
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

	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/cluster/tests/testnode"
	"duva/config"
	"duva/persist/vfs"
)

// cores is the number of cores that each server assumes, so that it is as cheap on a large machine as on a small one.
const cores = 2

// Server is a running server. It is safe for concurrent use.
type Server struct {
	addr  string
	ahead atomic.Int64 // how far the server's clock is ahead of the machine's, in nanoseconds
}

// Run starts an empty server on a free loopback port, and stops it when the test ends. Settings are given as
// command-line arguments, as in Run(t, "--maxmemory", "10mb").
//
// The server keeps its keys only in memory. Run fails the test if a setting is invalid, or enables clustering,
// persistence, backups or the HTTP port. Process-wide settings, such as threads and logfile, have no effect.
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

// FastForward advances the server's clock by d, so that keys whose TTL was at most d have expired for later commands.
// The clock also keeps advancing in real time. Timeouts, such as BLPOP's, are not affected. FastForward panics if d is
// negative.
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

	// SHUTDOWN runs in an actor, which must not wait for connections to close, so it only cancels this context. We
	// cannot use t.Context, which is canceled before the test's own cleanups, and those may still need the server.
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

// listen opens a free TCP port even if a Unix socket is configured, because Addr must return one.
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

// checkSupported rejects the settings for features that this server does not provide, so that a test cannot pass
// without a feature it asked for.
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
