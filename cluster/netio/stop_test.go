package netio

import (
	"io"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/vfs"
)

func TestShutdownAnswersAPopThatWaitsForTheLog(t *testing.T) {
	onBothPaths(t, func(t *testing.T, network string) {
		cfg, err := config.Load(strings.Fields("--port 0 --appendonly yes --fsync always"), nil, nil)
		require.NoError(t, err)
		log := slog.New(slog.DiscardHandler)
		sys := actor.New(actor.Options{Logger: log})
		defer sys.Stop()
		disk, loaded := &haltingDisk{Disk: vfs.OS(t.TempDir()), halted: make(chan struct{})}, make(chan error, 1)
		ports := node.Ports{Disk: disk, Logger: log, Loaded: func(err error) { loaded <- err }}
		j, err := cluster.StartJournal(sys, cfg, cluster.JournalPorts{Node: ports, Disk: disk})
		require.NoError(t, err)
		defer j.Close("the test ends")
		require.NoError(t, <-loaded)
		listeners := listen(t, network, cfg, log)
		n := &testNode{t: t, network: network, addr: listeners.Addrs()[0], server: NewServer(j.Node, listeners, log)}
		var wg sync.WaitGroup
		defer wg.Wait()
		wg.Go(n.server.Serve)

		worker, idle, producer := n.dial(), n.dial(), n.dial()
		worker.send(request("BRPOP", "jobs", "0"))
		idle.send(request("BRPOP", "other", "0") + request("PING"))
		n.until("both wait", func() bool { return strings.Contains(n.ask("INFO", "clients"), "blocked_clients:2") })
		disk.armed.Store(true)
		producer.send(request("LPUSH", "jobs", "the job"))
		<-disk.halted
		wg.Go(func() { n.server.Shutdown(patience) })
		assert.Empty(t, idle.rest())
		<-disk.halted
		assert.Equal(t, request("jobs", "the job"), worker.rest())
		assert.Equal(t, ":1\r\n", producer.rest())
	})
}

// haltingDisk stops in the write of "the job" until the test has received from halted twice.
type haltingDisk struct {
	vfs.Disk
	armed  atomic.Bool
	halted chan struct{}
}

func (d *haltingDisk) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := d.Disk.Open(name, mode)
	if err != nil {
		return nil, err
	}
	return haltingFile{f, d}, nil
}

type haltingFile struct {
	vfs.File
	disk *haltingDisk
}

func (f haltingFile) WriteAt(p []byte, off int64) (int, error) {
	if strings.Contains(string(p), "the job") && f.disk.armed.Swap(false) {
		f.disk.halted <- struct{}{}
		f.disk.halted <- struct{}{}
	}
	return f.File.WriteAt(p, off)
}

// Input for a closed socket causes a reset, which would discard the replies that the kernel has not sent yet.
func TestShutdownWaitsUntilASlowClientHasItsReplies(t *testing.T) {
	if !haveRaw {
		t.Skip("this system does not tell how many bytes a socket has not sent")
	}
	for _, network := range []string{"tcp", "loop"} {
		n := startNode(t, network)
		job := strings.Repeat("j", 1<<20)
		n.ask("LPUSH", "jobs", job)
		worker, idle := n.dial(), n.dial()
		idle.id()
		worker.send(request("RPOP", "jobs"))
		worker.begins()
		var wg sync.WaitGroup
		wg.Go(func() { n.server.Shutdown(patience) })
		idle.ended()
		for got := int64(0); got < int64(len(job)); got += 4096 {
			_, _ = worker.Write([]byte(request("PING"))) // it fails once the whole reply has arrived
			_, err := io.CopyN(io.Discard, worker.in, 4096)
			require.NoError(t, err, "after %d bytes", got)
		}
		wg.Wait()
		n.control = nil
	}
}
