//go:build processes && clients

package processes

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp/proctest"
)

var (
	soakTime  = flag.Duration("soak.time", time.Hour, "duration of BenchmarkSoak")
	soakDelay = flag.Duration("soak.delay", 2*time.Millisecond, "delay between its nodes, in each direction")
	soakProcs = flag.Int("soak.procs", 16, "GOMAXPROCS of its nodes")
)

const (
	soakFaults  = 24 // each quarter of the run has the same six
	soakSamples = 10 // between two faults
	soakBackups = 3  // that are kept

	// In a shorter run, a quarter may not span the time between two snapshots, so growth is only reported.
	soakLevelTime = 30 * time.Minute
)

// BenchmarkSoak runs applications on three full, distant replicated nodes behind HAProxy, with scheduled backups. Two
// nodes are killed or restarted in turn, as leaders and as followers. It fails if an invariant of an application
// breaks, if a replica needs a repair, or if the last quarter needs more resources than the third.
//
//	go test -tags processes,clients ./cluster/tests/processes -run - -bench Soak -timeout 0 -soak.time 1h
func BenchmarkSoak(b *testing.B) {
	db, settings := startCounters(b, "follow log verify 10")
	backups, period := b.TempDir(), *soakTime/soakFaults
	s := &soak{B: b, db: db, trio: newTrio(b, append(settings,
		"--maxmemory", "64mb", "--maxmemory-policy", "volatile-lhd", "--http-pprof", "yes",
		"--backup-to", backups, "--backup-every", fmt.Sprint(1+int(period.Seconds()/2)),
		"--backup-keep", fmt.Sprint(soakBackups), "--backup-keep-days", "0")...)}
	b.Setenv("GOMAXPROCS", strconv.Itoa(*soakProcs))
	s.settings = append(s.settings, "--threads", strconv.Itoa(*soakProcs)) // else a calm node uses only one
	links := s.separate(*soakDelay)
	s.setUp(s.startAll)
	s.followCounters(db)
	s.balancer, s.samples = s.startHAProxy(b).address, make([][]float64, len(resources))
	s.apps = []*soakApp{s.catalogue(), s.pages(), s.jobs(), s.limiter(), s.lock(), s.news(), s.rows(db), s.ledger()}

	stop := s.startClients()
	defer stop()
	for fault := range soakFaults {
		s.survive(fault, period)
	}
	stop()

	b.ReportMetric(0, "ns/op")
	for _, app := range s.apps {
		b.ReportMetric(float64(app.checks.Load()), app.name)
		if app.finally != nil {
			app.finally(s.connect())
		}
	}
	b.ReportMetric(float64(s.interruptions.Load()), "interruptions")
	b.ReportMetric(s.metric("redis_evicted_keys_total"), "evictions")
	for i, link := range links {
		s.checkNode(i)
		assert.Positive(b, link.carried.Load(), "the others reach node %d without the delay", i)
	}
	digests := s.figure(0, "replica_digests")
	assert.Positive(b, digests, "the replicas were never compared")
	b.ReportMetric(digests, "digests")
	s.checkLevels()
	s.checkBackups(backups)
}

// soak is a run of BenchmarkSoak. Node 0 runs throughout.
type soak struct {
	*testing.B
	*trio
	db            *pgtest.Server
	balancer      string
	apps          []*soakApp
	interruptions atomic.Int64
	samples       [][]float64 // by resource
}

// soakApp is an application with an invariant.
type soakApp struct {
	name    string
	clients []soakStep
	checks  atomic.Int64           // of the invariant, so far
	finally func(*proctest.Client) // runs when the clients have ended; it may be nil
}

// soakStep is what a client does again and again. n counts the steps of its connection.
type soakStep func(c *proctest.Client, n int) error

func (s *soak) connect() *proctest.Client { return proctest.Connect(s, "tcp", s.addresses[0]) }

func (s *soak) startClients() (stop func()) {
	running, cancel := context.WithCancel(s.Context())
	var all sync.WaitGroup
	for _, app := range s.apps {
		for _, step := range app.clients {
			all.Go(func() {
				for running.Err() == nil {
					if err := s.converse(running, step); isInterruption(err) {
						s.interruptions.Add(1)
						pause(100 * time.Millisecond)
					} else if err != nil {
						s.Errorf("%s, at %s: %v", app.name, time.Now().Format(time.StampMilli), err)
						return
					}
				}
			})
		}
	}
	return func() {
		cancel()
		all.Wait()
	}
}

// converse takes steps on one connection. That ends after a while, or all clients would gather at node 0.
func (s *soak) converse(running context.Context, step soakStep) error {
	const steps = 500
	c, err := proctest.Dial("tcp", s.balancer)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(running, func() { c.Close() })()
	for n := 0; n < steps && err == nil; n++ {
		err = step(c, n)
	}
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// isInterruption reports whether the end or the start of a node explains an error. It does not explain a timeout.
func isInterruption(err error) bool {
	if reply, ok := errors.AsType[proctest.ReplyError](err); ok {
		code, _, _ := strings.Cut(string(reply), " ")
		return slices.Contains([]string{"UNKNOWN", "CLUSTERDOWN", "LOADING"}, code)
	}
	ends := []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE}
	return slices.ContainsFunc(ends, func(end error) bool { return errors.Is(err, end) })
}

