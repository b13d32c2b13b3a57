// Package pgtest starts a real PostgreSQL server for a test. It is that of Debian, or that in the directory PGBIN.
package pgtest

import (
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// Server is a running PostgreSQL server. Its superuser is postgres with the password secret.
type Server struct {
	Dir  string // has the socket and the directory data
	Port string // of the socket, and of 127.0.0.1

	t    testing.TB
	bin  string
	root bool // this process may not run a server itself
}

// Start starts a server, which ends with the test. settings are lines for postgresql.conf. The test fails if
// PostgreSQL is not installed or cannot run here, as in a container without a second user.
func Start(t testing.TB, settings ...string) *Server {
	t.Helper()
	return start(t, settings, func(s *Server) error {
		return s.try("initdb", "-D", s.Dir+"/data", "-A", "scram-sha-256", "-U", "postgres", "--pwfile", s.File("password", "secret\n"),
			"-E", "UTF8", "--locale", "C.UTF-8", "--no-sync", "--no-instructions")
	})
}

// Standby starts a standby of the server.
func (s *Server) Standby() *Server {
	s.t.Helper()
	return start(s.t, nil, func(standby *Server) error {
		return standby.try("pg_basebackup", "-D", standby.Dir+"/data", "-d", s.URL(""), "--no-sync", "--write-recovery-conf", "--checkpoint", "fast")
	})
}

// start starts a server whose directory data is made by create.
func start(t testing.TB, settings []string, create func(*Server) error) *Server {
	t.Helper()
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if bin := os.Getenv("PGBIN"); bin != "" {
		found = []string{bin + "/initdb"}
	}
	if len(found) == 0 {
		proctest.Missing(t, "PostgreSQL", "run apt-get install postgresql")
	}
	dir, err := os.MkdirTemp("", "postgres") // t.TempDir is too long for a socket's name
	require.NoError(t, err)
	s := &Server{Dir: dir, t: t, bin: filepath.Dir(found[len(found)-1]), root: os.Getuid() == 0}
	if s.root {
		u, err := user.Lookup("postgres")
		require.NoError(t, err)
		uid, _ := strconv.Atoi(u.Uid)
		gid, _ := strconv.Atoi(u.Gid)
		require.NoError(t, os.Chown(dir, uid, gid))
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if err := create(s); err != nil {
		proctest.Missing(t, "PostgreSQL", err.Error())
	}
	settings = append([]string{"fsync = off", "listen_addresses = '127.0.0.1'", "unix_socket_directories = '" + dir + "'"}, settings...)
	config, err := os.OpenFile(dir+"/data/postgresql.conf", os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = config.WriteString(strings.Join(settings, "\n") + "\n")
	require.NoError(t, err)
	require.NoError(t, config.Close())
	t.Cleanup(func() { _ = s.command("pg_ctl", "-D", dir+"/data", "-m", "immediate", "stop").Run() })
	for try := 1; ; try++ { // another program may take the free port first
		s.Port = strconv.Itoa(porttest.Free(t, 1)[0])
		if err = s.command("pg_ctl", "-D", dir+"/data", "-l", dir+"/log", "-o", "-p "+s.Port, "-w", "start").Run(); err == nil {
			return s
		}
		if text, _ := os.ReadFile(dir + "/log"); try == 5 || !strings.Contains(string(text), "in use") {
			proctest.Missing(t, "PostgreSQL", fmt.Sprintf("%v: %s", err, text))
		}
	}
}

// File writes a file that the server can read, and that nobody else can.
func (s *Server) File(name, text string) string {
	s.t.Helper()
	name = filepath.Join(s.Dir, name)
	require.NoError(s.t, os.WriteFile(name, []byte(text), 0o600))
	if s.root {
		info, err := user.Lookup("postgres")
		require.NoError(s.t, err)
		uid, _ := strconv.Atoi(info.Uid)
		require.NoError(s.t, os.Chown(name, uid, -1))
	}
	return name
}

// URL returns a URL for TCP. parameters may be "".
func (s *Server) URL(parameters string) string {
	return fmt.Sprintf("postgres://postgres:secret@127.0.0.1:%s/postgres?%s", s.Port, parameters)
}

// SQL runs statements and returns the rows, with | between columns.
func (s *Server) SQL(text string) string {
	s.t.Helper()
	cmd := exec.Command(s.bin+"/psql", s.URL(""), "-XAtq", "-v", "ON_ERROR_STOP=1", "-f", "-")
	cmd.Stdin = strings.NewReader(text)
	out, err := cmd.CombinedOutput()
	require.NoError(s.t, err, "%s", out)
	return strings.TrimSuffix(string(out), "\n")
}

// Restart ends all connections, and starts the server again on the same port.
func (s *Server) Restart() {
	s.run("pg_ctl", "-D", s.Dir+"/data", "-l", s.Dir+"/log", "-o", "-p "+s.Port, "-m", "fast", "-w", "restart")
}

// Stop stops the server. Restart starts it again.
func (s *Server) Stop() { s.run("pg_ctl", "-D", s.Dir+"/data", "-m", "fast", "-w", "stop") }

func (s *Server) run(name string, args ...string) {
	s.t.Helper()
	require.NoError(s.t, s.try(name, args...))
}

// try runs a program of PostgreSQL. The error has its output.
func (s *Server) try(name string, args ...string) error {
	cmd := s.command(name, args...)
	out, err := os.CreateTemp("", "out") // a pipe would stay open in the server
	if err != nil {
		return err
	}
	defer os.Remove(out.Name())
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Run(); err != nil {
		text, _ := os.ReadFile(out.Name())
		return fmt.Errorf("%s: %w: %s", name, err, text)
	}
	return nil
}

func (s *Server) command(name string, args ...string) *exec.Cmd {
	args = append([]string{s.bin + "/" + name}, args...)
	if s.root {
		args = append([]string{"runuser", "-u", "postgres", "--"}, args...)
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = s.Dir
	return cmd
}

// Bench runs pgbench and returns its output.
func (s *Server) Bench(args ...string) string {
	s.t.Helper()
	cmd := exec.Command(s.bin+"/pgbench", append(args, s.URL(""))...)
	out, err := cmd.CombinedOutput()
	require.NoError(s.t, err, "%s", out)
	return string(out)
}
