package clustertest

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/importer"
	"duva/cluster/node"
	psync "duva/cluster/node/feed"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/resp"
)

// fullSync is a replica that has sent PSYNC. It stands in for package netio.
type fullSync struct {
	dump   []byte
	reader *psync.Reader
}

// syncWith asks a server for a full sync, and calls then if it gets one.
func (w *World) syncWith(s *server, then func(*fullSync)) {
	var l *nodetest.Line
	f := new(fullSync)
	take := func(p node.CutPart, next func()) {
		f.dump = append(f.dump, p.Data...)
		if !p.Last {
			next()
		} else if p.Err == nil {
			then(f)
		}
	}
	l = w.Line(s.host, s.member.Node, w.net.delay, func(nodetest.Reply) { l.Close() }, func() {
		if l.Client().Sync().Follows {
			l.Client().BeginFeed(func(r *psync.Reader) { f.reader = r }, take)
		}
	})
	l.Client().AllowSync()
	l.Send(resp.AppendCommandString(nil, "PSYNC", "?", "-1"))
}

// read returns up to n bytes of the stream.
func (f *fullSync) read(n int64) ([]byte, error) {
	stream := make([]byte, n)
	got, err := f.reader.Read(stream, nil)
	return stream[:got], err
}

// replayed returns the keys and elements that a dump and some commands leave, with their deadlines.
func (w *World) replayed(t *testing.T, file []byte) (lines []string) {
	replay := importer.NewReplay(16, [2]uint64{1, 2}, w.Millis()+2*time.Hour.Milliseconds()) // ahead of any wrong clock
	left, err := replay.Read(bytes.NewReader(file), int64(len(file)))
	require.NoError(t, err)
	require.Zero(t, left, "the dump has begun inside a command or a transaction")
	var dump bytes.Buffer
	_, err = replay.WriteDump(&dump, rdb.Header{})
	require.NoError(t, err)
	all := rdb.Options{Size: int64(dump.Len()), Containers: true, Modules: cache.LoadsModule, Maps: cache.MapLoader}
	for r := rdb.NewReader(&dump, all); ; {
		item, err := r.Next()
		require.NoError(t, err)
		switch item.Kind {
		case rdb.KindEnd:
			slices.Sort(lines)
			return lines
		case rdb.KindItem:
			lines = appendItem(lines, r, item)
		}
	}
}

func appendItem(lines []string, r *rdb.Reader, item rdb.Event) []string {
	key := fmt.Sprintf("%d %s", item.DB, item.Key)
	// A Redis replica draws its own random numbers for Top-K, and merges the values of a t-digest at other times.
	if m := item.Module; m != nil && (m.Name == "TopK-TYPE" || m.Name == "TDIS-TYPE") {
		m.Fields = m.Fields[:4] // the parameters, and a digest's extremes
	}
	lines = append(lines, fmt.Sprintf("%s until %d: %s %v", key, item.Deadline, item.Value, item.Module))
	for rank := 0; item.Type.Shape() != rdb.NoContainer; {
		e, err := r.Element()
		if err != nil {
			break
		}
		switch shape := item.Type.Shape(); {
		case shape == rdb.List:
			rank++
		case shape == rdb.Stream && e.Text[0] == rdb.StreamConsumer:
			e.Value = nil // no command sets the times at which a consumer was seen
		case shape == rdb.Stream && e.Text[0] == rdb.StreamCounters:
			e.Value = e.Value[:8] // nor the count of duplicates
		}
		lines = append(lines, fmt.Sprintf("%s %d %q %q %v %d", key, rank, e.Text, e.Value, e.Score, e.Deadline))
	}
	return lines
}

// followAll takes a full sync from each server again and again. Each dump, with the stream up to the next one, must
// have the same keys as that.
func (w *World) followAll(last map[*server]*fullSync, pairs *[][2][]byte) {
	for _, s := range w.servers {
		if !s.up {
			continue
		}
		w.syncWith(s, func(next *fullSync) {
			old := last[s]
			last[s] = next
			if old == nil || old.reader.History != next.reader.History {
				return
			}
			stream, err := old.read(next.reader.From - old.reader.From)
			old.reader.Close(io.EOF)
			if err == nil && len(stream) > 0 {
				*pairs = append(*pairs, [2][]byte{append(old.dump, stream...), next.dump})
			}
		})
	}
	if !w.healing {
		w.After(w.upTo(1500*time.Millisecond), func() { w.followAll(last, pairs) })
	}
}

func TestSimulatedFeedsLeadFromOneDumpToTheNext(t *testing.T) {
	simtest.Slow(t)
	var all tally
	t.Run("seeds", func(t *testing.T) {
		nodetest.Run(t, nodetest.Options{Bare: true, Usual: 100, Part: 8}, func(t *testing.T, bare *nodetest.World) {
			p := DrawPlan(bare)
			p.Replicated, p.Shards = true, 1
			w := newWorld(bare, p)
			var pairs [][2][]byte
			w.followAll(map[*server]*fullSync{}, &pairs)
			w.run()
			for _, pair := range pairs {
				require.Equal(t, w.replayed(t, pair[1]), w.replayed(t, pair[0]))
			}
			all.add(map[string]int{"streams compared": len(pairs), "worlds": 1})
		})
	})
	t.Log(all.String())
	assert.GreaterOrEqual(t, all.labels["streams compared"], all.labels["worlds"]-1)
}

