//go:build processes

package processes

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// servers are the processes of one cluster.
type servers struct {
	t         testing.TB
	owner     testing.TB // its end kills the processes; t may be a subtest of it
	bin       string
	dir       string
	addresses []string            // for clients, by server
	web       []string            // of /readyz, by server
	network   *network            // nil: all servers use the loopback address
	procs     []*proctest.Process // nil: the server does not run
	settings  []string            // of all servers
	reads     string
	settingUp bool // see setUp
}

func TestMain(m *testing.M) { porttest.Main(m) }

// startServers starts the servers of one cluster, and waits until it accepts writes.
func startServers(t testing.TB, n int) *servers {
	s := newServers(t, n)
	s.form(n)
	return s
}

func newServers(t testing.TB, n int) *servers {
	ports := porttest.Free(t, 2*n)
	s := prepare(t, n)
	for i := range n {
		s.addresses = append(s.addresses, porttest.Address(ports[i]))
		s.web = append(s.web, porttest.Address(ports[n+i]))
	}
	return s
}

// prepare makes a directory for each server.
func prepare(t testing.TB, n int) *servers {
	s := &servers{t: t, owner: t, bin: porttest.Program(t), dir: t.TempDir(), reads: "linearizable"}
	s.procs = make([]*proctest.Process, n)
	for i := range s.procs {
		require.NoError(t, os.Mkdir(s.home(i), 0o700))
	}
	return s
}

func (s *servers) home(i int) string { return filepath.Join(s.dir, "n"+strconv.Itoa(i)) }

// setUp runs the first start of servers without data. If a wait in it times out, CI repeats the test.
func (s *servers) setUp(start func()) {
	s.settingUp = true
	defer func() { s.settingUp = false }()
	start()
}

// form is join as the set-up of a test.
func (s *servers) form(n int) { s.setUp(func() { s.join(n) }) }

// join starts the first n servers as one cluster, and waits until each server leads some shards, which have all their
// replicas.
func (s *servers) join(n int) {
	for i := range n {
		s.start(i, "--join", strings.Join(s.addresses[:n], ","))
	}
	s.awaitWrites()
	s.awaitInfo("cluster_known_nodes:"+strconv.Itoa(n), "cluster_size:"+strconv.Itoa(n), "cluster_moves:0")
	for i := range n {
		s.awaitReady(i)
	}
	s.awaitShares(n)
}

// awaitShares waits until each of n servers leads its share of the shards. Until then DBSIZE and SCAN of a cluster client can miss
// the keys of a shard whose lead moves.
func (s *servers) awaitShares(n int) {
	const slots, shards = 16384, 12
	c := newClient(s, 0)
	defer c.close()
	s.await(func() bool {
		v, _, err := c.ask(c.at, "CLUSTER", "NODES")
		least, most := shards, 0
		for line := range strings.Lines(string(v.Text)) {
			led := 0
			for _, part := range strings.Fields(line)[8:] {
				first, last, _ := strings.Cut(part, "-")
				a, _ := strconv.Atoi(first)
				b, _ := strconv.Atoi(cmp.Or(last, first))
				led += b - a + 1
			}
			led = (led*shards + slots/2) / slots // shards, which have 1,365 or 1,366 slots
			least, most = min(least, led), max(most, led)
		}
		return err == nil && most > 0 && most-least <= 1
	}, "the leads are not shared by %d servers", n)
}

// awaitReplicas waits until all servers are members and have their replicas.
func (s *servers) awaitReplicas() {
	s.await(func() bool {
		v, err := proctest.Ask(s.addresses[0], "INFO", "cluster")
		info := string(v.Text)
		return err == nil && int(field(info, "cluster_known_nodes")) == len(s.procs) && field(info, "cluster_moves") == 0
	}, "the servers do not get their replicas")
}

// awaitInfo waits until CLUSTER INFO of the first server has all these fields.
func (s *servers) awaitInfo(fields ...string) {
	c := newClient(s, 0)
	defer c.close()
	s.await(func() bool {
		v, _, err := c.ask(c.at, "CLUSTER", "INFO")
		return err == nil && !slices.ContainsFunc(fields, func(f string) bool { return !strings.Contains(string(v.Text), f+"\r\n") })
	}, "CLUSTER INFO does not show %v", fields)
}

