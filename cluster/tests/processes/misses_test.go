//go:build processes

package processes

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
	"duva/cluster/tests/porttest"
	"duva/resp"
	"duva/resp/proctest"
)

var (
	missesTraces = flag.String("misses.traces", "", "a folder with traces that replace the seeded workloads")
	missesReads  = flag.Int("misses.reads", 500_000, "the most reads of each workload or trace")
	missesMB     = flag.String("misses.mb", "24", "the memory for keys in BenchmarkMisses, as a list such as 8,16,32")
)

// missesRoom is the usual memory of a server for keys. It sets the size of the workloads, whatever -misses.mb says.
const missesRoom = 24 << 20

// BenchmarkMisses replays workloads as fast as it can on a standalone server with allkeys-lhd and with allkeys-lru, and
// on Redis with allkeys-lru and allkeys-lfu if REDIS8 is set. It reports the percentage of misses of each, and that of
// an exact LRU. The worth is the memory that the exact LRU needs to miss as rarely as allkeys-lhd, relative to the
// memory of the server.
//
//	go test -tags processes ./cluster/tests/processes -run - -bench Misses -benchtime 1x
func BenchmarkMisses(b *testing.B) {
	for _, w := range hitWorkloads(b) {
		for size := range strings.SplitSeq(*missesMB, ",") {
			mb, err := strconv.Atoi(size)
			require.NoError(b, err, "-misses.mb")
			b.Run(w.Name+"/"+size+"MB", func(b *testing.B) { reportMisses(b, w, mb<<20) })
		}
	}
}

func reportMisses(b *testing.B, w hittest.Workload, room int) {
	replay := func(program, policy string) int {
		_, stored := replayReads(b, startCache(b, program, policy, room), w.Keys, w.Sizes)
		return stored
	}
	report := func(name string, misses int) { b.ReportMetric(100*float64(misses)/float64(len(w.Keys)), name) }
	misses := replay(porttest.Program(b), "allkeys-lhd")
	report("%lhd", misses)
	report("%lru", replay(porttest.Program(b), "allkeys-lru"))
	report("%exact-lru", w.LRUMisses(room))
	if redis := os.Getenv("REDIS8"); redis != "" {
		report("%redis-lru", replay(redis, "allkeys-lru"))
		report("%redis-lfu", replay(redis, "allkeys-lfu"))
	}
	b.ReportMetric(w.Worth(misses, room), "worth")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkMemoryCurve replays the same workloads, and asks for MEMORY CURVE. It reports by how many points that is
// above the hit rate of servers with half and with twice the memory, in the second half of the reads.
func BenchmarkMemoryCurve(b *testing.B) {
	for _, w := range hitWorkloads(b) {
		for _, policy := range []string{"allkeys-lru", "allkeys-lhd"} {
			b.Run(w.Name+"/"+policy, func(b *testing.B) {
				run := func(room int) (address string, hitRate float64) {
					address, half := startCache(b, porttest.Program(b), policy, room), len(w.Keys)/2
					replayReads(b, address, w.Keys[:half], w.Sizes)
					misses, _ := replayReads(b, address, w.Keys[half:], w.Sizes)
					return address, 1 - float64(misses)/float64(half)
				}
				address, _ := run(missesRoom)
				curve, err := proctest.Ask(address, "MEMORY", "CURVE")
				require.NoError(b, err)
				require.NotEmpty(b, curve.List, "there are too few reads")
				for name, room := range map[string]int{"points-half": missesRoom / 2, "points-twice": 2 * missesRoom} {
					_, measured := run(room)
					b.ReportMetric(100*(estimateFor(b, curve, room)-measured), name)
				}
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

// estimateFor returns the hit rate of the first point of a curve that has at least some bytes.
func estimateFor(b *testing.B, curve resp.Value, bytes int) float64 {
	i := slices.IndexFunc(curve.List, func(point resp.Value) bool { return point.List[0].Int >= int64(bytes) })
	require.GreaterOrEqual(b, i, 0, "the curve has seen too few keys for this size")
	rate, err := strconv.ParseFloat(string(curve.List[i].List[1].Text), 64)
	require.NoError(b, err)
	return rate
}

func hitWorkloads(b *testing.B) []hittest.Workload {
	if *missesTraces != "" {
		return readTraces(b, *missesTraces)
	}
	return hittest.Seeded(1, *missesReads, missesRoom/2000, 2000)
}

// readTraces returns the traces in a folder, with values that fill ten times missesRoom. A trace without sizes is there
// twice: with equal and with made-up ones.
func readTraces(b *testing.B, dir string) (all []hittest.Workload) {
	files, err := os.ReadDir(dir)
	require.NoError(b, err)
	add := func(w hittest.Workload, sizes string) {
		w.Name += "/" + sizes
		all = append(all, w.ScaledTo(10*missesRoom, missesRoom/16))
	}
	for _, entry := range files {
		if entry.IsDir() || strings.HasPrefix(entry.Name(), "README") {
			continue
		}
		file, err := os.Open(filepath.Join(dir, entry.Name()))
		require.NoError(b, err)
		w, err := hittest.ReadTrace(entry.Name(), file, *missesReads)
		require.NoError(b, file.Close())
		require.NoError(b, err)
		if slices.Max(w.Sizes) > 1 {
			add(w, "real")
			continue
		}
		add(w, "equal")
		add(w.WithMadeUpSizes(1, 10_000), "made-up")
	}
	require.NotEmpty(b, all, "%s has no trace", dir)
	return all
}

// startCache starts a server that has some bytes beyond the memory which it uses while it is empty.
func startCache(b *testing.B, program, policy string, room int) (address string) {
	port := porttest.Free(b, 1)[0]
	proctest.StartServer(b, exec.Command(program, "--port", strconv.Itoa(port), "--bind", "127.0.0.1",
		"--dir", b.TempDir(), "--save", "", "--maxmemory-policy", policy))
	address = porttest.Address(port)
	limit := room + int(field(textOf(address, "INFO", "memory"), "used_memory"))
	_, err := proctest.Ask(address, "CONFIG", "SET", "maxmemory", strconv.Itoa(limit))
	require.NoError(b, err)
	return address
}

// replayReads reads keys in short pipelines, and stores each missing one once. A key may miss twice in one pipeline, so
// it is the stored keys that compare with the misses of an exact LRU.
func replayReads(b testing.TB, address string, all, sizes []int) (misses, stored int) {
	p, value := newPiper(b, address), strings.Repeat("v", slices.Max(sizes))
	for keys := range slices.Chunk(all, 16) {
		var reads, writes [][]string
		for _, key := range keys {
			reads = append(reads, []string{"GETRANGE", "k:" + strconv.Itoa(key), "0", "0"})
		}
		for i, reply := range p.run(reads) {
			if reply == "$v" {
				continue
			}
			misses++
			if !slices.Contains(keys[:i], keys[i]) {
				writes = append(writes, []string{"SET", reads[i][1], value[:sizes[keys[i]]]})
			}
		}
		for _, reply := range p.run(writes) {
			require.Equal(b, "+OK", reply)
		}
		stored += len(writes)
	}
	return misses, stored
}
