//go:build processes

package processes

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// A cluster imports the keys of a redis-server whose clients write all the time, and loses a node meanwhile. Each write counts, so a
// write that is lost or runs twice leaves another value.
func TestProcessesImport(t *testing.T) {
	const keys = 40
	s := startServers(t, 3)
	source := porttest.Free(t, 1)[0]
	redis := exec.Command(redistest.Redis(t), "--port", strconv.Itoa(source), "--save", "", "--dir", t.TempDir())
	proctest.StartServer(t, redis)
	at := porttest.Address(source)
	s.order(at, "SET", "first", "1")
	var from, to = newClient(s, 0), newClient(s, 0)
	defer from.close()
	defer to.close()
	node := s.addresses[0]
	s.order(node, "IMPORT", "FROM", "127.0.0.1", strconv.Itoa(source))

	written := make(chan int)
	go func() {
		c := newClient(s, 0)
		defer c.close()
		for n := 0; ; n++ {
			i := strconv.Itoa(n % keys)
			for _, args := range [][]string{{"INCR", "counter:" + i}, {"RPUSH", "list:" + i, strconv.Itoa(n)}, {"RENAME", "list:" + i, "renamed:" + i}, {"RENAME", "renamed:" + i, "list:" + i}} {
				if v, _, err := c.ask(at, args...); err != nil || v.Err() != "" { // FINISH
					written <- n
					return
				}
			}
		}
	}()
	status := func(text string) bool { return strings.Contains(to.text(node, "IMPORT", "STATUS"), text) }
	s.await(func() bool { return status("state:following") }, "the import does not follow")
	s.kill(2)
	s.await(func() bool {
		_, _, _ = to.ask(node, "IMPORT", "FINISH", "1500") // fails until the shards have leaders
		return status("state:finished")
	}, "the import does not finish")
	t.Logf("%d rounds of writes", <-written)

	for i := range keys {
		for _, args := range [][]string{{"GET", fmt.Sprint("counter:", i)}, {"LRANGE", fmt.Sprint("list:", i), "0", "-1"}, {"EXISTS", fmt.Sprint("renamed:", i)}} {
			want, _, err := from.ask(at, args...)
			require.NoError(t, err)
			s.await(func() bool { return to.follow(args...) == want.String() }, "%v does not become %s", args, want)
		}
	}
}

// follow returns the reply to a command from the server to which MOVED leads, or an earlier one that may read the key.
func (c *client) follow(args ...string) string {
	v, _, err := c.ask(c.at, args...)
	if fields := strings.Fields(v.Err()); err == nil && len(fields) == 3 && fields[0] == "MOVED" {
		v, _, err = c.ask(fields[2], args...)
	}
	if err != nil {
		return err.Error()
	}
	return v.String()
}
