package node_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cluster/commit"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

func TestDroppingACopyDoesNotDamageItsRow(t *testing.T) { // origin:O5, origin:O6
	const refused = "-ORIGIN refused"
	for name, settings := range map[string][]string{
		"through": withWrites("ttl 1h"),
		"behind":  writesBehind("ttl 1h"),
		"web":     {"--origin row:* http://simulated/$1 write through"},
	} {
		t.Run(name, func(t *testing.T) {
			inEachMode(t, settings, func(t *testing.T, w *nodetest.World, do func(string) string) {
				for _, tt := range [][3]string{ // commands, and patterns for their replies and the row
					{"MULTI; EXPIRE row:a 0; INCR row:a; EXEC", refused, "100"},
					{"MULTI; PEXPIREAT row:a 1; SETNX row:a 1; EXEC", refused, "100"},
					{"MULTI; GETEX row:a EXAT 1; APPEND row:a 1; EXEC", refused, "100"},
					{"MULTI; FLUSHDB; INCR row:a; EXEC", refused + "|:101", "10[01]"},
					{"MULTI; EVAL redis.call('flushdb') 1 row:a; INCR row:a; EXEC", ":101", "101"},
					{"EVAL redis.call('flushall') 1 {a}; INCR row:a", ":101", "101"},
					{"MULTI; INCR row:a; EXPIRE row:a 0; EXEC", refused + "|:101", "10[01]"},
					{"MULTI; EXPIRE row:a 9; INCR row:a; EXEC", ":101", "101"},
					{"MULTI; EXPIRE row:a 0; SET row:a 5; INCR row:a; EXEC", ":6", "6"},
					{"MULTI; EXPIRE row:a 0; DEL row:a; EXEC", ":1 :0", ""},
					{"SET row:a 1 PXAT 1", refused, "100"},
					{"INCREX row:a PXAT 1", refused, "100"},
					{"MSETEX 1 row:a 1 EXAT 1", refused, "100"},
					{"RESTORE row:a 1 payload REPLACE ABSTTL", refused, "100"},
					{"SET row:a 1 EXAT 99999999999", "OK", "1"},
					{"SET row:a 1 EXAT 0", "-ERR invalid expire", "100"},
					{"MOVE row:a 1", refused + "|-ERR", "100"},
				} {
					do("SET row:a 100")
					assert.Regexp(t, tt[1], inOnePipeline(w, tt[0]), tt[0])
					do("ORIGIN WAIT 60000")
					assert.Regexp(t, "^"+tt[2]+"$", w.Origin.Values["row:a"], tt[0])
				}
			})
		})
	}
}

// manualLog keeps the proposals for a fakeCluster until a test decides about them.
type manualLog struct {
	*fakeCluster
	holds bool
	held  []func(refuse bool)
}

func (l *manualLog) Propose(shard int, id uint64, entry []byte) bool {
	if !l.holds {
		return l.fakeCluster.Propose(shard, id, entry)
	}
	l.held = append(l.held, func(refuse bool) {
		l.full = refuse
		l.propose(shard, id, entry)
		l.full = false
	})
	return true
}

// Two entries are in flight: a full one with the first commands, and a later one with the second.
func TestACounterOutlivesItsCopyWhileWritesAreInFlight(t *testing.T) { // origin:O6
	ballast := "SET other " + strings.Repeat("x", commit.EntryBytes*2/3)
	for _, tt := range []struct {
		name, before, first, second string
		refused                     int // 1 or 2: the log refuses this entry
		want                        string
	}{
		{"flush", "GET row:a", "INCR row:a; FLUSHALL; INCR row:a", "PING", 0, "102"},
		{"old TTL", "GETEX row:a PX 1500", "INCR row:a", "INCR row:a", 0, "102"},
		{"new TTL", "GET row:a", "PEXPIRE row:a 1", "INCR row:a", 0, "101"},
		{"first refused", "PING", "SET row:a 5", "INCR row:a", 1, "101"},
		{"second refused", "GET row:a", "EXPIRE row:a 0", "SET row:a 5; " + ballast + "; INCR row:a", 2, "101"},
	} {
		var log *manualLog
		o := nodetest.Options{Seeds: 1, Settings: append(writesBehind("ttl 1h timeout 9s"), "--shards", "1")}
		o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
			return newFakeCluster(sys, cfg, ports, func(_ *actor.System, _ *config.Config, p node.Ports) *node.Node {
				log = &manualLog{fakeCluster: p.Cluster.(*fakeCluster)}
				log.late, p.Cluster = time.Millisecond, log
				return node.New(sys, cfg, p)
			}).node
		}
		t.Run(tt.name, func(t *testing.T) {
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				waitForLog(w)
				w.Origin.Values["row:a"] = "100"
				inOnePipeline(w, tt.before)
				log.holds = true
				all := strings.Join([]string{"SET other 1", ballast, ballast, tt.first, ballast, tt.second}, "; ")
				for command := range strings.SplitSeq(all, "; ") {
					w.Pipeline(words(command))
					w.RunFor(50 * time.Millisecond)
				}
				decide := func(i int, refuse bool) {
					end := log.held[i]
					log.held = slices.Delete(log.held, i, i+1)
					log.self.Tell(func() { end(refuse) })
					w.RunFor(50 * time.Millisecond)
				}
				decide(0, false)
				w.RunFor(1500 * time.Millisecond)
				decide(0, false)
				if tt.refused > 0 {
					decide(tt.refused-1, true)
				}
				for len(log.held) > 0 {
					decide(0, false)
				}
				assert.Equal(t, tt.want, w.Origin.Values["row:a"])
			})
		})
	}
}
