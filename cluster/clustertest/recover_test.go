package clustertest

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist/rdb"
	"duva/raft"
)

// After any faults, the disks give the keys that the leaders have.
func TestSimulatedDisksGiveTheKeysBack(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 100, Part: 20}, func(t *testing.T, bare *nodetest.World) {
		draw := DrawPlan
		if bare.Rand.IntN(2) == 0 {
			draw = DrawSplitPlan
		}
		w := newWorld(bare, draw(bare))
		w.run()
		if !w.Failed() && !w.servers[0].member.Node.Config().InMemory() {
			want, got := w.leadersValues(t), w.recoveredValues(t)
			planted := fmt.Sprint(plantedDB, " ", plantedKey)
			// No entry has written a planted key, so the disks lack it even if no majority could repair the leader.
			if w.corruption.hash != 0 && got[planted] == "" {
				delete(want, planted)
			}
			// A follower that no majority could repair keeps the key in its snapshots. The recovery may use those.
			if want[planted] == "" && w.corruptionIsDisputed() {
				delete(got, planted)
			}
			require.Equal(t, want, got)
		}
	})
}

func TestTheDisksGiveTheKeysBackAtEachStageOfASplit(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 2, Factor: 3, Snapshot: 1 << 20}, func(t *testing.T, w *World) {
		s := w.servers[0]
		for i := range 20 {
			require.Equal(t, ":1", w.forwarded(s, "INCR", fmt.Sprint("k", i)))
		}
		want := w.leadersValues(t)
		require.NotRegexp(t, "^-", w.ask(s, "CLUSTER", "SPLIT", "SLOT", "0", "FORCE"))
		var names []string
		for end := w.Elapsed() + restWithin; w.topology().Has(0) || w.unsettled() != ""; w.pass(time.Millisecond / 2) {
			require.Less(t, w.Elapsed(), end)
			if now := s.disk.Seen().Names(); !slices.Equal(now, names) {
				names = now
				require.Equal(t, want, w.recoveredValues(t), names)
			}
		}
		require.Equal(t, want, w.recoveredValues(t))
	})
}

func TestAFlushIsUndoneAfterLaterWritesAndACrash(t *testing.T) {
	simtest.Slow(t)
	plan := Plan{Servers: 1, Shards: 2, Factor: 1, Segment: 1 << 16, Snapshot: 1 << 14, LogBytes: 1 << 18}
	for _, flush := range [][]string{{"FLUSHALL"}, {"FLUSHDB"}, {"EVAL", "return redis.call('FLUSHALL')", "1", "k"}} {
		if flush[0] == "EVAL" { // a sharded cluster refuses it
			plan.Shards, plan.Replicated = 1, true
		}
		runQuiet(t, plan, func(t *testing.T, w *World) {
			s := w.servers[0]
			write := func() {
				c := w.talk(s)
				for i := range 300 {
					require.Regexp(t, "^:", c.do("APPEND", fmt.Sprint("k", i%20), strings.Repeat("v", i)))
				}
				w.pass(time.Second)
			}
			write()
			want, before := w.leadersValues(t), time.UnixMilli(s.member.Node.Now())
			snapshots, _ := s.disk.List("snap/1")
			require.Len(t, snapshots, 1)
			require.Equal(t, "+OK", w.talk(s).do(flush...))
			write()
			s.crash(true)
			s.start()
			w.settle()
			write()
			require.Contains(t, s.disk.Seen().Names(), "snap/1/"+snapshots[0].Name+".kept")
			require.Equal(t, want, w.recoveredValues(t, "--until", before.Format(time.RFC3339Nano)))
		})
	}
}

