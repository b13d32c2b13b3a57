package nodetest_test

// These tests make dumps in the simulator: on a disk that fails, and while clients write.

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/persist/vfs"
	"duva/resp"
)

// dumped returns the items of the dump on the disk, as a map from "database/key" to the value.
func dumped(t *testing.T, w *nodetest.World) map[string]string {
	t.Helper()
	b, ok := w.Disk.Seen().Bytes("dump.rdb")
	require.True(t, ok, "dump.rdb exists")
	items := map[string]string{}
	r := rdb.NewReader(bytes.NewReader(b), rdb.Options{Size: int64(len(b))})
	for {
		e, err := r.Next()
		if err == io.EOF {
			return items
		}
		require.NoError(t, err)
		if e.Kind == rdb.KindItem {
			name := fmt.Sprintf("%d/%s", e.DB, e.Key)
			_, twice := items[name]
			require.False(t, twice, name)
			items[name] = string(e.Value)
		}
	}
}

// Clients always write eight keys together. Each dump must have all of them as they were at one instant, between the
// SAVE and its reply.
func TestSimulatedDumpIsOneInstant(t *testing.T) { // seed:X18, seed:C5
	nodetest.Run(t, nodetest.Options{SettingsOf: nodetest.Settings}, func(t *testing.T, w *nodetest.World) {
		const rounds = 300
		var fill, writes [][]string
		for i := range 500 {
			fill = append(fill, []string{"SET", "filler" + strconv.Itoa(i), strings.Repeat("x", i)})
		}
		w.Pipeline(fill...).Wait()
		for i := range rounds {
			args := []string{"MSET"}
			for k := range 8 {
				args = append(args, "k"+strconv.Itoa(k), strconv.Itoa(i))
			}
			writes = append(writes, args, []string{"SET", "filler" + strconv.Itoa(w.Rand.IntN(500)), strings.Repeat("y", w.Rand.IntN(3000))})
			if i%100 == 50 {
				writes = append(writes, []string{pickOne(w, "FLUSHALL", "FLUSHDB")})
			}
		}
		writer := w.PingPong(writes...)
		for range 3 {
			before := len(writer.Replies)
			require.Equal(t, []string{"+OK"}, w.Pipeline([]string{"SAVE"}).Wait())
			after := len(writer.Replies)
			items := dumped(t, w)
			values := map[string]int{}
			for k := range 8 {
				values[items["0/k"+strconv.Itoa(k)]]++
			}
			require.Len(t, values, 1, "all eight keys are from one write: %v", values)
			for value := range values {
				n, err := strconv.Atoi(value)
				if err != nil {
					continue // before the first MSET, or after a flush
				}
				assert.GreaterOrEqual(t, 2*n+n/100+5, before, "the dump is older than the SAVE")
				assert.LessOrEqual(t, 2*n, after, "the dump is newer than the reply to SAVE")
			}
		}
		writer.Wait()
	})
}

func pickOne(w *nodetest.World, some ...string) string { return some[w.Rand.IntN(len(some))] }

func TestSimulatedRestartLoadsTheDump(t *testing.T) { // seed:D1, seed:A3, seed:S4, seed:D5, seed:U1
	nodetest.Run(t, nodetest.Options{SettingsOf: nodetest.Settings}, func(t *testing.T, w *nodetest.World) {
		large := strings.Repeat("large", 20_000)
		d := w.Direct()
		d.Do("SET", "foo", "bar")
		d.Do("SET", "foo2", "bar2", "PX", "9999999999")
		d.Do("SET", "soon", "x", "PX", "1000")
		d.Do("SET", "number", "007")
		d.Do("SET", "large", large)
		d.Do("SELECT", "3")
		d.Do("SET", "there", "-12")
		replid := field(d.Text("INFO", "replication"), "master_replid")
		require.Equal(t, "OK", d.Text("SAVE"))
		deadline := d.Int("LASTSAVE")
		assert.Equal(t, w.Millis()/1000, deadline)
		d.Do("SET", "after", "the dump")
		w.PowerCut()
		w.RunFor(time.Second)
		w.Restart()
		require.NoError(t, w.LoadError)
		d = w.Direct()
		assert.Equal(t, "bar", d.Text("GET", "foo"))
		assert.Equal(t, "bar2", d.Text("GET", "foo2"))
		assert.InDelta(t, 9999999999-1000, d.Int("PTTL", "foo2"), 1000)
		assert.Equal(t, "007", d.Text("GET", "number"))
		assert.Equal(t, large, d.Text("GET", "large"))
		assert.EqualValues(t, 4, d.Int("DBSIZE"), "expired keys and later writes are missing")
		assert.Equal(t, replid, field(d.Text("INFO", "replication"), "master_replid"))
		info := d.Text("INFO", "persistence")
		assert.Equal(t, "0", field(info, "loading"))
		assert.Equal(t, "5", field(info, "rdb_last_load_keys_loaded"))
		assert.Equal(t, "1", field(info, "rdb_last_load_keys_expired"))
		assert.Equal(t, "0", field(info, "rdb_changes_since_last_save"))
		d.Do("SELECT", "3")
		assert.Equal(t, "-12", d.Text("GET", "there"))
		d.Close()
	})
}

