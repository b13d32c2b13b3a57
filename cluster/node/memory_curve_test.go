package node_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

// readInALoop reads keys of 2,000 bytes five times in a circle, and stores the missing ones.
func readInALoop(w *nodetest.World, keys int) {
	value := strings.Repeat("v", 2000)
	for first := 0; first < 5*keys; first += 100 {
		var commands [][]string
		for i := first; i < first+100; i++ {
			key := strconv.Itoa(i % keys)
			commands = append(commands, []string{"STRLEN", key}, []string{"SET", key, value})
		}
		w.Pipeline(commands...).Wait()
		w.RunFor(50 * time.Millisecond)
	}
}

// memoryCurve returns the sizes and the hit rates in the reply to MEMORY CURVE.
func memoryCurve(t *testing.T, w *nodetest.World) (sizes []int64, rates []float64) {
	d := w.Direct()
	defer d.Close()
	reply, _, err := resp.Decode(d.Send([]byte("MEMORY CURVE\r\n")))
	require.NoError(t, err)
	require.Equal(t, resp.KindArray, reply.Kind)
	for _, point := range reply.List {
		rate, err := strconv.ParseFloat(string(point.List[1].Text), 64)
		require.NoError(t, err)
		sizes, rates = append(sizes, point.List[0].Int), append(rates, rate)
	}
	return sizes, rates
}

func TestMemoryCurveShowsTheLimitAtWhichALoopFits(t *testing.T) {
	simtest.Slow(t)
	const limit = 4 << 20
	withLimit(t, "allkeys-lru", func(t *testing.T, w *nodetest.World) {
		sizes, _ := memoryCurve(t, w)
		assert.Empty(t, sizes, "there have been no reads")

		readInALoop(w, 3000)
		sizes, rates := memoryCurve(t, w)
		require.NotEmpty(t, sizes)
		assert.IsIncreasing(t, sizes)
		assert.Equal(t, []int64{limit / 4, 4 * limit}, []int64{sizes[0], sizes[len(sizes)-1]})
		for i, size := range sizes {
			if size <= limit {
				assert.Less(t, rates[i], 0.15, "%d bytes", size)
			} else if size >= 2*limit {
				assert.Greater(t, rates[i], 0.75, "%d bytes", size)
			}
		}
	})
}

func TestMemoryCurveCountsALoadFromAnOriginAsOneMiss(t *testing.T) {
	for name, command := range map[string]func(key string) []string{
		"GET":  func(key string) []string { return []string{"GET", key} },
		"MGET": func(key string) []string { return []string{"MGET", key} },
	} {
		t.Run(name, func(t *testing.T) {
			o := nodetest.Options{Node: maybeLogged, Seeds: 2, Settings: withOrigin("ttl 1h")}
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				for first := 0; first < 3000; first += 50 {
					var commands [][]string
					for i := first; i < first+50; i++ {
						key := "row:" + strconv.Itoa(i)
						w.Origin.Change(key)
						commands = append(commands, command(key))
					}
					w.Pipeline(commands...).Wait()
					w.Pipeline(commands...).Wait()
				}
				_, rates := memoryCurve(t, w)
				require.NotEmpty(t, rates)
				assert.InDelta(t, 0.5, rates[len(rates)-1], 0.03)
			})
		})
	}
}

func TestWithoutALimitMemoryCurveFollowsTheUsedMemory(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		readInALoop(w, 3000)
		sizes, rates := memoryCurve(t, w)
		require.NotEmpty(t, sizes)
		assert.InEpsilon(t, fact(t, w.Direct().Text("INFO", "memory"), "used_memory"), 4*sizes[0], 0.05)
		assert.Less(t, rates[0], 0.15)
		assert.Greater(t, rates[len(rates)-1], 0.75)
	})
}

func TestWithoutEvictionMemoryCurveHasNoLimitBelowTheUsedMemory(t *testing.T) {
	o := nodetest.Options{Seeds: 1, Settings: []string{"--maxmemory", "12mb", "--maxmemory-policy", "noeviction"}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		readInALoop(w, 3000)
		sizes, _ := memoryCurve(t, w)
		require.NotEmpty(t, sizes)
		assert.InDelta(t, 7<<20, sizes[0], 1<<20)
	})
}
