package node_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

func TestHotKeysAreShown(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: []string{"--shards", "4"}, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		many := strings.Repeat("GET hot\r\nSET warm 1\r\nGET hot\r\n", 40)
		for range 200 {
			d.Send([]byte(many))
		}
		w.RunFor(11 * time.Second)
		assert.True(t, d.Do("HOTKEYS", "GET").Null, "there is no session")
		list := d.Do("HOTKEYS", "GET", "SAMPLED").List
		require.Len(t, list, 2)
		assert.Equal(t, `["key" "hot" "db" :0 "qps"`, strings.Join(strings.Fields(list[0].String())[:5], " "))
		assert.InEpsilon(t, 1600, list[0].List[5].Int, 0.2, "16,000 calls within 10 s")
		assert.InEpsilon(t, 800, list[1].List[5].Int, 0.3)
		d.Do("HOTKEYS", "RESET")
		assert.Empty(t, d.Do("HOTKEYS", "GET", "SAMPLED").List)
		d.Close()
	})
}

func TestAHotKeyIsSeenInEachPlaceOfACommand(t *testing.T) {
	for _, command := range []string{"MGET hot $", "MGET $ hot", "MSET hot 1 $ 1", "EXISTS $a $b hot $c $d $e $f $g"} {
		nodetest.Run(t, nodetest.Options{Seeds: 1}, func(t *testing.T, w *nodetest.World) {
			d := w.Direct()
			for i := range 8000 {
				d.Do(strings.Fields(strings.ReplaceAll(command, "$", fmt.Sprint("user:", i)))...)
			}
			w.RunFor(11 * time.Second)
			list := d.Do("HOTKEYS", "GET", "SAMPLED").List
			require.Len(t, list, 1, command)
			assert.Equal(t, "hot", string(list[0].List[1].Text), command)
			d.Close()
		})
	}
}

// A server without maxmemory-policy refuses writes when its memory is full. The finding appears in every place.
func TestAFindingAppearsEverywhereAndEnds(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: []string{"--shards", "4"}, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		w.RunFor(2 * time.Second)
		assert.Equal(t, "[]", d.Do("HEALTH", "FINDINGS").String())
		d.Do("SET", "k", strings.Repeat("v", 100_000))
		d.Do("CONFIG", "SET", "maxmemory", "1000")
		w.RunFor(2 * time.Second)
		const advice = "choose a maxmemory-policy that evicts keys."
		assert.Contains(t, d.Do("HEALTH", "FINDINGS").String(), `"id" "memory-full" "severity" "critical"`)
		assert.Contains(t, d.Text("MEMORY", "DOCTOR"), advice)
		assert.NotContains(t, d.Text("LATENCY", "DOCTOR"), advice)
		d.Do("CONFIG", "SET", "maxmemory", "0")
		w.RunFor(20 * time.Second)
		assert.Equal(t, "[]", d.Do("HEALTH", "FINDINGS").String())

		events := d.Do("HEALTH", "EVENTS", "2").List
		require.Len(t, events, 2)
		assert.Contains(t, events[0].String(), `"finding" "text" "The finding memory-full has cleared."`)
		assert.Contains(t, events[1].String(), `"setting" "text" "Client 10.0.0.3:9999 ran CONFIG SET maxmemory 0."`)
		d.Do("CONFIG", "SET", "requirepass", "s3cret")
		assert.NotContains(t, d.Do("HEALTH", "EVENTS", "-1").String(), "s3cret")

		samples := d.Do("HEALTH", "SAMPLES", "3").List
		require.Len(t, samples, 8)
		rows := samples[7].List
		require.Len(t, rows, 3)
		assert.Len(t, rows[0].List, len(samples[5].List), "a row has a number for each name")
		assert.Empty(t, d.Do("HEALTH", "SAMPLES", "MINUTES").List[7].List)
		assert.Contains(t, d.Do("HEALTH", "SAMPLES", "0").String(), "syntax error")
		d.Close()
	})
}

