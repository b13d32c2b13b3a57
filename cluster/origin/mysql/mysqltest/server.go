// Package mysqltest starts real MySQL and MariaDB servers for tests. MySQL is the mysqld binary in $MYSQLD. MariaDB,
// and the client used for both, come from Debian's packages.
//
// Startup takes seconds, so subtests share a server, and each gets its own database:
//
//	server := mysqltest.Start(t, mysqltest.MariaDB)
//	t.Run("name", func(t *testing.T) {
//		db := server.Database(t)
//		db.SQL("CREATE TABLE users (id int PRIMARY KEY)")
//	})
package mysqltest

import (
	"os"
	"os/exec"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// Server is a running server with its binlog enabled. Its superuser is "admin", with the password "secret".
type Server struct {
	Product Product
	Port    string // on 127.0.0.1

	t         testing.TB
	dir       string // contains the socket and the data directory
	flags     []string
	process   *proctest.Process
	databases atomic.Int32
}

// Start starts a server that runs until the test ends. flags override the defaults.
func Start(t testing.TB, product Product, flags ...string) *Server {
	t.Helper()
	dir, err := os.MkdirTemp("", "mysql") // t.TempDir is too long for a socket path
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	require.NoError(t, os.CopyFS(dir+"/data", os.DirFS(product.template(t))))
	s := &Server{Product: product, Port: strconv.Itoa(porttest.Free(t, 1)[0]), t: t, dir: dir}
	s.flags = slices.Concat(product.flags(dir+"/data"), []string{
		"--bind-address=127.0.0.1", "--port=" + s.Port, "--socket=" + dir + "/socket", "--tmpdir=" + dir,
		"--skip-name-resolve", "--character-set-server=utf8mb4",
		"--server-id=" + s.Port, "--log-bin=binlog", "--binlog-format=ROW", "--sync-binlog=0",
	})
	if product == MySQL {
		s.flags = append(s.flags, "--mysqlx=OFF", "--gtid-mode=ON", "--enforce-gtid-consistency=ON")
	}
	s.flags = append(s.flags, flags...)
	proctest.AwaitSetUp(t, s.launch())
	s.sql(t, "mysql", "CREATE USER admin IDENTIFIED BY 'secret'; GRANT ALL ON *.* TO admin WITH GRANT OPTION")
	return s
}

// launch starts the process, and returns a function that checks whether it is listening.
func (s *Server) launch() func() error {
	s.process = proctest.Start(s.t, exec.Command(s.Product.program(s.t), s.flags...))
	return s.process.Printed("ready for connections")
}

// Stop stops the server. Restart starts it again.
func (s *Server) Stop() { _ = s.process.Stop(syscall.SIGTERM) }

// Restart closes all connections, and restarts the server on the same port.
func (s *Server) Restart() {
	s.Stop()
	proctest.Await(s.t, s.launch())
}

// Crash kills the server without notifying its clients, and restarts it on the same port. No commits are lost.
func (s *Server) Crash() {
	s.process.Kill()
	s.Restart()
}