// The entries before the flush reach a new segment only after the log has been told to keep its files.
func TestAFlushIsUndoneFromALeaderWhoseDiskWasBehind(t *testing.T) {
	simtest.Slow(t)
	plan := Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, Segment: 1 << 16, Snapshot: 1 << 17,
		LogBytes: 1 << 18}
	runQuiet(t, plan, func(t *testing.T, w *World) {
		w.setFsync(t, "always")
		w.until(restWithin, w.unrest)
		leader, large := w.leaderOf(0), strings.Repeat("v", 1<<16)
		c := w.talk(leader)
		leader.slow = 1500 * time.Millisecond
		require.Equal(t, "+OK", c.do("SET", "a", "written first"))
		require.Equal(t, "+OK", c.do("SET", "b", large))
		want := w.leadersValues(t)
		w.pass(10 * time.Millisecond)
		before := time.UnixMilli(leader.member.Node.Now())
		require.Equal(t, "+OK", c.do("FLUSHALL"))
		leader.slow = 0
		w.pass(3 * time.Second)
		for range 20 {
			require.Equal(t, "+OK", c.do("SET", "c", large))
			w.pass(200 * time.Millisecond)
		}
		file, _ := recoverFrom(t, []*server{leader}, "--until", before.Format(time.RFC3339Nano))
		require.ElementsMatch(t, slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(lastingValues(t, file))))
	})
}

func TestTheReportHasEachFlushOfAScript(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 1, Shards: 1, Factor: 1, Replicated: true}, func(t *testing.T, w *World) {
		for range 2 {
			require.Equal(t, "+OK", w.talk(w.servers[0]).say("EVAL return(redis.call('FLUSHALL')) 0"))
			w.pass(2 * time.Second)
		}
		_, report := w.runRecovery(t)
		require.Equal(t, 2, strings.Count(report, "A flush deleted keys"), report)
	})
}

func (w *World) recoveredValues(t *testing.T, flags ...string) map[string]string {
	file, _ := w.runRecovery(t, flags...)
	return lastingValues(t, file)
}

// runRecovery runs --recover on copies of all disks, and returns the file and the report.
func (w *World) runRecovery(t *testing.T, flags ...string) ([]byte, string) {
	return recoverFrom(t, w.servers, flags...)
}

// recoverFrom is runRecovery for the disks of some servers.
func recoverFrom(t *testing.T, servers []*server, flags ...string) ([]byte, string) {
	dir := t.TempDir()
	defer os.RemoveAll(dir)
	for _, s := range servers {
		image := s.disk.Seen()
		for _, name := range image.Names() {
			path := filepath.Join(dir, s.name, name)
			content, _ := image.Bytes(name)
			require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
			require.NoError(t, os.WriteFile(path, content, 0o600))
		}
		flags = append(flags, "--from", filepath.Join(dir, s.name))
	}
	cfg, err := config.Load(append(flags, "--recover", filepath.Join(dir, "all.rdb")), nil, nil)
	require.NoError(t, err)
	var report strings.Builder
	complete, err := cluster.Recover(cfg, servers[0].member.Node.BareUsers(), &report, io.Discard)
	require.NoError(t, err)
	require.True(t, complete, report.String())
	file, err := os.ReadFile(cfg.Recovery.Out)
	require.NoError(t, err)
	return file, report.String()
}

func (w *World) leadersValues(t *testing.T) map[string]string {
	var files [][]byte
	for _, shard := range w.topology().Present() {
		var file []byte
		ended := false
		w.until(restWithin, w.unsettled)
		w.leader(raft.Group(shard+1)).member.Node.BackupShard(shard, func(p node.CutPart, next func()) {
			file, ended = append(file, p.Data...), p.Last
			if !ended {
				next()
			}
		})
		require.True(t, w.RunUntil(func() bool { return ended }, restWithin))
		files = append(files, file)
	}
	return lastingValues(t, files...)
}

// lastingValues describes the keys without a TTL in some RDB files. Others may expire between two looks.
func lastingValues(t *testing.T, files ...[]byte) map[string]string {
	values := map[string]string{}
	for _, file := range files {
		in := rdb.NewReader(bytes.NewReader(file), rdb.Options{Containers: true, Modules: cache.LoadsModule, Maps: cache.MapLoader})
		for e, err := in.Next(); err != io.EOF; e, err = in.Next() {
			require.NoError(t, err)
			if e.Kind == rdb.KindItem && e.Deadline == 0 {
				key := fmt.Sprintf("%d %s", e.DB, e.Key)
				require.NotContains(t, values, key)
				values[key] = fmt.Sprintf("%v %d %s", e.Type, e.Items, e.Value)
			}
		}
	}
	return values
}
