package clustertest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

func TestSimulatedRowsAreFreshAfterASync(t *testing.T) { // origin:O20
	simtest.Slow(t)
	runSeeds(t, 10, func(w *nodetest.World) Plan {
		p := []func(*nodetest.World) Plan{DrawPlan, DrawSplitPlan}[w.Seed()%2](w)
		p.Rows, p.Follow, p.Synced = 3, true, true
		return p
	})
}

// cachedRows is the number of rows that runWithRows loads.
const cachedRows = 30

func rowKey(i int) string { return "row:" + strconv.Itoa(i) }

// runWithRows runs f in a replicated cluster that has cached the first version of some followed rows.
func runWithRows(t *testing.T, f func(t *testing.T, w *World)) {
	simtest.Slow(t)
	runQuiet(t, replicatedRows, func(t *testing.T, w *World) {
		for i := range cachedRows {
			w.rows.versions[rowKey(i)] = 1
		}
		w.readRows(t, w.anyServer())
		f(t, w)
	})
}

// readRows requires that a server has the newest version of each row, and returns the number of loads for that.
func (w *World) readRows(t *testing.T, s *server) (loads int) {
	c := w.talk(s)
	clear(w.rows.loads)
	for i := range cachedRows {
		want := "nil"
		if text, exists := rowText(w.rows.versions[rowKey(i)]); exists {
			want = strconv.Quote(text)
		}
		require.Equal(t, want, c.do("GET", rowKey(i)), rowKey(i))
	}
	return len(w.rows.loads)
}

func (w *World) stallNotices(s *server) {
	for _, o := range w.rows.servers {
		o.Stalled = o.s == s
	}
}

func TestScenarioTheNextLeaderServesNoRowThatTheLastOneHasMissed(t *testing.T) { // origin:O17
	for _, gently := range []bool{false, true} {
		t.Run(fmt.Sprint("gently=", gently), func(t *testing.T) {
			runWithRows(t, func(t *testing.T, w *World) {
				old := w.leaderOf(0)
				w.stallNotices(old)
				for i := range cachedRows {
					w.rows.change(rowKey(i))
				}
				w.pass(12 * time.Second)
				if gently {
					old.terminate()
				} else {
					old.crash(false)
				}
				w.readRows(t, w.successor(0, old))
			})
		})
	}
}

func TestScenarioAPlannedHandoverKeepsTheRows(t *testing.T) {
	runWithRows(t, func(t *testing.T, w *World) {
		for _, move := range []func(){
			func() { w.restartGently(w.leaderOf(0)) },
			func() { w.splitAndSpread(t) },
			func() { w.restartGently(w.leaderOf(2)) },
		} {
			move()
			w.pass(3 * time.Second)
			assert.Zero(t, w.readRows(t, w.anyServer()))
		}
	})
}

func TestScenarioAPlannedHandoverKeepsNoIrregularKey(t *testing.T) {
	runWithRows(t, func(t *testing.T, w *World) {
		w.rows.irregular = func(key []byte) bool { return string(key) == rowKey(0) }
		w.rows.versions[rowKey(0)]++ // without a notice
		old := w.leaderOf(0)
		old.terminate()
		assert.Equal(t, 1, w.readRows(t, w.successor(0, old)))
	})
}

func TestScenarioAHandoverLosesNoChangeAfterItsBarrier(t *testing.T) {
	runWithRows(t, func(t *testing.T, w *World) {
		old := w.leaderOf(0)
		w.rows.slow = time.Microsecond
		old.terminate()
		for _, o := range w.rows.servers {
			if o.s == old {
				w.Await("the barrier", time.Second, func() bool { return o.Syncs > 0 })
			}
		}
		w.stallNotices(old)
		w.rows.change(rowKey(0))
		next := w.successor(0, old)
		require.Equal(t, "+OK", w.talk(next).do("ORIGIN", "SYNC", "0"))
		assert.Equal(t, 1, w.readRows(t, next))
	})
}

