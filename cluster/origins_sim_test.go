package cluster_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

func TestFirmDeadlinesSurviveARestart(t *testing.T) { // origin:O12
	for _, save := range []string{"SAVE", "PING", "BGREWRITEAOF"} { // a dump, the log, and its snapshot
		o := nodetest.Options{Seeds: 1, Settings: []string{"--origin *row:* http://simulated/$1/$2 ttl 60s stale 1h"}}
		if save != "SAVE" {
			o.Settings, o.Node = append(o.Settings, "--appendonly", "yes", "--fsync", "always"), withLog(t, 1<<20)
		}
		t.Run(save, func(t *testing.T) {
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				const keys = 200 // their page splits
				key := func(i int) string { return fmt.Sprint("{a}row:", i) }
				w.Origin.Lifetimes = map[string]time.Duration{}
				d := w.Direct()
				for i := range keys {
					w.Origin.Lifetimes[key(i)] = time.Duration(i%2) * time.Minute
					w.Origin.Change(key(i))
					require.Equal(t, "v1", d.Text("GET", key(i)))
				}
				d.Do(save)
				w.RunFor(time.Second)
				w.Restart()
				w.Origin.Fails = 1
				w.RunFor(time.Minute)
				d = w.Direct()
				for i := range keys {
					require.Contains(t, d.Do("GET", key(i)).String(), []string{"v1", "is down"}[i%2], key(i))
				}
			})
		})
	}
}

// The restart applies the entries again, as a replica does.
func TestWriteBehindRefusesWhatItsOriginCannotStore(t *testing.T) { // origin:O9
	o := nodetest.Options{Settings: behind, Seeds: 1, Node: withLog(t, 1<<20)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		do := func(command string) string { return d.Do(strings.Fields(command)...).String() }
		for _, command := range []string{"RPUSH list 1", "SADD set 1", "HSETEX hash EX 99 FIELDS 1 a 1", "SET text 1"} {
			do(command)
		}
		require.Equal(t, "+OK", do("RENAME text row:a"))
		const refused = "-ORIGIN refused: the origin of the key stores only"
		for _, command := range []string{
			"LPUSH row:b 1", "ZADD row:b 1 a", "XADD row:b * a 1", "XGROUP CREATE row:b g $ MKSTREAM",
			"RENAME list row:a", "RENAMENX hash row:b", "COPY set row:a REPLACE", "SMOVE set row:b 1",
			"BLMOVE list row:b LEFT LEFT 0", "SORT list STORE row:a", "SINTERSTORE row:a set none",
		} {
			assert.Contains(t, do(command), refused, command)
		}
		assert.Contains(t, d.Do("RESTORE", "row:b", "0", d.Text("DUMP", "list")).String(), refused)
		assert.Contains(t, do("EVAL return(redis.call('lpush',KEYS[1],1)) 1 row:b"), "ORIGIN refused")
		assert.Contains(t, do("MULTI")+do("SET row:a 2")+do("LPUSH row:b 1")+do("EXEC"), "QUEUED"+refused)
		assert.Contains(t, do("SELECT 1")+do("LPUSH row:b 1")+do("MOVE row:b 0"), ":1"+refused)
		for range 2 {
			d = w.Direct()
			assert.Equal(t, ":0", do("ORIGIN WAIT 9000"))
			assert.Equal(t, `:3["1" nil]`, do("EXISTS list set hash row:b")+do("MGET row:a row:b"))
			assert.Equal(t, []string{"row:a 1"}, w.Origin.History)
			w.Restart()
		}
	})
}

func TestOnlyTheExpireOfAClientIsWrittenBehind(t *testing.T) { // origin:O6
	settings := slices.Clone(behind)
	settings[len(settings)-1] += " expires ends ttl 10s stale 1h"
	o := nodetest.Options{Settings: settings, Seeds: 1, Node: withLog(t, 1<<20)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Origin.Values["row:a"] = "1"
		d := w.Direct()
		for i := range 25 { // the copy is refreshed, and then outlives its origin
			w.Origin.Fails = i / 15
			require.Equal(t, "1", d.Text("GET", "row:a"))
			w.RunFor(time.Second)
		}
		assert.Equal(t, ":1", d.Do("EXPIRE", "row:a", "100", "NX").String())
		w.Restart()
		w.Origin.Fails = 0
		assert.Equal(t, ":0", w.Direct().Do("ORIGIN", "WAIT", "9000").String())
		assert.Equal(t, []string{"row:a 1"}, w.Origin.History)
		assert.Equal(t, ":0", w.Direct().Do("EXPIRE", "row:a", "200", "NX").String())
	})
}

func TestAChangedLineDoesNotPassUnsentWrites(t *testing.T) { // origin:O6
	through, first := false, withLog(t, 1<<13)
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		next := *cfg
		next.Origins = slices.Clone(cfg.Origins)
		next.Origins[0].Behind, next.Origins[0].Through = !through, through
		return first(sys, &next, ports)
	}
	nodetest.Run(t, nodetest.Options{Settings: behind, Seeds: 1, Node: start}, func(t *testing.T, w *nodetest.World) {
		do := func(command string) string { return w.Direct().Do(strings.Fields(command)...).String() }
		w.Origin.Values["row:a"], w.Origin.Unwritable = "old", "a right is missing"
		require.Equal(t, "+OK+OK", do("SET row:a unsent")+do("FLUSHALL"))
		through = true
		w.Restart()
		through, w.Origin.Unwritable = false, ""
		assert.Equal(t, `"unsent"`, do("GET row:a"))
		assert.Contains(t, do("SET row:a new"), "unsent write of the earlier line *row:*")
		assert.Equal(t, "+OK", do("SET row:b new"))
		id, _, _ := strings.Cut(string(w.Direct().Do("ORIGIN", "UNSENT").List[0].Text), " ")
		assert.Equal(t, `+OK"old"+OK`, do("ORIGIN DROP "+id)+do("GET row:a")+do("SET row:a new"))
	})
}

func TestADumpWithoutItsLogReportsTheUnsentWrites(t *testing.T) { // origin:O6
	var said strings.Builder
	logged, first := true, withLog(t, 1<<13)
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		if logged {
			return first(sys, cfg, ports)
		}
		next := *cfg
		next.Origins, next.AppendOnly, ports.Logger = nil, false, slog.New(slog.NewTextHandler(&said, nil))
		return node.New(sys, &next, ports)
	}
	nodetest.Run(t, nodetest.Options{Settings: behind, Seeds: 1, Node: start}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Unwritable = "a right is missing"
		require.Equal(t, "OKOK", w.Direct().Text("SET", "row:a", "1")+w.Direct().Text("SAVE"))
		logged = false
		w.Restart()
		logged = true
		assert.Contains(t, said.String(), `run ORIGIN WAIT" writes=1`)
	})
}
