//go:build processes

package processes

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// BenchmarkCounts counts the work of three sharded nodes for each request, including their periodic work.
// Counts show changes that are too small for BenchmarkCost. System calls and instructions need perf, and the right to
// use it. The kernel copies twice for each byte on the loopback device. The counts of that
// device include the client and all other programs.
//
//	go test -tags processes ./cluster/tests/processes -run - -benchtime 1x -bench Counts
func BenchmarkCounts(b *testing.B) {
	set, large, get, lone := writeLoads[0], writeLoads[4], readLoads[0], readLoads[2]
	for _, tt := range []struct {
		name, settings string
		loads          []workload
	}{
		{"shards=3", "--storage memory --shards 3", []workload{set}},
		{"shards=12", "--storage memory", []workload{set, get, lone, large}},
		{"shards=48", "--storage memory --shards 48", []workload{set}},
		{"lease", "--storage memory --reads lease", []workload{get}},
		{"everysec", "--fsync everysec", []workload{set}},
		{"always", "--fsync always", []workload{set}},
	} {
		b.Run(tt.name, func(b *testing.B) {
			d := deployDuva(b, "sharded", strings.Fields(tt.settings))
			for _, w := range tt.loads {
				b.Run(w.name, func(b *testing.B) {
					d.count(w) // warms the nodes up
					for unit, n := range d.count(w) {
						b.ReportMetric(n/countedRequests, unit)
					}
					b.ReportMetric(0, "ns/op")
				})
			}
		})
	}
}

const countedRequests = 50_000

// count runs a workload, and returns the growth of the counters by their units.
func (d *deployment) count(w workload) map[string]float64 {
	args := d.clients(w, countedRequests)[0].Args
	const events = "raw_syscalls:sys_enter,instructions"
	if exec.Command("perf", "stat", "-e", events, "true").Run() == nil {
		pids := fmt.Sprintf("%d,%d,%d", d.procs[0].Pid(), d.procs[1].Pid(), d.procs[2].Pid())
		args = append([]string{"perf", "stat", "-x,", "-e", events, "-p", pids, "--"}, args...)
	}
	before := d.counters()
	out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	require.NoError(d.t, err, "%s", out)
	require.Contains(d.t, string(out), `"rps"`)
	counts := d.counters()
	for unit := range counts {
		counts[unit] -= before[unit]
	}
	addCounters(counts, string(out))
	return counts
}

// counters returns the sums of the counters of all nodes.
func (d *deployment) counters() map[string]float64 {
	counts := map[string]float64{
		"loopback-B": float64(numbersIn(d.t, "/sys/class/net/lo/statistics/tx_bytes")[0]),
		"packets":    float64(numbersIn(d.t, "/sys/class/net/lo/statistics/tx_packets")[0]),
	}
	for i, at := range d.addresses {
		addCounters(counts, textOf(at, "INFO", "all")+textOf(at, "CLUSTER", "INFO")+textOf(at, "MEMORY", "MALLOC-STATS"))
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", d.procs[i].Pid()))
		require.NoError(d.t, err)
		for _, name := range threads {
			numbers := numbersIn(d.t, name)
			counts["cpu-us"] += float64(numbers[0]) / 1e3
			counts["wake-ups"] += float64(numbers[2])
		}
	}
	return counts
}

// addCounters adds the counters that appear in the output of a node or of perf.
func addCounters(counts map[string]float64, text string) {
	for unit, pattern := range map[string]string{
		"actor-messages": `actor_messages:(\d+)`,
		"frames":         `cluster_stats_messages_sent:(\d+)`,
		"allocated-B":    `since the start: (\d+) bytes`,
		"allocations":    `since the start: \d+ bytes, (\d+)`,
		"syscalls":       `(\d+),,raw_syscalls`,
		"instructions":   `(\d+),,instructions`,
	} {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, 1) {
			n, _ := strconv.ParseFloat(match[1], 64)
			counts[unit] += n
		}
	}
}