func TestScenarioEachNodeSyncsForTheWholeCluster(t *testing.T) { // origin:O20
	runWithRows(t, func(t *testing.T, w *World) {
		for _, shard := range []int{0, 2} {
			if shard != 0 {
				w.splitAndSpread(t)
			}
			for _, s := range w.servers {
				c := w.talk(s)
				for i := range cachedRows {
					w.rows.change(rowKey(i))
				}
				require.Equal(t, "+OK", c.do("ORIGIN", "SYNC", "5000"))
				w.readRows(t, s)

				c.do("READONLY")
				w.stallNotices(w.leaderOf(shard))
				assert.Contains(t, c.do("ORIGIN", "SYNC", "300"), "within the timeout")
				assert.Contains(t, c.do("ORIGIN", "SYNC", "300", "row:{c}"), "within the timeout")
				assert.Equal(t, shard != 0, c.do("ORIGIN", "SYNC", "300", "row:{a}") == "+OK")
				assert.Contains(t, c.do("MULTI")+c.do("ORIGIN", "SYNC", "1"), "not allowed inside a transaction")
				for _, o := range w.rows.servers {
					o.Resume()
				}
			}
		}
	})
}

func TestScenarioClientsDoNotOvertakeTheCleanupOfALargeShard(t *testing.T) {
	runWithRows(t, func(t *testing.T, w *World) {
		old, all := w.leaderOf(0), []string(nil)
		w.stallNotices(old)
		for i := range 3000 { // they need several entries
			all = append(all, rowKey(i))
			w.rows.versions[rowKey(i)] = 1
		}
		for keys := range slices.Chunk(all, 300) {
			require.Contains(t, w.talk(old).do(append([]string{"MGET"}, keys...)...), "v1")
		}
		for _, key := range all {
			w.rows.versions[key]++
		}
		old.crash(false)
		assert.Equal(t, cachedRows, w.readRows(t, w.successor(0, old)))
	})
}

func TestScenarioALeaderWithoutAMajorityCannotSync(t *testing.T) {
	runWithRows(t, func(t *testing.T, w *World) {
		leader := w.leaderOf(0)
		for _, s := range w.servers {
			if s != leader {
				s.host.Pause(2 * time.Second)
			}
		}
		assert.Regexp(t, "^-(TRYAGAIN|ORIGIN) ", w.talk(leader).do("ORIGIN", "SYNC", "1000", rowKey(0)))
	})
}

// syncedRows is replicatedRows with the option lag.
func syncedRows(reads string) Plan {
	p := replicatedRows
	p.Synced, p.Reads = true, reads
	return p
}

func TestScenarioNoNodeServesARowThatACrashedLeaderHasMissed(t *testing.T) { // origin:O20
	simtest.Slow(t)
	runQuiet(t, syncedRows(""), func(t *testing.T, w *World) {
		old, all := w.leaderOf(0), []string(nil)
		for i := range 3000 { // their cleanup needs several entries
			all = append(all, rowKey(i))
			w.rows.versions[rowKey(i)] = 1
		}
		for keys := range slices.Chunk(all, 300) {
			require.Contains(t, w.talk(old).do(append([]string{"MGET"}, keys...)...), "v1")
		}
		old.crash(false)
		for _, key := range all {
			w.rows.versions[key]++
		}
		var readers []*talk
		for _, s := range w.others(old) { // these reads wait for the election
			single, whole := w.talk(s), w.talk(s)
			for _, command := range []string{"PING", "DBSIZE", "MGET row:1 row:2 row:3"} {
				single.send(strings.Fields(command)...)
			}
			for _, command := range []string{"MULTI", "MGET row:4 row:5 row:6", "EXEC"} {
				whole.send(strings.Fields(command)...)
			}
			readers = append(readers, single, whole)
		}
		for _, c := range readers {
			assert.Contains(t, c.reply(2), `["v2" "v2" "v2"]`)
		}
	})
}

