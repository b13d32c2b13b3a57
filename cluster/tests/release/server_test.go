package release

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

func TestMain(m *testing.M) { porttest.Main(m) }

// server is a process of the program, of this release or an earlier one.
type server struct {
	t         *testing.T
	dir       string
	port, web int
	process   *proctest.Process // nil: it does not run
}

// newServers prepares n servers, whose directories are 1, 2 and so on in dir.
func newServers(t *testing.T, dir string, n int) (all []*server) {
	ports := porttest.Free(t, 2*n)
	for i := range n {
		name := strconv.Itoa(i + 1)
		s := &server{t: t, dir: filepath.Join(dir, name), port: ports[i], web: ports[n+i]}
		require.NoError(t, os.MkdirAll(s.dir, 0o700))
		all = append(all, s)
	}
	return all
}

func (s *server) address() string { return porttest.Address(s.port) }

func (s *server) start(program string, settings ...string) { s.run(exec.Command(program), settings) }

func (s *server) run(cmd *exec.Cmd, settings []string) {
	cmd.Args = append(cmd.Args, "--bind", "127.0.0.1", "--port", strconv.Itoa(s.port),
		"--http-port", strconv.Itoa(s.web), "--dir", s.dir)
	cmd.Args, cmd.Dir = append(cmd.Args, settings...), s.dir
	s.process = proctest.Start(s.t, cmd)
}

// stop ends the process. After SIGTERM it must end without an error.
func (s *server) stop(with syscall.Signal) {
	if p := s.process; p != nil {
		s.process = nil
		if err := p.Stop(with); with == syscall.SIGTERM {
			require.NoError(s.t, err, p.Output())
		}
	}
}

// await repeats try until it succeeds. The test fails at once if the server has ended.
func (s *server) await(try func() error) {
	s.t.Helper()
	proctest.Await(s.t, func() error {
		require.False(s.t, s.process.Ended(), "the server in %s has ended", s.dir)
		return try()
	})
}

var clusterInfo = []string{"INFO", "cluster"}

// awaitReady waits until all servers accept clients, and each shard of a cluster has all its copies.
func awaitReady(all ...*server) {
	for _, s := range all {
		s.await(func() error {
			reply, err := http.Get("http://" + porttest.Address(s.web) + "/readyz")
			if err != nil {
				return err
			}
			defer reply.Body.Close()
			if reply.StatusCode != http.StatusOK {
				return errors.New("/readyz: " + reply.Status)
			}
			return nil
		})
		if len(all) > 1 {
			s.awaitText(clusterInfo, "cluster_slots_ok:16384", "cluster_known_nodes:"+strconv.Itoa(len(all)), "cluster_moves:0")
		}
	}
}

// awaitText waits until the reply to a command contains all the words.
func (s *server) awaitText(command []string, words ...string) {
	c := s.client()
	defer c.Close()
	s.await(func() error {
		v, err := c.Do(command...)
		for _, word := range words {
			if err == nil && !strings.Contains(string(v.Text), word) {
				err = fmt.Errorf("%v lacks %s", command, word)
			}
		}
		return err
	})
}

func (s *server) client() *proctest.ClusterClient { return &proctest.ClusterClient{Home: s.address()} }