func field(info, name string) string {
	_, rest, _ := strings.Cut(info, "\r\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r\n")
	return value
}

// The node crashes in a random disk operation of a SAVE. The restart must load the old dump or the new one, not a
// mixture.
func TestSimulatedCrashLeavesOneDumpOrTheOther(t *testing.T) { // seed:D2, seed:X18
	nodetest.Run(t, nodetest.Options{}, func(t *testing.T, w *nodetest.World) {
		const keys = 40
		set := func(value string) {
			var all [][]string
			for i := range keys {
				all = append(all, []string{"SET", "k" + strconv.Itoa(i), value + strings.Repeat("x", 100*i)})
			}
			w.Pipeline(all...).Wait()
		}
		set("old")
		require.Equal(t, []string{"+OK"}, w.Pipeline([]string{"SAVE"}).Wait())
		before := w.Disk.Ops()
		set("new")
		op := 1 + w.Rand.IntN(12)
		w.Disk.Faults.Tears = vfs.AllTears
		w.Disk.Faults.Points = []vfs.Point{{Op: before + op, Kind: vfs.Crash}}
		replies := w.Pipeline([]string{"SAVE"}).Wait()
		require.Len(t, replies, 1)
		w.PowerCut()
		w.Disk.Faults.Points = nil
		w.Restart()
		require.NoError(t, w.LoadError)
		d := w.Direct()
		require.EqualValues(t, keys, d.Int("DBSIZE"))
		found := map[string]int{}
		for i := range keys {
			found[d.Text("GET", "k"+strconv.Itoa(i))[:3]]++
		}
		assert.Len(t, found, 1, "%v", found)
		if replies[0] == "+OK" {
			assert.Contains(t, found, "new")
		}
		d.Close()
	})
}

func TestSimulatedFailedSaveIsReportedAndHarmsNothing(t *testing.T) { // seed:C5
	o := nodetest.Options{Settings: []string{"--save", "3600 1"}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		d.Do("SET", "k", "old")
		require.Equal(t, "OK", d.Text("SAVE"))
		last := d.Int("LASTSAVE")
		old := w.Disk.Seen()
		d.Do("SET", "k", "new")
		w.RunFor(2 * time.Second)
		kind := vfs.IOError
		if w.Rand.IntN(2) == 0 {
			kind = vfs.NoSpace
		}
		w.Disk.Faults.Points = []vfs.Point{{Op: w.Disk.Ops() + 1 + w.Rand.IntN(2), Kind: kind}}
		reply := d.Text("SAVE")
		assert.Regexp(t, `^ERR (rdb: write at offset 0: write|create) dump\.rdb\.1\.tmp: (input/output error|no space left on device)$`, reply)
		assert.Equal(t, old.String(), w.Disk.Seen().String())
		assert.Equal(t, last, d.Int("LASTSAVE"))
		assert.Equal(t, "err", field(d.Text("INFO", "persistence"), "rdb_last_bgsave_status"))
		assert.Contains(t, d.Text("SET", "k", "newer"), "MISCONF Redis is configured to save RDB snapshots")
		assert.Equal(t, "new", d.Text("GET", "k"))
		assert.Equal(t, "OK", d.Text("CONFIG", "SET", "stop-writes-on-bgsave-error", "no"))
		assert.Equal(t, "OK", d.Text("SET", "k", "newest"))
		assert.Equal(t, "OK", d.Text("CONFIG", "SET", "stop-writes-on-bgsave-error", "yes"))
		require.Equal(t, "OK", d.Text("SAVE"))
		assert.Equal(t, "OK", d.Text("SET", "k", "newer"))
		assert.Equal(t, "newest", dumped(t, w)["0/k"])
	})
}

