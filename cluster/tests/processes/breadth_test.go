//go:build processes

package processes

import (
	"maps"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/redistest"
)

// BenchmarkBreadth compares the CPU time of all nodes with that of Redis 8.8, for what applications send besides GET
// and SET. Replicated nodes stand beside a master with two replicas and the same fsync policy. The servers take turns,
// and a figure is the median of the rounds. The row "all" has the geometric mean and the worst ratio of its setup.
//
//	go test -tags processes ./cluster/tests/processes -run - -benchtime 1x -timeout 1h -bench Breadth
func BenchmarkBreadth(b *testing.B) {
	memory, everysec, always := storages[0], storages[1], storages[2]
	for _, setup := range []struct {
		name, mode  string
		duva, redis []string
	}{
		{"standalone", "alone", nil, nil},
		{"cache", "alone",
			[]string{"--maxmemory", "4gb", "--maxmemory-policy", "allkeys-lhd", "--compression", "yes"},
			[]string{"--maxmemory", "4gb", "--maxmemory-policy", "allkeys-lru"}},
		{"log", "alone", everysec.duva, everysec.redis},
		{"replicated", "replicated", always.duva, always.redis},
		{"in-memory", "replicated", memory.duva, memory.redis},
	} {
		b.Run(setup.name, func(b *testing.B) {
			ours, theirs := deployDuva(b, setup.mode, setup.duva), deployRedis(b, setup.mode, setup.redis)
			ratios := map[string]float64{}
			for _, u := range usages() {
				b.Run(u.name, func(b *testing.B) { ratios[u.name] = compareUsage(b, u, ours, theirs) })
			}
			if setup.duva == nil {
				ours, theirs = deployWithTLS(b, porttest.Program(b)), deployWithTLS(b, redistest.Redis(b))
				for _, u := range connectionUsages() {
					name := "tls-" + u.name
					b.Run(name, func(b *testing.B) { ratios[name] = compareUsage(b, u, ours, theirs) })
				}
			}
			b.Run("all", func(b *testing.B) { summarizeRatios(b, slices.Collect(maps.Values(ratios))) })
		})
	}
}

// compareUsage reports the cost of a usage, and returns our CPU time relative to theirs.
func compareUsage(b *testing.B, u usage, ours, theirs *deployment) float64 {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // the clients take one core, as those of redis-benchmark
	for _, d := range []*deployment{ours, theirs} {
		u.prepare(b, d)
		if policy := d.startedWith("--maxmemory-policy"); policy != "" {
			require.Contains(b, textOf(d.entry, "INFO", "memory"), "maxmemory_policy:"+policy)
		}
		u.measure(b, d, *costTime/2)
	}
	var micros, times, rates []float64
	for range *costRounds {
		our, their := u.measure(b, ours, *costTime), u.measure(b, theirs, *costTime)
		micros = append(micros, our.micros)
		times, rates = append(times, our.micros/their.micros), append(rates, our.rate/their.rate)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(micros), "cpu-us")
	b.ReportMetric(median(times), "cpu/redis")
	b.ReportMetric(median(rates), "rate/redis")
	return median(times)
}

func median(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }

func summarizeRatios(b *testing.B, ratios []float64) {
	if len(ratios) == 0 {
		b.Skip("-bench has selected no row")
	}
	var logs float64
	for _, ratio := range ratios {
		logs += math.Log(ratio)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(len(ratios)), "rows")
	b.ReportMetric(math.Exp(logs/float64(len(ratios))), "mean")
	b.ReportMetric(slices.Max(ratios), "worst")
}