// follow returns when a server has sent its dump.
func (w *World) follow(t *testing.T, s *server) (synced *fullSync) {
	w.syncWith(s, func(f *fullSync) { synced = f })
	require.True(t, w.Await("a full sync", 10*time.Second, func() bool { return synced != nil }))
	return synced
}

func (f *fullSync) commands(t *testing.T) (names string) {
	stream, err := f.read(1 << 20)
	require.NoError(t, err)
	for args, rest, ok := resp.CutCommand(nil, stream); ok; args, rest, ok = resp.CutCommand(nil, rest) {
		names += string(args[0]) + " "
	}
	return names
}

func TestScenarioALongTransactionIsOneUnitInEachFeed(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		feeds, c := []*fullSync{w.follow(t, leader), w.follow(t, followers[0])}, w.talk(leader)
		c.exec(slices.Repeat([]string{"INCR n"}, 150)...)
		c.line.Send([]byte("DECR n\r\nDECR n\r\n"))
		w.pass(time.Second)
		for _, f := range feeds {
			assert.Equal(t, "MULTI "+strings.Repeat("INCR ", 150)+"EXEC DECR DECR ", f.commands(t))
		}
	})
}

func TestScenarioTheFeedIsCompleteWhenWritesHaveStopped(t *testing.T) {
	p := threeAsOne
	p.Reads = "local"
	runQuiet(t, p, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		f, operator, acknowledged := w.follow(t, followers[0]), w.talk(followers[0]), 0
		w.net.clogs[wire{leader.number, followers[0].number}] = 50 * time.Millisecond
		for _, s := range slices.Repeat(w.servers, 3) {
			var l *nodetest.Line
			l = w.Line(s.host, s.member.Node, w.net.delay, func(r nodetest.Reply) {
				if r.Err() == "" {
					acknowledged++
					l.Send([]byte("INCR n\r\n"))
				} else {
					assert.Contains(t, r.Err(), "NOREPLICAS")
				}
			}, func() {})
			l.Send([]byte("INCR n\r\n"))
		}
		w.pass(20 * time.Millisecond)
		require.Equal(t, "+OK", operator.say("CONFIG SET min-replicas-to-write 1000"))
		fed := strings.Count(f.commands(t), "INCR")
		w.pass(time.Second)
		assert.Equal(t, acknowledged, fed)
		assert.Positive(t, fed)

		followers[1].crash(false)
		w.pass(3 * time.Second)
		assert.Equal(t, "+OK", operator.say("CONFIG SET min-replicas-to-write 0"))
		assert.Equal(t, ":-1", w.talk(leader).say("DECR m"))
		assert.Contains(t, operator.say("CONFIG SET min-replicas-to-write 1000"),
			"All others have stopped their writes")
		assert.Contains(t, f.commands(t), "DECR")
		assert.Contains(t, w.talk(leader).say("SET k v"), "NOREPLICAS")
		assert.Equal(t, "+OK", operator.say("CONFIG SET min-replicas-to-write 0"))
		assert.Equal(t, "+OK", w.talk(leader).say("SET k v"))
	})
}

func TestScenarioANodeWithoutAMajorityServesNoReplica(t *testing.T) {
	p := threeAsOne
	p.Reads = "local"
	runQuiet(t, p, func(t *testing.T, w *World) {
		leader, _ := w.roles()
		f := w.follow(t, leader)
		w.isolate(leader)
		w.syncWith(leader, func(*fullSync) { t.Error("a deposed leader has sent a dump") })
		w.pass(10 * time.Second)
		_, err := f.read(100)
		assert.ErrorContains(t, err, "knows no leader")
		w.net.heal()
		w.until(restWithin, w.unrest)
		w.follow(t, leader)
	})
}

func TestScenarioALaggingFollowerServesNoStaleFullSync(t *testing.T) {
	p := threeAsOne
	p.Reads = "local"
	runQuiet(t, p, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		lagging := followers[0]
		w.net.clogs[wire{leader.number, lagging.number}] = 5 * time.Second // heartbeats still arrive on time
		require.Equal(t, "+OK", w.talk(leader).say("SET acknowledged 1"))
		check := func(f *fullSync) { assert.Contains(t, string(f.dump), "acknowledged") }
		w.syncWith(lagging, check) // the follower may also refuse
		w.pass(10 * time.Second)
		w.net.heal()
		w.until(restWithin, w.unrest)
		check(w.follow(t, lagging))
	})
}

func TestScenarioAShardedClusterRefusesReplicas(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 2, Factor: 1}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		assert.Contains(t, c.say("PSYNC ? -1"), "Redis cannot be its replica")
		assert.Contains(t, c.say("SYNC"), "needs PSYNC", "a replica tries this next")
	})
}