func (s *servers) start(i int, settings ...string) {
	host, port, _ := net.SplitHostPort(s.addresses[i])
	_, web, _ := net.SplitHostPort(s.web[i])
	args := append([]string{s.bin, "--bind", host, "--port", port, "--http-port", web, "--dir", s.home(i), "--logfile", "messages",
		"--protected-mode", "no", "--reads", s.reads, "--cluster"}, append(settings, s.settings...)...)
	if s.network != nil {
		args = append(s.network.enter(i), args...)
	}
	s.procs[i] = s.spawn(i, args)
}

// spawn starts a program that logs to the file messages in the directory of a server.
func (s *servers) spawn(i int, args []string) *proctest.Process {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = recommended.Environment(s.owner)
	return proctest.Start(s.owner, cmd, filepath.Join(s.home(i), "messages"))
}

// startStandalone starts a server that belongs to no cluster.
func startStandalone(t testing.TB, settings ...string) *servers {
	s := newServers(t, 1)
	_, port, _ := net.SplitHostPort(s.addresses[0])
	_, web, _ := net.SplitHostPort(s.web[0])
	args := []string{s.bin, "--port", port, "--http-port", web, "--dir", s.home(0), "--logfile", "messages"}
	s.procs[0] = s.spawn(0, append(args, settings...))
	s.setUp(func() { s.awaitReady(0) })
	return s
}

// kill ends a server as a crash of the process would.
func (s *servers) kill(i int) { s.end(i, syscall.SIGKILL) }

// end sends the signal to a server and waits until its process has ended.
func (s *servers) end(i int, with syscall.Signal) {
	if p := s.procs[i]; p != nil {
		_ = p.Stop(with)
		s.procs[i] = nil
	}
}

// setReads changes the setting reads of all servers, also for their next start.
func (s *servers) setReads(reads string) {
	s.reads = reads
	for _, a := range s.addresses {
		s.order(a, "CONFIG", "SET", "reads", reads)
	}
}

// order sends a command to a server until the reply is OK.
func (s *servers) order(server string, args ...string) {
	s.t.Helper()
	s.until(func() error {
		if v, err := proctest.Ask(server, args...); string(v.Text) != "OK" {
			return fmt.Errorf("%s replies %v to %v (error: %v)", server, v, args, err)
		}
		return nil
	})
}

// awaitWrites waits until each shard accepts writes.
func (s *servers) awaitWrites() {
	c := newClient(s, 0)
	defer c.close()
	for tag := range tags {
		s.await(func() bool {
			_, out := c.do(tag, "SET", key(tag, "begin"), "1")
			return out == done
		}, "a key with tag %d cannot be written", tag)
	}
}

// awaitReady waits until /readyz of a server answers 200.
func (s *servers) awaitReady(i int) {
	s.await(func() bool {
		reply, err := http.Get("http://" + s.web[i] + "/readyz")
		if err != nil {
			return false
		}
		reply.Body.Close()
		return reply.StatusCode == http.StatusOK
	}, "server %d does not become ready", i)
}

// await waits until the function is returns true. The other arguments describe a timeout.
func (s *servers) await(is func() bool, format string, args ...any) {
	s.t.Helper()
	s.until(func() error {
		if !is() {
			return fmt.Errorf(format, args...)
		}
		return nil
	})
}

// until waits until try succeeds. A server that has ended by itself fails the test at once, also during the set-up.
func (s *servers) until(try func() error) {
	s.t.Helper()
	wait := proctest.Await
	if s.settingUp {
		wait = proctest.AwaitSetUp
	}
	wait(s.t, func() error {
		for i, p := range s.procs {
			require.False(s.t, p != nil && p.Ended(), "server %d has ended by itself", i)
		}
		return try()
	})
}

// pause paces a load or a fault. To wait for a condition, use await.
func pause(d time.Duration) { <-time.After(d) }
