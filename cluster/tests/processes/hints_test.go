//go:build processes

package processes

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/importer"
)

// deployAtFollower starts three replicated nodes in memory, whose entry is a follower.
func deployAtFollower(b *testing.B, settings ...string) *deployment {
	d := deployDuva(b, "replicated", append(settings, "--storage", "memory"))
	d.entry = d.addresses[(slices.Index(d.addresses, d.entry)+1)%3]
	d.order(d.entry, "SET", "begin", "1")
	return d
}

// BenchmarkHitsAtAFollower is BenchmarkHitRate for a standalone server, and for a follower with all clients.
func BenchmarkHitsAtAFollower(b *testing.B) {
	for _, policy := range []string{"allkeys-lru", "allkeys-lfu"} {
		b.Run(policy, func(b *testing.B) {
			settings := []string{"--maxmemory", strconv.Itoa(*pressureLimit), "--maxmemory-policy", policy}
			compareHitRates(b, "equal", map[string][]string{
				"standalone": {deployDuva(b, "alone", settings).entry},
				"follower":   {deployAtFollower(b, settings...).entry},
			})
		})
	}
}

// BenchmarkSharedReads compares the processor time of all nodes for a GET at a follower with that under the policy
// noeviction, which shares no reads. The keys are equally popular, which makes the longest lists.
//
// These ratios vary by more than the sharing costs. So it also reports the additional time of the other follower, which
// only receives the lists, as a percentage of the time of all nodes.
func BenchmarkSharedReads(b *testing.B) {
	d := deployAtFollower(b, "--maxmemory", "1gb")
	for field(textOf(d.entry, "INFO", "stats"), "total_commands_processed") < 600_000 { // then 95 % of the keys exist
		d.run(workload{"fill", 50, 16, 10, 64}, time.Second)
	}
	otherMicros := func() (sum float64) {
		facts := importer.Facts(textOf(d.addresses[(slices.Index(d.addresses, d.entry)+1)%3], "INFO", "cpu"))
		for _, name := range []string{"used_cpu_user", "used_cpu_sys"} {
			seconds, err := strconv.ParseFloat(facts[name], 64)
			require.NoError(b, err)
			sum += 1e6 * seconds
		}
		return sum
	}
	for _, w := range readLoads[:2] {
		b.Run(w.name, func(b *testing.B) {
			other := map[string]float64{}
			micros := func(policy string) float64 {
				d.order(d.entry, "CONFIG", "SET", "maxmemory-policy", policy)
				before, served := otherMicros(), d.served()
				all := d.run(w, *costTime).micros
				other[policy] = (otherMicros() - before) / float64(d.served()-served)
				return all
			}
			ratios := map[string][]float64{}
			for range *costRounds {
				lru, none, lfu := micros("allkeys-lru"), micros("noeviction"), micros("allkeys-lfu")
				for unit, value := range map[string]float64{
					"cpu-us": none, "lru/none": lru / none, "lfu/none": lfu / none,
					"lru-receiver-%": 100 * (other["allkeys-lru"] - other["noeviction"]) / none,
					"lfu-receiver-%": 100 * (other["allkeys-lfu"] - other["noeviction"]) / none,
				} {
					ratios[unit] = append(ratios[unit], value)
				}
			}
			for unit, all := range ratios {
				slices.Sort(all)
				b.ReportMetric(all[len(all)/2], unit)
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}