func TestTheSurveyFindsLargeKeysAndPrefixes(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: []string{"--shards", "4"}, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for i := range 200 {
			d.Do("SET", fmt.Sprint("user:", i), strings.Repeat("v", 100+i))
			d.Do("SET", fmt.Sprint(i, ":x"), "v")
			d.Do("SADD", "tags:all", fmt.Sprint(i))
		}
		d.Do("SET", "plain", strings.Repeat("v", 10_000))
		fields := func(v resp.Value) map[string]resp.Value {
			m := map[string]resp.Value{}
			for i := 0; i+1 < len(v.List); i += 2 {
				m[string(v.List[i].Text)] = v.List[i+1]
			}
			return m
		}
		reply := fields(d.Do("MEMORY", "SURVEY"))
		assert.Equal(t, int64(402), reply["keys"].Int)
		sum := int64(0)
		for _, kind := range reply["types"].List {
			sum += fields(kind)["bytes"].Int
		}
		assert.Equal(t, reply["bytes"].Int, sum)

		prefixes := reply["prefixes"].List
		require.Len(t, prefixes, 50)
		user := fields(prefixes[0])
		assert.Equal(t, []any{"user", int64(200)}, []any{string(user["prefix"].Text), user["keys"].Int})
		sum = fields(reply["others"])["keys"].Int
		for _, p := range prefixes {
			sum += fields(p)["keys"].Int
		}
		assert.Equal(t, int64(402), sum, "each key counts once")

		largest := reply["largest"].List
		require.Len(t, largest, 50)
		ranks := map[int]string{0: "plain", 2: "user:199", 3: "user:198"}
		for _, i := range slices.Sorted(maps.Keys(ranks)) {
			key := ranks[i]
			assert.Equal(t, d.Int("MEMORY", "USAGE", key), fields(largest[i])["bytes"].Int, "%d. key", i+1)
		}
		require.Len(t, reply["longest"].List, 1)
		assert.Contains(t, reply["longest"].List[0].String(), `"tags:all" "type" "set"`)
		assert.Equal(t, int64(200), fields(reply["longest"].List[0])["elements"].Int)
		assert.Zero(t, fields(d.Do("MEMORY", "SURVEY", "x"))["keys"].Int)
		d.Close()
	})
}

func TestFaultsOfAnOriginAreFindings(t *testing.T) {
	for name, start := range steadyLogs {
		if name == "alone" { // write behind needs a log
			continue
		}
		t.Run(name, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Settings: writesBehind("ttl 1h"), Seeds: 2, Node: start}, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				d := w.Direct()
				later := func() string {
					w.RunFor(20 * time.Second)
					return d.Do("HEALTH", "FINDINGS").String()
				}
				w.Origin.Fails = 1
				require.Equal(t, "OK", d.Text("SET", "row:a", "1"))
				text := later()
				assert.Contains(t, text, `"id" "origin-down" "severity" "critical"`)
				assert.Equal(t, 1, strings.Count(text, "meaning"), text)

				w.Origin.Fails, w.Origin.Unwritable = 0, "a right is missing"
				require.Equal(t, "OK", d.Text("SET", "row:b", "bad"))
				text = later()
				assert.Contains(t, text, "The origin for *row:* is not storing writes: a right is missing.")
				assert.Equal(t, 1, strings.Count(text, "meaning"), text)
				assert.Equal(t, "nil", d.Do("GET", "row:c").String(), "loads continue")

				w.Origin.Unwritable, w.Origin.Refuses = "", func(value string) bool { return value == "bad" }
				text = later()
				assert.Contains(t, text, `"id" "origin-refused" "severity" "critical"`)
				assert.Equal(t, 1, strings.Count(text, "meaning"), text)
				assert.Equal(t, map[string]string{"row:a": "1"}, w.Origin.Values)

				id, _, _ := strings.Cut(string(d.Do("ORIGIN", "REFUSED").List[0].Text), " ")
				assert.Equal(t, "OK", d.Text("ORIGIN", "DROP", id))
				assert.Equal(t, "[]", later())
			})
		})
	}
}