// survive takes a node down for a tenth of a period. Afterwards all applications and the backups must go on.
func (s *soak) survive(fault int, period time.Duration) {
	const lastBackup = "duva_backup_last_success_timestamp_seconds"
	end, leader, victim := time.Now().Add(period), fault%3, 1+fault%2
	s.await(func() bool {
		_, _ = proctest.Ask(s.addresses[leader], "CLUSTER", "FAILOVER")
		return masterAt(s.addresses[0]) == proxied(s.addresses[leader])
	}, "node %d does not become the leader", leader)
	pause(period / 10)
	s.checkNode(victim)
	s.end(victim, []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM}[fault%2])
	pause(period / 10)
	s.startNode(victim)
	s.awaitWhole()

	backup := s.metric(lastBackup)
	for left := soakSamples; left > 0 && !s.Failed(); left-- {
		pause(time.Until(end) / time.Duration(left))
		for i, r := range resources {
			s.samples[i] = append(s.samples[i], r.measure(s))
		}
	}
	require.False(s, s.Failed(), "in fault %d, with node %d as leader, and node %d down", fault, leader, victim)
	s.await(func() bool { return s.metric(lastBackup) > backup }, "no backup follows fault %d", fault)
	for _, app := range s.apps {
		checks := app.checks.Load()
		s.await(func() bool { return app.checks.Load() > checks }, "no %s follow fault %d", app.name, fault)
	}
}

// checkNode checks the counters that end with the process of a node.
func (s *soak) checkNode(i int) {
	assert.Zero(s, s.originFigure(i, "wrong"), "verify has found a wrong row at node %d", i)
	assert.Zero(s, s.figure(i, "replica_repairs"), "a replica of node %d has needed a repair", i)
}

// figure returns a field of INFO duva.
func (s *soak) figure(i int, name string) float64 {
	return s.numberIn(textOf(s.addresses[i], "INFO", "duva"), "\n"+name+":")
}

func (s *soak) metric(name string) float64 { return s.numberAt("/metrics", "\n"+name+" ") }

// numberAt returns the number behind a label in a page of node 0.
func (s *soak) numberAt(path, label string) float64 { return s.numberIn(string(s.get(0, path)), label) }

func (s *soak) numberIn(text, label string) (n float64) {
	_, rest, _ := strings.Cut(text, label)
	_, err := fmt.Sscan(rest, &n)
	require.NoError(s, err, label)
	return n
}

// resources are those of node 0, and the sessions of all nodes in the database.
// Each may grow by a twentieth and its slack.
var resources = []struct {
	unit       string
	percentile int // of the samples of a quarter
	slack      float64
	measure    func(*soak) float64
}{
	{"resident-MB", 50, 2, func(s *soak) float64 { return s.metric("redis_memory_used_rss_bytes") / 1e6 }},
	{"goroutines", 50, 3, func(s *soak) float64 { return s.numberAt("/debug/pprof/goroutine?debug=1", "total ") }},
	{"disk-MB", 90, 16, func(s *soak) float64 { return bytesIn(s.home(0)) / 1e6 }}, // it falls at each snapshot
	{"files", 50, 3, func(s *soak) float64 {
		open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", s.procs[0].Pid()))
		require.NoError(s, err)
		return float64(len(open))
	}},
	{"sessions", 90, 2, func(s *soak) float64 { // their number depends on which nodes have led
		return s.numberIn(s.db.SQL("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'duva'"), "")
	}},
}

func (s *soak) checkLevels() {
	for i, r := range resources {
		var levels []float64
		for quarter := range slices.Chunk(s.samples[i], soakFaults*soakSamples/4) {
			slices.Sort(quarter)
			levels = append(levels, quarter[len(quarter)*r.percentile/100])
		}
		s.Logf("%s in each quarter: %.0f", r.unit, levels)
		s.ReportMetric(levels[3], r.unit)
		assert.Positive(s, levels[3], r.unit)
		if *soakTime >= soakLevelTime {
			assert.LessOrEqual(s, levels[3], 1.05*levels[2]+r.slack, r.unit)
		}
	}
}

// checkBackups ends the cluster, and starts a server from its last backup.
func (s *soak) checkBackups(dir string) {
	s.killTogether()
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	require.NoError(s, err)
	assert.LessOrEqual(s, len(files), 2*(soakBackups+1), "each has a manifest, and one may be in flight: %q", files)
	restored := startStandalone(s, "--restore-from", dir)
	restored.until(func() error { // the index is built in the background
		v, err := proctest.Ask(restored.addresses[0], countProducts...)
		if err == nil && v.List[0].Int != soakProducts {
			err = fmt.Errorf("the backup has %d products", v.List[0].Int)
		}
		return err
	})
}
