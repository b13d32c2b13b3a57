package daemon

import (
	"io/fs"
	"log/slog"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/vfs"
)

// stuckDisk is a disk on which OpenNew blocks until free is closed, and then fails.
type stuckDisk struct {
	vfs.Disk
	asked, free chan struct{}
}

func (d stuckDisk) OpenNew(string, string) (vfs.File, error) {
	close(d.asked)
	<-d.free
	return nil, fs.ErrPermission
}

func TestOnlyARepeatedSIGINTInterruptsTheLastDump(t *testing.T) {
	cfg, err := config.Load(nil, nil, nil)
	require.NoError(t, err)
	log, sys := slog.New(slog.DiscardHandler), actor.New(actor.Options{})
	disk := stuckDisk{vfs.OS(t.TempDir()), make(chan struct{}), make(chan struct{})}
	loaded, signals := make(chan error), make(chan os.Signal)
	n := node.New(sys, cfg, node.Ports{Logger: log, Disk: disk, Loaded: func(err error) { loaded <- err }})
	require.NoError(t, <-loaded)
	sent := make(chan int, 1)
	go func() {
		signals <- syscall.SIGINT
		<-disk.asked
		for _, s := range []os.Signal{syscall.SIGTERM, syscall.SIGTERM, syscall.SIGINT} {
			signals <- s
		}
		sent <- 4
		signals <- syscall.SIGINT
	}()
	clock := time.Time{}
	now := func() time.Time {
		clock = clock.Add(repeatWindow)
		return clock
	}
	assert.Equal(t, exitForced, (&process{log: log, node: n, loaded: loaded, now: now, signals: signals}).wait())
	select {
	case <-sent:
	default:
		assert.Fail(t, "an earlier signal ended the stop")
	}
	close(disk.free)
	sys.Stop()
}

// A terminal sends SIGINT to all processes of a command, and npm and others pass theirs on.
func TestAnEchoOfSIGINTDoesNotHurry(t *testing.T) {
	var i interrupts
	now := time.Now()
	assert.False(t, i.forcesExit(syscall.SIGINT, now))
	assert.False(t, i.forcesExit(syscall.SIGINT, now.Add(repeatWindow-1)))
	assert.True(t, i.forcesExit(syscall.SIGINT, now.Add(repeatWindow)))
}