func TestScenarioFollowersServeRowsAfterTheCleanup(t *testing.T) {
	simtest.Slow(t)
	p := syncedRows("local")
	p.Segment, p.Snapshot = 16<<10, 16<<10
	runQuiet(t, p, func(t *testing.T, w *World) {
		w.rows.versions[rowKey(0)] = 1
		old := w.leaderOf(0)
		old.crash(false)
		next := w.successor(0, old)
		c := w.talk(next)
		require.Equal(t, `"v1"`, c.do("GET", rowKey(0)))
		w.pass(time.Second)
		for range 100 { // the old leader needs a snapshot
			require.Equal(t, "+OK", c.do("SET", "filler", strings.Repeat("x", 8<<10)))
		}
		old.start()
		w.until(restWithin, w.unrest)
		w.pass(time.Second)
		for _, s := range w.others(next) {
			w.isolate(s)
			assert.Equal(t, `"v1"`, w.talk(s).do("GET", rowKey(0)))
		}
	})
}

func TestScenarioLocalReadsDoNotTrailASync(t *testing.T) { // origin:O20
	simtest.Slow(t)
	runQuiet(t, syncedRows("local"), func(t *testing.T, w *World) {
		for i := range 30 {
			key, c := rowKey(i), w.talk(w.servers[i%3])
			w.rows.versions[key] = 1
			require.Equal(t, `"v1"`, c.do("GET", key))
			w.pass(200 * time.Millisecond)
			w.rows.change(key)
			c.send([]string{"ORIGIN", "SYNC", "5000", key}[:3+i%2]...)
			c.send("GET", key)
			require.Equal(t, `+OK"v2"`, c.reply(1)+c.reply(2))
		}
	})
}

func TestScenarioLocalSearchesDoNotTrailASync(t *testing.T) { // origin:O20
	simtest.Slow(t)
	runQuiet(t, syncedRows("local"), func(t *testing.T, w *World) {
		writer, c := w.talk(w.leaderOf(0)), w.talk(w.others(w.leaderOf(0))[0])
		require.Equal(t, "+OK", c.do(strings.Fields("FT.CREATE docs PREFIX 1 doc: SCHEMA n NUMERIC")...))
		require.Equal(t, "+OK", c.do("ORIGIN", "SYNC", "5000"))
		for i := range 30 {
			writer.do("HSET", fmt.Sprint("doc:", i), "n", "1")
			require.Equal(t, fmt.Sprintf("[:%d]", i+1), c.do("FT.SEARCH", "docs", "*", "LIMIT", "0", "0"))
		}
	})
}

func TestScenarioSortWithALogUsesRows(t *testing.T) {
	runWithRows(t, func(t *testing.T, w *World) {
		c := w.talk(w.anyServer())
		do := func(command string) string { return c.do(strings.Fields(command)...) }
		const script = "EVAL return(redis.call('sort','ids','get','row:*',unpack(ARGV))) "
		do("RPUSH ids 2 1")
		assert.Equal(t, ":2", do("SORT ids BY row:* ALPHA GET row:* STORE out"))
		assert.Equal(t, `["v1" "v1"]:2`, do(script+"0")+do(script+"0 store out"))

		w.rows.versions["row:100"], w.rows.versions["row:102"], w.rows.versions["row:103"] = 2, 3, 4
		do("RPUSH ids 100 101")
		assert.Equal(t, `["v1" "v1"]`, do(script+"0 limit 0 2"))
		assert.Equal(t, ":4", do(script+"0 store out"))
		w.pass(2 * time.Second)
		assert.Equal(t, `["v1" "v1" "v2" nil]`, do("SORT_RO ids GET row:*"))
		assert.Equal(t, `["v1" "v1" "v2" nil]`, do(script+"2 row:100 row:101"))

		do("RPUSH ids 102")
		assert.Equal(t, "+OK+QUEUED[:1]", do("MULTI")+do("SORT ids BY row:* ALPHA DESC LIMIT 0 1 STORE out")+do("EXEC"))
		assert.Equal(t, `["102"]`, do("LRANGE out 0 -1"))

		c = w.talk(w.leaderOf(0))
		c.line.Send([]byte("RPUSH ids 103\r\nSORT ids GET row:* STORE out\r\n"))
		assert.Equal(t, ":6", c.reply(1))
		for _, s := range w.servers {
			assert.Equal(t, `["v1" "v1" "v2" "" "v3" "v4"]`, w.talk(s).do("LRANGE", "out", "0", "-1"))
		}
	})
}

