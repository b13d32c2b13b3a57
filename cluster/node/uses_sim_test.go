package node_test

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// forKeys runs a command for so many keys with a prefix.
func forKeys(w *nodetest.World, command, prefix string, keys int, more ...string) {
	for first := 0; first < keys; first += 50 {
		var commands [][]string
		for i := first; i < min(first+50, keys); i++ {
			commands = append(commands, append([]string{command, prefix + strconv.Itoa(i)}, more...))
		}
		w.Pipeline(commands...).Wait()
	}
}

func saveAndRestart(t *testing.T, w *nodetest.World) {
	require.Equal(t, "OK", w.Direct().Text("SAVE"))
	w.PowerCut()
	w.Restart()
	require.NoError(t, w.LoadError)
}

func TestKeysInUseStayAfterARestart(t *testing.T) {
	simtest.Slow(t)
	value := strings.Repeat("v", 2000)
	for _, policy := range []string{"allkeys-lru", "allkeys-lfu", "allkeys-lhd"} {
		o := nodetest.Options{Seeds: 1, Settings: []string{"--maxmemory", "8mb", "--maxmemory-policy", policy}}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			forKeys(w, "SET", "s:", 3000, value)
			w.RunFor(5 * time.Second)
			forKeys(w, "STRLEN", "s:", 500)
			saveAndRestart(t, w)
			w.RunFor(time.Second)
			forKeys(w, "SET", "new:", 1800, value)
			exists := []string{"EXISTS"}
			for i := range 500 {
				exists = append(exists, "s:"+strconv.Itoa(i))
			}
			require.Less(t, w.Direct().Int("DBSIZE"), int64(4200), policy)
			assert.GreaterOrEqual(t, w.Direct().Int(exists...), int64(485), policy)
		})
	}
}

var smallLHDCache = nodetest.Options{Seeds: 1, Settings: []string{"--maxmemory=8mb", "--maxmemory-policy=allkeys-lhd"}}

// sessionsAfterNewPages writes a seventh of a smallLHDCache, and returns the number of sessions.
func sessionsAfterNewPages(t *testing.T, w *nodetest.World) int64 {
	forKeys(w, "SET", "new:", 550, strings.Repeat("v", 2000))
	require.NotContains(t, w.Direct().Text("INFO", "stats"), "evicted_keys:0\r")
	return w.Direct().Int("EVAL", "return #redis.call('KEYS', 'session:*')", "0")
}

func TestSessionsWithOneHitOutlastUnreadPagesAfterARestart(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, smallLHDCache, func(t *testing.T, w *nodetest.World) {
		page := strings.Repeat("v", 2000)
		forKeys(w, "SET", "old:", 4500, page)
		w.RunFor(20 * time.Second)
		forKeys(w, "SET", "session:", 300, "ann")
		forKeys(w, "SET", "page:", 150, page)
		forKeys(w, "GET", "session:", 300)
		saveAndRestart(t, w)
		assert.EqualValues(t, 300, sessionsAfterNewPages(t, w))
	})
}

func TestADumpUnderLHDHasOnlyIdleTimes(t *testing.T) {
	nodetest.Run(t, smallLHDCache, func(t *testing.T, w *nodetest.World) {
		forKeys(w, "SET", "session:", 100, "ann")
		forKeys(w, "SET", "page:", 500, strings.Repeat("v", 2000))
		forKeys(w, "GET", "session:", 100)
		require.Equal(t, "OK", w.Direct().Text("SAVE"))
		dump, err := vfs.ReadFile(w.Disk, "dump.rdb", 8<<20)
		require.NoError(t, err)
		keys := 0
		for in := rdb.NewReader(bytes.NewReader(dump), rdb.Options{}); keys < 600; {
			e, err := in.Next()
			require.NoError(t, err)
			if e.Kind == rdb.KindItem {
				require.Equal(t, rdb.Use{Idle: e.Use.Idle, HasIdle: true}, e.Use, "%s", e.Key)
				keys++
			}
		}
	})
}

func TestOnlyInADumpOfRelease09ALowFrequencyMeansARecentUse(t *testing.T) {
	simtest.Slow(t)
	for version, spared := range map[string]bool{"0.9.0": true, "0.9.0+00c10a8": true, "0.10.0": false} {
		nodetest.Run(t, smallLHDCache, func(t *testing.T, w *nodetest.World) {
			dump := rdb.AppendSelect(rdb.AppendAux(rdb.AppendHeader(nil, rdb.Header{}), node.AuxVersion, version), 0)
			add := func(prefix string, keys, bytes int, use rdb.Use) {
				for i := range keys {
					e := rdb.Encoder{Use: use}
					dump = e.AppendString(dump, []byte(prefix+strconv.Itoa(i)), make([]byte, bytes), 0)
				}
			}
			add("old:", 3700, 2000, rdb.Use{Idle: 20, HasIdle: true})
			add("session:", 300, 3, rdb.Use{Freq: 6, HasFreq: true})
			file, err := w.Disk.Open("dump.rdb", vfs.Create)
			require.NoError(t, err)
			_, err = file.WriteAt(append(dump, "\xff\x00\x00\x00\x00\x00\x00\x00\x00"...), 0) // no checksum
			require.NoError(t, err)
			w.Crash()
			w.Restart()
			require.NoError(t, w.LoadError)
			assert.Equal(t, spared, sessionsAfterNewPages(t, w) == 300, version)
		})
	}
}

// As in Redis, a dump has them only under a policy that needs them.
func TestADumpHasTheIdleTimeOrFrequencyOfEachKindOfValue(t *testing.T) {
	for _, tt := range []struct {
		policy, question string
		want             int64
	}{{"volatile-lru", "IDLETIME", 20}, {"volatile-lfu", "FREQ", 15}, {"noeviction", "IDLETIME", 0}} {
		o := nodetest.Options{Seeds: 1, Settings: []string{"--maxmemory-policy", tt.policy, "--lfu-log-factor", "0"}}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			d := w.Direct()
			d.Do("SET", "short", "v", "EX", "1000")
			d.Do("SET", "long", strings.Repeat("v", 200_000))
			d.Do("HSET", "hash", "f", "v")
			d.Do("JSON.SET", "json", "$", "{}")
			d.Do(strings.Fields("RPUSH list" + strings.Repeat(" "+strings.Repeat("e", 100), 3000))...)
			touch := strings.Fields("TOUCH short long hash json list")
			for range 10 {
				d.Do(touch...)
			}
			w.RunFor(20 * time.Second)
			saveAndRestart(t, w)
			for _, key := range touch[1:] {
				assert.InDelta(t, tt.want, w.Direct().Int("OBJECT", tt.question, key), 2, "%s, %s", tt.policy, key)
			}
		})
	}
}

func TestAReadThatGoesToAnOriginIsOneMiss(t *testing.T) {
	for _, command := range []string{"GET", "MGET", "GETEX"} {
		o := nodetest.Options{Node: maybeLogged, Seeds: 4, Settings: withOrigin("ttl 1h")}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			for i := range 20 {
				w.Origin.Change("row:" + strconv.Itoa(i))
			}
			for round := range 2 {
				forKeys(w, command, "row:", 20)
				info := w.Direct().Text("INFO", "stats")
				assert.EqualValues(t, 20*round, fact(t, info, "keyspace_hits"), command)
				assert.EqualValues(t, 20, fact(t, info, "keyspace_misses"), command)
			}
		})
	}
}
