package pgtest

import (
	"fmt"
	"os/exec"
	"strconv"
	"testing"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// Pooler starts PgBouncer in front of the server, and returns its URL. mode is "session" or "transaction". The pooler
// assigns server sessions round-robin.
func (s *Server) Pooler(mode string) string {
	s.t.Helper()
	port := strconv.Itoa(porttest.Free(s.t, 1)[0])
	settings := s.File("pgbouncer-"+port, fmt.Sprintf(`[databases]
postgres = host=127.0.0.1 port=%s
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %s
unix_socket_dir =
auth_type = scram-sha-256
auth_file = %s
pool_mode = %s
server_round_robin = 1
`, s.Port, port, s.File("pgbouncer-users", `"postgres" "secret"`+"\n"), mode))
	args := []string{settings}
	if s.root {
		args = append(args, "--user", "postgres")
	}
	Serve(s.t, port, "pgbouncer", args...)
	return "postgres://postgres:secret@127.0.0.1:" + port + "/postgres"
}

// Serve starts a program that is stopped when the test ends, and waits until it listens on 127.0.0.1:port.
func Serve(t testing.TB, port, program string, args ...string) {
	t.Helper()
	path, err := exec.LookPath(program)
	if err != nil {
		if path, err = exec.LookPath("/usr/sbin/" + program); err != nil {
			proctest.Missing(t, program, "run apt-get install "+program)
		}
	}
	proctest.Start(t, exec.Command(path, args...))
	proctest.AwaitSetUp(t, func() error {
		c, err := proctest.Dial("tcp", "127.0.0.1:"+port)
		if err != nil {
			return err
		}
		return c.Close()
	})
}

// Psql returns a command that runs query with psql, in the test's environment.
func (s *Server) Psql(url, query string) *exec.Cmd {
	return exec.Command(s.bin+"/psql", url, "-XAtqw", "-c", query)
}
