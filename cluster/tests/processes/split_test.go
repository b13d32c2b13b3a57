//go:build processes

package processes

import (
	"flag"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/persist"
	"duva/resp/proctest"
)

var splitMegabytes = flag.Int("split.mb", 1000, "size of the shard in BenchmarkSplit")

// Each round marks four shards, and kills one, two or all servers as soon as the first children exist.
func TestProcessesAreKilledDuringSplits(t *testing.T) {
	t.Parallel()
	s := startServers(t, 3)
	s.fill(*fill)
	l := startLoad(s, *rate)
	c := newClient(s, 0)
	defer c.close()
	for round := range 3 {
		for shard := 4 * round; shard < 4*round+4; shard++ {
			s.await(func() bool {
				v, _, _ := c.ask(s.addresses[0], "CLUSTER", "SPLIT", strconv.Itoa(shard), "FORCE")
				return string(v.Text) == "OK" || strings.Contains(string(v.Text), "has split")
			}, "shard %d is not marked", shard)
		}
		s.await(func() bool {
			return int(field(c.text(s.addresses[0], "CLUSTER", "INFO"), "cluster_shards")) > 12+4*round
		}, "no shard splits")
		for i := range round + 1 {
			s.kill(i)
		}
		for i := range round + 1 {
			s.start(i)
		}
		s.awaitInfo("cluster_shards:"+strconv.Itoa(16+4*round), "cluster_shards_splitting:none")
		l.awaitProgress()
	}
	l.end()
}

// BenchmarkSplit fills the first of two shards with values of 1 KB, and splits it while clients write 1,000 keys a
// second. It reports their latencies for both shards, from the command until the children have snapshots, and for as
// long afterwards.
func BenchmarkSplit(b *testing.B) {
	defer func(usual time.Duration) { *proctest.Patience = usual }(*proctest.Patience)
	*proctest.Patience = 5 * time.Minute
	for _, storage := range []string{"disk", "memory"} {
		b.Run(storage, func(b *testing.B) {
			s := newServers(b, 3)
			s.settings = []string{"--shards", "2", "--storage", storage, "--join", strings.Join(s.addresses, ",")}
			for i := range 3 {
				s.start(i)
			}
			s.awaitInfo("cluster_known_nodes:3", "cluster_size:2", "cluster_moves:0")
			s.fillLowerHalf(*splitMegabytes)
			pause(10 * time.Second) // for the snapshots of the fill
			l := startLoad(s, 1000)
			pause(time.Second)
			l.report(nil)

			began := time.Now()
			s.order(s.addresses[0], "CLUSTER", "SPLIT", "0")
			s.awaitInfo("cluster_shards:3", "cluster_moves:0")
			s.awaitSnapshots()
			b.ReportMetric(time.Since(began).Seconds(), "s")
			reportWaits(b, "own", l.report(func(w *writer) bool { return inLowerHalf(w.tag) }))
			reportWaits(b, "other", l.report(func(w *writer) bool { return !inLowerHalf(w.tag) }))
			pause(time.Since(began))
			reportWaits(b, "calm", l.report(nil))
			l.end()
		})
	}
}

func inLowerHalf(tag int) bool { return cache.Slot([]byte(key(tag, ""))) < cache.MaxShards/2 }

func (s *servers) fillLowerHalf(megabytes int) {
	c, value := newClient(s, 0), randomValue(1000)
	defer c.close()
	for n, tag := 0, 0; n < megabytes*1000; tag = (tag + 1) % tags {
		if !inLowerHalf(tag) {
			continue
		}
		args := []string{"MSET"}
		for ; len(args) < 1000; n++ {
			args = append(args, key(tag, strconv.Itoa(n)), value)
		}
		for out := refused; out != done; {
			_, out = c.do(tag, args...)
		}
	}
}

// awaitSnapshots waits until no server has a snapshot of shard 0, which goes when its children have theirs.
func (s *servers) awaitSnapshots() {
	files := filepath.Join(s.dir, "*", filepath.Dir(persist.SnapName(1, 0, 0)), "*")
	s.await(func() bool {
		left, _ := filepath.Glob(files)
		return len(left) == 0
	}, "the parent keeps its snapshots")
}

func reportWaits(b *testing.B, name string, s summary) {
	b.ReportMetric(s.p99.Seconds()*1000, name+"-p99-ms")
	b.ReportMetric(s.max.Seconds()*1000, name+"-max-ms")
	assert.Empty(b, s.failures)
}