func TestScenarioSortStoresTheRowsOfElementsThatOthersAdd(t *testing.T) {
	runWithRows(t, func(t *testing.T, w *World) {
		for i := range 18 {
			id, pusher, sorter := strconv.Itoa(100+i), w.talk(w.servers[i%3]), w.talk(w.servers[i/3%3])
			w.rows.versions["row:"+id] = 1
			pusher.send("RPUSH", "ids", id)
			sort := "SORT ids GET row:* STORE out\r\n"
			if i%2 == 1 {
				sort = "MULTI\r\n" + sort + "EXEC\r\n"
			}
			sorter.line.Send([]byte(sort))
			require.Regexp(t, `^\[?:\d`, sorter.reply(strings.Count(sort, "\n")-1))
			require.NotContains(t, w.talk(w.anyServer()).do("LRANGE", "out", "0", "-1"), `""`)
		}
	})
}

func TestScenarioSortStoresTheRowsOfElementsThatItsTransactionAdds(t *testing.T) {
	runWithRows(t, func(t *testing.T, w *World) {
		const stored = `:1 ["v1"]]`
		for i, test := range []struct{ before, want string }{
			{"RPUSH ids ID", stored},
			{"SADD a ID 1; SINTERSTORE ids a given", stored},
			{"SPOP other; SMOVE given a ID; RENAME a ids", stored},
			{"RPUSH a ID; BLMOVE a ids LEFT LEFT 0", stored},
			{"SORT given STORE ids", stored},
			{"SORT given GET row:* STORE a; COPY given ids", stored},
			{"SADD ids ID0 ID1 ID2 ID3 ID4 ID5; SPOP ids 5", `:1 [""]]`},
			{"SET ids ID", "WRONGTYPE"},
			{"SADD ids ID 1; SPOP ids", stored},
			{"SORT given BY row:* ALPHA STORE ids", stored},
			{"EVAL redis.call('rpush','ids',ID) 0", stored},
			{"SELECT 1; RPUSH ids ID; MOVE ids 0; SELECT 0", stored},
		} {
			id, c, reply := strconv.Itoa(100+i), w.talk(w.anyServer()), ""
			w.rows.versions["row:"+id] = 1
			commands := "DEL ids a given out; SADD given ID; MULTI; " + test.before +
				"; SORT ids BY row:* ALPHA GET row:* STORE out; LRANGE out 0 -1; EXEC"
			for command := range strings.SplitSeq(strings.ReplaceAll(commands, "ID", id), ";") {
				reply = c.do(strings.Fields(command)...)
			}
			assert.Contains(t, reply, test.want, test.before)
			for _, s := range w.servers {
				assert.Equal(t, c.say("DUMP ids")+c.say("DUMP out"), w.talk(s).say("DUMP ids")+w.talk(s).say("DUMP out"))
			}
		}
	})
}

func TestScenarioASyncContinuesAtTheNextLeader(t *testing.T) { // origin:O20
	for _, how := range []string{"failover", "SIGTERM", "crash"} {
		t.Run(how, func(t *testing.T) {
			runWithRows(t, func(t *testing.T, w *World) {
				old, clients := w.leaderOf(0), []*talk(nil)
				w.stallNotices(old)
				w.rows.change(rowKey(0))
				for _, s := range w.servers {
					for _, key := range []string{"", rowKey(0)} {
						if s != old || how == "failover" {
							c := w.talk(s)
							c.line.Send([]byte("PING\r\nORIGIN SYNC 30000 " + key + "\r\nGET row:0\r\n"))
							clients = append(clients, c)
						}
					}
				}
				w.pass(100 * time.Millisecond)
				switch how {
				case "failover":
					w.talk(w.others(old)[0]).send("CLUSTER", "FAILOVER")
				case "SIGTERM":
					old.terminate()
				default:
					old.crash(false)
				}
				w.successor(0, old)
				for _, o := range w.rows.servers {
					o.Resume()
				}
				for _, c := range clients {
					c.reply(2)
					assert.Equal(t, []string{"+PONG", "+OK", `"v2"`}, c.replies)
				}
			})
		})
	}
}
