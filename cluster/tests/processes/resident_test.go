//go:build processes

package processes

import (
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

var missesValues = flag.String("misses.values", "", "a folder of folders, in which each file is a value")

// realValues returns the files of -misses.values in a random but fixed order, each with a prefix for its key.
func realValues(b *testing.B) (prefixes, values []string) {
	files, err := filepath.Glob(filepath.Join(*missesValues, "*", "*"))
	if require.NoError(b, err); *missesValues == "" {
		b.Skip("it needs -misses.values")
	}
	require.NotEmpty(b, files, "-misses.values")
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(len(files)) {
		value, err := os.ReadFile(files[i])
		require.NoError(b, err)
		prefixes, values = append(prefixes, filepath.Base(filepath.Dir(files[i]))+":"), append(values, string(value))
	}
	return prefixes, values
}

// BenchmarkResident replays the first trace of -misses.traces with real values, and reports the hit rate in the second
// half of the reads, and the resident memory of the whole process at their end. Each key gets a random one of the
// values, and the name of its folder as a prefix. A server ends at the first size at which all keys fit, and that size
// has no result, because it says nothing about eviction. It needs REDIS8.
func BenchmarkResident(b *testing.B) {
	prefixes, values := realValues(b)
	keys := hitWorkloads(b)[0].Keys
	for _, server := range []struct{ name, program, policy string }{
		{"duva", porttest.Program(b), "lhd"},
		{"redis", redistest.Redis(b), "lfu"},
		{"redis", redistest.Redis(b), "lru"},
	} {
		allFit := false
		for size := range strings.SplitSeq(*missesMB, ",") {
			if allFit {
				break
			}
			b.Run(server.name+"-"+server.policy+"/"+size+"MB", func(b *testing.B) {
				mb, err := strconv.Atoi(size)
				require.NoError(b, err, "-misses.mb")
				address := startCache(b, server.program, "allkeys-"+server.policy, mb<<20)
				c, half := proctest.Connect(b, "tcp", address), len(keys)/2
				if server.name == "duva" {
					require.Equal(b, "OK", textOf(address, "CONFIG", "SET", "compression", "yes"))
				}
				replayWithValues(b, c, keys[:half], prefixes, values)
				misses := replayWithValues(b, c, keys[half:], prefixes, values)
				if allFit = field(textOf(address, "INFO", "stats"), "evicted_keys") == 0; allFit {
					b.SkipNow()
				}
				b.ReportMetric(100-100*float64(misses)/float64(len(keys)-half), "%hits")
				resident := field(textOf(address, "INFO", "memory"), "used_memory_rss")
				b.ReportMetric(float64(resident)/(1<<20), "resident-MB")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

// replayWithValues reads each key and stores it if it is missing. It sends a few keys at a time.
func replayWithValues(b *testing.B, c *proctest.Client, all []int, prefixes, values []string) (misses int) {
	for keys := range slices.Chunk(all, 64) {
		var reads, writes [][]string
		for _, key := range keys {
			reads = append(reads, []string{"GET", prefixes[key%len(values)] + strconv.Itoa(key)})
		}
		require.NoError(b, c.Send(reads...))
		for i, key := range keys {
			reply, err := c.Receive()
			require.NoError(b, err)
			if value := values[key%len(values)]; len(reply.Text) > 0 {
				require.True(b, string(reply.Text) == value, "a wrong value")
			} else if !slices.Contains(keys[:i], key) { // without a pipeline, the second read would be a hit
				writes = append(writes, []string{"SET", reads[i][1], value})
			}
		}
		require.NoError(b, c.Send(writes...))
		for range writes {
			reply, err := c.Receive()
			require.True(b, err == nil && string(reply.Text) == "OK", "SET fails")
		}
		misses += len(writes)
	}
	return misses
}