// A node that cannot read its dump serves no data and does not overwrite the file.
func TestSimulatedNodeRefusesADamagedDump(t *testing.T) { // seed:D3, seed:X19, seed:X20
	o := nodetest.Options{Settings: []string{"--save", "1 1", "--enable-debug-command", "yes"}, Seeds: 20}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for i := range 100 {
			d.Do("SET", "k"+strconv.Itoa(i), "v")
		}
		require.Equal(t, "OK", d.Text("SAVE"))
		b, _ := w.Disk.Seen().Bytes("dump.rdb")
		w.Disk.Flip("dump.rdb", w.Rand.IntN(len(b)), 1<<w.Rand.IntN(8))
		damaged := w.Disk.Seen()
		w.Restart()
		require.Error(t, w.LoadError)
		assert.Regexp(t, `^dump\.rdb: .*offset \d+`, w.LoadError.Error())
		d = w.Direct()
		assert.Equal(t, "LOADING Redis is loading the dataset in memory", d.Text("GET", "k1"))
		assert.Equal(t, "LOADING Redis is loading the dataset in memory", d.Text("SAVE"))
		assert.Equal(t, "LOADING Redis is loading the dataset in memory", d.Text("DEBUG", "RELOAD"))
		assert.Equal(t, "LOADING Redis is loading the dataset in memory", d.Text("DEBUG", "RELOAD", "NOSAVE"))
		assert.Equal(t, "LOADING Redis is loading the dataset in memory", d.Text("PING"), "a readiness probe must keep clients away")
		assert.Equal(t, "1", field(d.Text("INFO", "persistence"), "loading"))
		assert.Empty(t, d.Send(resp.AppendCommandString(nil, "SHUTDOWN", "SAVE")), "the node stops")
		w.RunFor(10 * time.Second)
		assert.Equal(t, 1, w.Shutdowns)
		assert.Equal(t, damaged.String(), w.Disk.Seen().String())
		d.Close()
	})
}

// Other clients get replies during a SAVE, even if the node has only one shard actor.
func TestSimulatedSaveDoesNotBlockOthers(t *testing.T) { // seed:Q3, seed:C5
	o := nodetest.Options{Settings: []string{"--shards", "1"}, Cores: 1, Seeds: 5}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		var fill []byte
		for i := range 30_000 {
			fill = resp.AppendCommandString(fill, "SET", "k"+strconv.Itoa(i), "v")
		}
		d.Send(fill)
		ops := w.Disk.Ops()
		save := w.Pipeline([]string{"SAVE"})
		w.RunUntil(func() bool { return w.Disk.Ops() > ops }, time.Minute)
		gets := w.PingPong(repeat(100, "GET", "k1")...)
		config := w.PingPong(repeat(100, "CONFIG", "GET", "dir")...)
		second := w.PingPong([]string{"PING"}, []string{"BGSAVE"}, []string{"BGSAVE", "SCHEDULE"}, []string{"SAVE"}, []string{"BGSAVE", "x"})
		w.RunUntil(save.Done, time.Hour)
		assert.NotEmpty(t, gets.Replies, "replies to GET before that to SAVE")
		assert.NotEmpty(t, config.Replies, "replies to CONFIG GET before that to SAVE")
		const busy = "-ERR Background save already in progress"
		replies := second.Wait()
		assert.Equal(t, "+PONG", replies[0])
		for _, reply := range replies[1:4] { // the first dump may have ended by then
			assert.Contains(t, []string{busy, "+Background saving started", "+OK"}, reply)
		}
		assert.Equal(t, "-ERR syntax error", replies[4])
		assert.Equal(t, []string{"+OK"}, save.Replies)
		assert.Len(t, dumped(t, w), 30_000)
		d.Close()
	})
}

func TestSimulatedSavePoints(t *testing.T) { // seed:S4
	o := nodetest.Options{Settings: []string{"--save", "60 10", "--save", "600 1"}, Seeds: 10}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		saves := func() string { return field(d.Text("INFO", "persistence"), "rdb_saves") }
		for i := range 9 {
			d.Do("SET", "k", strconv.Itoa(i))
		}
		w.RunFor(65 * time.Second)
		assert.Equal(t, "0", saves(), "too few changes")
		d.Do("SET", "k", "more")
		w.RunFor(3 * time.Second)
		assert.Equal(t, "1", saves())
		assert.Equal(t, "0", field(d.Text("INFO", "persistence"), "rdb_changes_since_last_save"))
		w.RunFor(610 * time.Second)
		assert.Equal(t, "1", saves(), "no write since the last dump")
		d.Do("DEL", "k")
		w.RunFor(3 * time.Second)
		assert.Equal(t, "2", saves())
		assert.Empty(t, dumped(t, w))
		w.Disk.Faults.Points = []vfs.Point{{Op: w.Disk.Ops() + 1, Kind: vfs.IOError}}
		d.Do("SET", "k", "v")
		w.RunFor(604 * time.Second)
		assert.Equal(t, "err", field(d.Text("INFO", "persistence"), "rdb_last_bgsave_status"))
		w.RunFor(5 * time.Second)
		assert.Equal(t, "3", saves(), "the node tries again")
		assert.Equal(t, map[string]string{"0/k": "v"}, dumped(t, w))
	})
}

