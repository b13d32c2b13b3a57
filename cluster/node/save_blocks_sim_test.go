package node_test

import (
	"bytes"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
	"duva/cluster/node/nodetest"
	"duva/persist/datadir"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

var evictionPolicies = words("allkeys-lhd allkeys-lru allkeys-lfu noeviction volatile-lhd allkeys-random volatile-ttl")

func savedFile(w *nodetest.World) []byte {
	file, _ := w.Disk.Seen().Bytes("dump.rdb")
	return file
}

// saveInBlocks adds enough values for a dictionary, and saves a file that has all short strings in blocks.
func saveInBlocks(t *testing.T, w *nodetest.World, d *nodetest.Direct) {
	require.Empty(t, d.Do(words("CONFIG SET compression yes save-compressed yes")...).Err())
	records := hittest.NewRecords(1)
	for i := range 500 {
		d.Do("SET", "filler:"+strconv.Itoa(i), records.JSON(i, 16))
	}
	w.RunFor(5 * time.Second)
	require.Empty(t, d.Do("SAVE").Err())
	require.NotZero(t, itemTypes(t, w)[rdb.TypeBlock])
}

// The node saves while clients write, loses power at some point, and restarts with other shards and cores.
func TestSimulatedRestartsFromBlocks(t *testing.T) {
	o := nodetest.Options{Usual: len(evictionPolicies), SettingsOf: func(seed uint64) []string {
		policy := evictionPolicies[seed%uint64(len(evictionPolicies))]
		return append(words("--enable-debug-command yes --maxmemory 50mb --maxmemory-policy "+policy), savesCompressed...)
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		fillWithAllTypes(t, w, d)
		expectReplies(t, d, "MOVE row:3 5 => :1\nSAVE => +OK")
		old := d.Text("DEBUG", "DIGEST")
		expectReplies(t, d, "DEL doc:1 => :1")
		saved := d.Text("DEBUG", "DIGEST")

		crashes := w.OneIn(2)
		if crashes {
			w.Disk.Faults.Tears = vfs.AllTears
			w.Disk.Faults.Points = []vfs.Point{{Op: w.Disk.Ops() + 1 + w.Rand.IntN(10), Kind: vfs.Crash}}
		}
		commands := [][]string{{"BGSAVE"}}
		for range 300 {
			n := strconv.Itoa(w.Rand.IntN(500))
			commands = append(commands, [][]string{{"SET", "row:" + n, "later"}, {"DEL", "doc:" + n}, {"SET", "new:" + n, n},
				{"HSET", "hash:" + n, "id", "later"}, {"RPUSH", "list", n}}[w.Rand.IntN(5)])
		}
		w.Pipeline(commands...).Wait()
		w.RunFor(5 * time.Second)
		w.PowerCut()
		w.Disk.Faults.Points = nil
		w.Config.Shards = []int{4, 4, 1, 7, 16}[w.Rand.IntN(5)]
		w.Restart()
		require.NoError(t, w.LoadError)
		require.NotZero(t, itemTypes(t, w)[rdb.TypeBlock])
		d = w.Direct()
		if got := d.Text("DEBUG", "DIGEST"); !crashes || got != old {
			assert.Equal(t, saved, got)
		}
		assert.Greater(t, infoFigure(t, d, "compressed_values"), 1500)
		assert.Equal(t, int(d.Int("DBSIZE"))+1, infoFigure(t, d, "rdb_last_load_keys_loaded"))
	})
}

func TestBlocksKeepWhatEachPolicyKnowsAboutAKey(t *testing.T) {
	for policy, question := range map[string]string{"allkeys-lru": "IDLETIME", "allkeys-lfu": "FREQ"} {
		o := nodetest.Options{Seeds: 1, Settings: append(words("--maxmemory-policy "+policy), savesCompressed...)}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			d := w.Direct()
			fillWithAllTypes(t, w, d)
			for range 50 {
				d.Do("GET", "row:1")
			}
			want := []int64{d.Int("OBJECT", question, "row:1"), d.Int("OBJECT", question, "row:2")}
			require.NotEqual(t, want[0], want[1])
			saveAndRestart(t, w)
			d = w.Direct()
			assert.InDeltaSlice(t, want, []int64{d.Int("OBJECT", question, "row:1"), d.Int("OBJECT", question, "row:2")}, 1)
		})
	}
}

// placement saves, and returns the file's first block, which has the hash key.
func placement(t *testing.T, w *nodetest.World) string {
	expectReplies(t, w.Direct(), "SAVE => +OK")
	for in := rdb.NewReader(bytes.NewReader(savedFile(w)), rdb.Options{Stored: true}); ; {
		e, err := in.Next()
		if require.NoError(t, err); e.Kind == rdb.KindBlock {
			return string(e.Value)
		}
	}
}

func TestAFetchedDumpCannotChooseTheHashKey(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1, Cores: 2, Settings: savesCompressed}, func(t *testing.T, w *nodetest.World) {
		fillWithAllTypes(t, w, w.Direct())
		own := placement(t, w)
		saveAndRestart(t, w)
		assert.Equal(t, own, placement(t, w))

		file := savedFile(w)
		stamp := datadir.Stamp(bytes.NewReader(file), int64(len(file)))
		require.NoError(t, vfs.WriteFile(w.Disk, datadir.Fetched, []byte(stamp)))
		restartFrom(t, w, file)
		require.NoError(t, w.LoadError)
		assert.NotEqual(t, own, placement(t, w))
		assert.Equal(t, hittest.NewRecords(1).JSON(7, 16), w.Direct().Text("GET", "row:7"))
	})
}

func TestBlocksInAMissingDatabaseFailTheLoad(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1, Settings: savesCompressed}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		fillWithAllTypes(t, w, d)
		expectReplies(t, d, "MOVE row:3 5 => :1\nSAVE => +OK")
		w.Config.Databases = 5
		restartFrom(t, w, savedFile(w))
		assert.ErrorContains(t, w.LoadError, "there are keys in database 5, but the setting databases is 5")
	})
}

func readDump(t *testing.T, path string) []byte {
	file, err := os.ReadFile(path)
	require.NoError(t, err)
	return file
}
