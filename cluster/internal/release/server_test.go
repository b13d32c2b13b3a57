package release

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/netio/porttest"
	"duva/resp"
)

func TestMain(m *testing.M) { porttest.Main(m) }

// patience is the longest wait for anything.
const patience = time.Minute

// server is a process of the program, of this release or an earlier one.
type server struct {
	t         *testing.T
	dir       string
	messages  string // the file with its log
	port, web int
	process   *exec.Cmd // nil: it does not run
}

// newServers prepares n servers, whose directories are 1, 2 and so on in dir.
func newServers(t *testing.T, dir string, n int) (all []*server) {
	ports, logs := porttest.Free(t, 2*n), t.TempDir()
	for i := range n {
		name := strconv.Itoa(i + 1)
		s := &server{t: t, dir: filepath.Join(dir, name), messages: filepath.Join(logs, name), port: ports[i], web: ports[n+i]}
		require.NoError(t, os.MkdirAll(s.dir, 0o700))
		t.Cleanup(func() { s.stop(syscall.SIGKILL) })
		all = append(all, s)
	}
	return all
}

func (s *server) address() string { return porttest.Address(s.port) }

// joined returns the settings with which the servers form a cluster, or find each other at new addresses.
func joined(all []*server) []string {
	var addresses []string
	for _, s := range all {
		addresses = append(addresses, s.address())
	}
	return []string{"--cluster", "--join", strings.Join(addresses, ","), "--shutdown-delay", "100ms"}
}

func (s *server) start(program string, settings ...string) {
	s.process = exec.Command(program, append([]string{"--bind", "127.0.0.1", "--port", strconv.Itoa(s.port), "--http-port", strconv.Itoa(s.web),
		"--dir", s.dir, "--logfile", s.messages}, settings...)...)
	s.process.Dir = s.dir
	require.NoError(s.t, s.process.Start())
}

// stop ends the process. After SIGTERM it must end without an error.
func (s *server) stop(with syscall.Signal) {
	if p := s.process; p != nil {
		s.process = nil
		_ = p.Process.Signal(with) // it may have ended already
		if err := p.Wait(); with == syscall.SIGTERM {
			require.NoError(s.t, err)
		}
	}
}

// await repeats try until it succeeds. If that takes too long, the test fails with the last error and the server's log.
func (s *server) await(try func() error) {
	s.t.Helper()
	for end := time.Now().Add(patience); ; <-time.After(20 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			log, _ := os.ReadFile(s.messages)
			require.FailNow(s.t, err.Error(), "the end of the log in %s:\n%s", s.dir, log[max(0, len(log)-4000):])
		}
	}
}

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
			s.awaitText([]string{"CLUSTER", "INFO"}, "cluster_slots_ok:16384", "cluster_known_nodes:"+strconv.Itoa(len(all)), "cluster_moves:0")
		}
	}
}

// awaitText waits until the reply to a command contains all the words.
func (s *server) awaitText(command []string, words ...string) {
	c := s.client()
	defer c.close()
	s.await(func() error {
		v, err := c.do(command...)
		for _, word := range words {
			if err == nil && !strings.Contains(string(v.Text), word) {
				err = fmt.Errorf("%v lacks %s", command, word)
			}
		}
		return err
	})
}

// client follows MOVED.
type client struct {
	home  string
	conns map[string]*connection
}

type connection struct {
	net.Conn
	in *bufio.Reader
}

// refusal is an error reply.
type refusal string

func (r refusal) Error() string { return string(r) }

func (s *server) client() *client { return &client{s.address(), map[string]*connection{}} }

func (c *client) close() {
	for _, conn := range c.conns {
		conn.Close()
	}
}

func (c *client) do(args ...string) (v resp.Value, err error) {
	address := c.home
	for range 8 {
		if v, err = c.ask(address, args); err != nil || v.Err() == "" {
			return v, err
		}
		if !strings.HasPrefix(v.Err(), "MOVED ") {
			break
		}
		address = strings.Fields(v.Err())[2]
	}
	return v, refusal(v.Err())
}

func (c *client) ask(address string, args []string) (v resp.Value, err error) {
	if c.conns[address] == nil {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return v, err
		}
		c.conns[address] = &connection{conn, bufio.NewReader(conn)}
	}
	if v, err = c.conns[address].ask(args); err != nil {
		c.conns[address].Close()
		delete(c.conns, address)
	}
	return v, err
}

func (c *connection) ask(args []string) (v resp.Value, err error) {
	_ = c.SetDeadline(time.Now().Add(patience)) // Write reports a closed connection
	if _, err := c.Write(resp.AppendCommandString(nil, args...)); err != nil {
		return v, err
	}
	var reply []byte
	var scanner resp.Scanner
	for done := false; !done; {
		line, err := c.in.ReadBytes('\n')
		if err == nil {
			_, done, err = scanner.Scan(line)
		}
		if err != nil {
			return v, err
		}
		reply = append(reply, line...)
	}
	v, _, err = resp.Decode(reply)
	return v, err
}