func TestSimulatedShutdownSaves(t *testing.T) {
	for _, c := range []struct {
		save, command string
		dumps         bool
	}{
		{"3600 1", "SHUTDOWN", true}, {"", "SHUTDOWN", false}, {"", "SHUTDOWN SAVE", true},
		{"3600 1", "SHUTDOWN NOSAVE", false}, {"3600 1", "SHUTDOWN NOW FORCE", true},
	} {
		o := nodetest.Options{Settings: []string{"--save", c.save}, Seeds: 5}
		t.Run(c.command+c.save, func(t *testing.T) {
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				d := w.Direct()
				defer d.Close()
				d.Do("SET", "k", "v")
				d.Do("BGSAVE")
				d.Do("SET", "k", "w")
				assert.Empty(t, d.Send(resp.AppendCommandString(nil, strings.Fields(c.command)...)))
				assert.Equal(t, 1, w.Shutdowns)
				w.RunFor(time.Second)
				assert.Equal(t, c.dumps, dumped(t, w)["0/k"] == "w")
			})
		})
	}
	nodetest.Run(t, nodetest.Options{Settings: []string{"--save", "3600 1"}, Seeds: 5}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		w.Disk.Faults.Points = []vfs.Point{{Op: w.Disk.Ops() + 1, Kind: vfs.IOError}}
		assert.Equal(t, "ERR Errors trying to SHUTDOWN. Check logs.", d.Text("SHUTDOWN"))
		assert.Zero(t, w.Shutdowns)
		assert.Equal(t, "OK", d.Text("CONFIG", "SET", "stop-writes-on-bgsave-error", "no"))
	})
}

// Writes that arrive during the last dump wait. They run if the shutdown fails, and are never acknowledged otherwise.
func TestSimulatedNothingIsWrittenAfterTheLastDump(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: []string{"--save", "3600 1"}, Seeds: 30}, func(t *testing.T, w *nodetest.World) {
		fails := w.Rand.IntN(2) == 0
		if fails {
			w.Disk.Faults.Points = []vfs.Point{{Op: w.Disk.Ops() + 1 + w.Rand.IntN(4), Kind: vfs.IOError}}
		}
		var incrs [][]string
		for range 50 {
			incrs = append(incrs, []string{"INCR", "k"})
		}
		writer := w.PingPong(incrs...)
		d := w.Direct()
		w.RunUntil(func() bool { return len(writer.Replies) > w.Rand.IntN(50) }, time.Minute)
		reply := d.Send(resp.AppendCommandString(nil, "SHUTDOWN"))
		if fails {
			assert.Equal(t, "-ERR Errors trying to SHUTDOWN. Check logs.\r\n", string(reply))
			d.Do("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
			assert.Len(t, writer.Wait(), 50)
			return
		}
		assert.Empty(t, reply)
		w.RunFor(time.Second)
		n, _ := strconv.Atoi(dumped(t, w)["0/k"])
		assert.LessOrEqual(t, len(writer.Replies), n, "the dump lacks acknowledged writes")
		d.Close()
	})
}

func TestSimulatedShutdownIsAborted(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: []string{"--save", "3600 1"}, Seeds: 10}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		d.Do("SET", "k", "v")
		other := w.PingPong([]string{"PING"}, []string{"SHUTDOWN", "ABORT"})
		reply := d.Send(resp.AppendCommandString(nil, "SHUTDOWN"))
		w.RunFor(time.Second)
		switch last := other.Replies[1]; {
		case last == "+OK":
			assert.Equal(t, "-ERR Errors trying to SHUTDOWN. Check logs.\r\n", string(reply))
			assert.Zero(t, w.Shutdowns)
			assert.Equal(t, "OK", d.Text("SET", "k", "w"))
		default:
			assert.Equal(t, "-ERR No shutdown in progress.", last)
			assert.Empty(t, reply)
		}
	})
}
