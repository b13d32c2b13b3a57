package node_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
	"duva/cluster/node/nodetest"
)

// infoFigure returns a number from INFO.
func infoFigure(t *testing.T, d *nodetest.Direct, name string) int {
	_, rest, _ := strings.Cut(d.Text("INFO"), "\n"+name+":")
	n, err := strconv.Atoi(strings.Fields(rest)[0])
	require.NoError(t, err)
	return n
}

// beginSweep fills a cache with documents between many counters, and returns when their compression has begun.
func beginSweep(t *testing.T, w *nodetest.World, documents, room int) *nodetest.Direct {
	waitForLog(w)
	d, records := w.Direct(), hittest.NewRecords(1)
	for i := range documents {
		command := []string{"MSET", "row:" + strconv.Itoa(i), records.JSON(i, 8)}
		for j := range 20 {
			command = append(command, "views:"+strconv.Itoa(20*i+j), "1")
		}
		require.Equal(t, "OK", d.Text(command...))
	}
	limit := infoFigure(t, d, "used_memory") - infoFigure(t, d, "mem_not_counted_for_evict") + room
	require.Equal(t, "OK", d.Text("CONFIG", "SET", "maxmemory", strconv.Itoa(limit), "compression", "yes"))
	for tries := 0; infoFigure(t, d, "compressed_values") == 0; tries++ {
		require.Less(t, tries, 10_000, "the documents stay raw")
		w.RunFor(time.Millisecond)
	}
	return d
}

func TestAReadDoesNoWorkOfASweepInAFullCache(t *testing.T) {
	const documents = 8000
	for _, log := range []string{"no", "yes"} {
		nodetest.Run(t, withLog(log, "--maxmemory-policy", "allkeys-lhd"), func(t *testing.T, w *nodetest.World) {
			d := beginSweep(t, w, documents, 0)
			for i := range 100 {
				require.Equal(t, "1", d.Text("GET", "views:"+strconv.Itoa(i)))
			}
			// Nearly 600 documents make room for the dictionary. A 32nd of the memory would take 800 more.
			assert.Less(t, infoFigure(t, d, "compressed_values"), 800, "appendonly %s", log)
			w.RunFor(2 * time.Second)
			assert.Greater(t, infoFigure(t, d, "compressed_values"), documents*9/10, "the sweep ends by itself")
		})
	}
}

func TestAWriteCompressesForItsRoom(t *testing.T) {
	const documents = 8000
	for _, policy := range []string{"noeviction", "allkeys-lru"} {
		for _, log := range []string{"no", "yes"} {
			o := withLog(log, "--maxmemory-policy", policy)
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				d := beginSweep(t, w, documents, 128<<10)
				for i := range 8 {
					if log == "yes" && policy == "noeviction" { // such a log lets no write wait for room
						w.RunFor(10 * time.Millisecond)
					}
					reply := d.Text("SETRANGE", "large:"+strconv.Itoa(i), "70000", "x")
					require.NotContains(t, reply, "OOM", o.Settings)
				}
				assert.Zero(t, infoFigure(t, d, "evicted_keys"), o.Settings)
			})
		}
	}
}
