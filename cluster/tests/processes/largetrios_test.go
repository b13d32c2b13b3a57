//go:build processes

package processes

import (
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// loseDisk kills a server and empties its directory.
func (s *servers) loseDisk(i int) {
	s.kill(i)
	require.NoError(s.t, os.RemoveAll(s.home(i)))
	require.NoError(s.t, os.Mkdir(s.home(i), 0o700))
}

// largeDuva is a largeTrio of replicated nodes. The first leader is restarted, and then replaced by a fourth node.
type largeDuva struct {
	*servers
	first int // that leader
}

func newLargeDuva(b *testing.B, maxMemoryMB int) *largeDuva {
	d := &largeDuva{servers: newServers(b, 4)}
	d.settings = []string{
		"--replicated", "--join", strings.Join(d.addresses[:3], ","), "--maxmemory", strconv.Itoa(maxMemoryMB) + "mb",
	}
	return d
}

func (d *largeDuva) stays() int     { return (d.first + 1) % 3 }
func (d *largeDuva) target() string { return d.addresses[d.stays()] }

func (d *largeDuva) renew() {
	for i := range d.procs {
		d.loseDisk(i)
	}
	for i := range 3 {
		d.start(i)
	}
	for i := range 3 {
		d.awaitReady(i)
	}
	d.awaitReplicasOf(0)
	d.first = (&distantTrio{servers: d.servers}).leader()
}

func (d *largeDuva) awaitReplicasOf(i int) {
	d.await(func() bool {
		info := d.reply(i, "INFO", "cluster")
		return field(info, "cluster_known_nodes") == 3 && field(info, "cluster_moves") == 0
	}, "the nodes do not get their replicas")
}

func (d *largeDuva) restart() {
	d.end(d.first, syscall.SIGTERM)
	d.start(d.first)
	d.awaitReady(d.first)
}

func (d *largeDuva) replace() {
	d.loseDisk(d.first)
	d.start(3)
	d.order(d.target(), "CLUSTER", "FORGET", d.addresses[d.first])
	d.awaitReady(3)
	d.awaitReplicasOf(3)
}

func (d *largeDuva) backUp(file string) {
	f, err := os.Create(file)
	require.NoError(d.t, err)
	defer f.Close()
	d.transfer(http.MethodGet, "/api/backup", nil, f)
	require.NoError(d.t, f.Sync())
}

func (d *largeDuva) restore(file string) {
	f, err := os.Open(file)
	require.NoError(d.t, err)
	d.transfer(http.MethodPut, "/api/restore", f, io.Discard) // which closes the file
}

func (d *largeDuva) transfer(method, path string, from io.Reader, to io.Writer) {
	r, err := http.NewRequest(method, "http://"+d.web[d.stays()]+path, from)
	require.NoError(d.t, err)
	r.SetBasicAuth("default", "any")
	reply, err := http.DefaultClient.Do(r)
	require.NoError(d.t, err)
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(reply.Body)
		d.t.Fatalf("%s: %s: %s", path, reply.Status, text)
	}
	_, err = io.Copy(to, reply.Body)
	require.NoError(d.t, err)
}

// largeRedis is a largeTrio of a master and two replicas without append-only files. A replica is restarted and
// replaced. A restore needs a restart of the master.
type largeRedis struct{ *servers }

func newLargeRedis(b *testing.B) largeRedis {
	r := largeRedis{newServers(b, 3)}
	r.bin = os.Getenv("REDIS8")
	require.NotEmpty(b, r.bin, "set REDIS8 to the program redis-server of Redis 8.8")
	return r
}

func (r largeRedis) target() string { return r.addresses[0] }

// launch starts servers, and waits until the replicas among them follow. They save only at their end.
func (r largeRedis) launch(all ...int) {
	host, master, _ := net.SplitHostPort(r.target())
	for _, i := range all {
		_, port, _ := net.SplitHostPort(r.addresses[i])
		args := []string{r.bin, "--bind", host, "--port", port, "--dir", r.home(i), "--logfile", "messages",
			"--save", "86400 1", "--repl-backlog-size", "64mb", "--repl-diskless-sync-max-replicas", "1"}
		if i > 0 {
			args = append(args, "--replicaof", host, master)
		}
		r.procs[i] = r.spawn(i, args)
		if i == 0 {
			r.reply(0, "DBSIZE")
		}
	}
	lacksLink := func(address string) bool { return !strings.Contains(replicationAt(address), "master_link_status:up") }
	r.await(func() bool { return !slices.ContainsFunc(r.addresses[1:], lacksLink) }, "a replica does not follow")
}

func (r largeRedis) renew() {
	for i := range r.procs {
		r.loseDisk(i)
	}
	r.launch(0, 1, 2)
}

func (r largeRedis) restart() {
	r.end(2, syscall.SIGTERM)
	r.launch(2)
}

func (r largeRedis) replace() {
	r.loseDisk(2)
	r.launch(2)
}

func (r largeRedis) backUp(file string) {
	r.reply(0, "BGSAVE")
	r.until(func() error { return os.Rename(filepath.Join(r.home(0), "dump.rdb"), file) })
}

func (r largeRedis) restore(file string) {
	r.killTogether()
	require.NoError(r.t, os.Rename(file, filepath.Join(r.home(0), "dump.rdb")))
	r.launch(0, 1, 2)
}
