package node_test

import (
	"bytes"
	"flag"
	"io"
	"maps"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cache/evict/hittest"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// These files have the values of fillWithAllTypes. Release 1.1.0 wrote the first, and the second has version 1 of the
// blocks.
const (
	compressedDumpPath = "../../testdata/dumps/compressed/all-types.rdb"
	blockDumpPath      = "../../testdata/dumps/compressed/blocks.rdb"
)

var createCompressedDump = flag.Bool("create-compressed-dump", false, "write "+blockDumpPath+" if it is missing")

var savesCompressed = words("--compression yes --save-compressed yes --shards 4")

const farFuture = "9000000000000"

// fillWithAllTypes writes values of every type and of every compressed form, including containers that take several
// items in a file. It returns the commands that read them.
func fillWithAllTypes(t *testing.T, w *nodetest.World, d *nodetest.Direct) (reads [][]string) {
	records := hittest.NewRecords(1)
	write := func(read string, args ...string) {
		require.Empty(t, d.Do(args...).Err(), args[:2])
		if name, rest, _ := strings.Cut(read, " "); read != "" {
			reads = append(reads, append([]string{name, args[1]}, strings.Fields(rest)...))
		}
	}
	for i := range 500 {
		n := strconv.Itoa(i)
		write("GET", "SET", "row:"+n, records.JSON(i, 16))
		write("JSON.GET", "JSON.SET", "doc:"+n, "$", records.JSON(i, 16))
		write("HGETALL", "HSET", "hash:"+n, "id", n, "body", records.JSON(i, 16))
	}
	for i := range 800 {
		write("", "RPUSH", "list", records.JSON(i, 16))
		write("", "HSET", "table", "field:"+strconv.Itoa(i), records.JSON(i, 16))
	}
	write("LRANGE 0 -1", "RPUSH", "list", "17")
	write("HGETALL", "HSET", "table", "17", "18")
	write("GET", "SET", "edited", records.JSON(1, 2000))
	write("GET", "INCR", "counter")
	write("SMEMBERS", "SADD", "set", "1", "2")
	write("ZRANGE 0 -1 WITHSCORES", "ZADD", "zset", "1.5", "a")
	write("XRANGE - +", "XADD", "stream", "1-1", "a", "b")
	write("BF.EXISTS a", "BF.ADD", "filter", "a")
	write("PFCOUNT", "PFADD", "sketch", "a", "b")
	write("HPEXPIRETIME FIELDS 1 a", "HSETEX", "fields", "PXAT", farFuture, "FIELDS", "1", "a", "b")
	write("PEXPIRETIME", "PEXPIREAT", "row:7", farFuture)
	write("PEXPIRETIME", "PEXPIREAT", "list", farFuture)
	w.RunFor(10 * time.Second)
	write("", "APPEND", "edited", "more")
	require.Greater(t, infoFigure(t, d, "compressed_values"), 1500)
	return reads
}

func repliesTo(d *nodetest.Direct, reads [][]string) (replies []string) {
	for _, args := range reads {
		replies = append(replies, d.Do(args...).String())
	}
	return replies
}

// itemTypes counts the items of the saved file by type.
func itemTypes(t *testing.T, w *nodetest.World) map[rdb.Type]int {
	file, _ := w.Disk.Seen().Bytes("dump.rdb")
	in := rdb.NewReader(bytes.NewReader(file), rdb.Options{Containers: true, Modules: cache.LoadsModule, Stored: true})
	counts := map[rdb.Type]int{}
	for e, err := in.Next(); err != io.EOF; e, err = in.Next() {
		require.NoError(t, err)
		if e.Kind == rdb.KindItem || e.Kind == rdb.KindBlock {
			counts[e.Type]++
		}
	}
	return counts
}

func restartFrom(t *testing.T, w *nodetest.World, file []byte) {
	require.NoError(t, vfs.WriteFile(w.Disk, "dump.rdb", file))
	w.PowerCut()
	w.Restart()
}

func TestACompressedDumpRestoresAllTypes(t *testing.T) {
	for _, format := range []string{"redis", "valkey"} {
		o := nodetest.Options{Seeds: 2, Settings: append(words("--dump-format "+format), savesCompressed...)}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			d := w.Direct()
			reads := fillWithAllTypes(t, w, d)
			saveAndRestart(t, w)
			types := itemTypes(t, w)
			assert.NotZero(t, types[rdb.TypeBlock])
			assert.Less(t, types[rdb.TypeStored]+types[rdb.TypeString], 50, "most keys are in blocks")
			assert.NotZero(t, types[rdb.TypeStoredPart])
			got := repliesTo(w.Direct(), reads)

			d = w.Direct()
			expectReplies(t, d, "CONFIG SET save-compressed no => +OK")
			saveAndRestart(t, w)
			for typ := range maps.Keys(itemTypes(t, w)) {
				assert.False(t, typ.Stored() || typ == rdb.TypeBlock, "the way back to Redis and to earlier releases")
			}
			d = w.Direct()
			assert.Equal(t, got, repliesTo(d, reads))

			expectReplies(t, d, "FLUSHALL => +OK")
			fillWithAllTypes(t, w, d)
			assert.Equal(t, repliesTo(d, reads), got)
		})
	}
}

func TestCompressedDumpsOfEachVersionLoadWhole(t *testing.T) {
	settings := append(words("--maxmemory 50mb --maxmemory-policy allkeys-lhd"), savesCompressed...)
	nodetest.Run(t, nodetest.Options{Seeds: 1, Settings: settings}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		reads := fillWithAllTypes(t, w, d)
		if _, err := os.Stat(blockDumpPath); err != nil && *createCompressedDump {
			expectReplies(t, d, "SAVE => +OK")
			require.NoError(t, os.WriteFile(blockDumpPath, savedFile(w), 0o644))
		}
		want, keys := repliesTo(d, reads), d.Int("DBSIZE")
		for _, path := range []string{compressedDumpPath, blockDumpPath} {
			restartFrom(t, w, readDump(t, path))
			require.NoError(t, w.LoadError)
			d = w.Direct()
			assert.Equal(t, keys, d.Int("DBSIZE"))
			assert.Equal(t, want, repliesTo(d, reads))
		}
	})
}

// The first item of a file that uses a dictionary also contains it.
func TestExpiredValuesStillProvideTheirDictionaries(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 2, Settings: savesCompressed}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		fillWithAllTypes(t, w, d)
		keys := d.Do("KEYS", "*").List
		for _, key := range keys {
			d.Do("EXPIRE", string(key.Text), "60")
		}
		expectReplies(t, d, "PERSIST row:7 => :1\nPERSIST doc:7 => :1\nPERSIST hash:7 => :1")
		w.RunFor(10 * time.Second)
		expectReplies(t, d, "SAVE => +OK")
		w.PowerCut()
		w.RunFor(time.Minute)
		w.Restart()
		require.NoError(t, w.LoadError)
		d = w.Direct()
		assert.EqualValues(t, 3, d.Int("DBSIZE"))
		assert.Equal(t, len(keys)-3, infoFigure(t, d, "rdb_last_load_keys_expired"))
		assert.Equal(t, hittest.NewRecords(1).JSON(7, 16), d.Text("GET", "row:7"))
	})
}

func TestADamagedCompressedDumpIsRefusedAndLeftAlone(t *testing.T) {
	intact := [][]byte{readDump(t, compressedDumpPath), readDump(t, blockDumpPath), readDump(t, blockDumpPath)}
	nodetest.Run(t, nodetest.Options{Seeds: 10, Settings: savesCompressed}, func(t *testing.T, w *nodetest.World) {
		file := bytes.Clone(intact[w.Rand.IntN(len(intact))])
		if at := 100 + w.Rand.IntN(len(file)-110); w.OneIn(3) {
			file = file[:at]
		} else {
			file[at] ^= 0x10
		}
		restartFrom(t, w, file)
		assert.ErrorContains(t, w.LoadError, "dump.rdb: ")
		w.RunFor(time.Minute)
		after, _ := w.Disk.Seen().Bytes("dump.rdb")
		assert.True(t, bytes.Equal(file, after))
	})
}

func TestWithoutCompressedValuesTheDumpKeepsItsFormat(t *testing.T) {
	o := nodetest.Options{Seeds: 1, Settings: append(words("--dump-format valkey"), savesCompressed...)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		expectReplies(t, w.Direct(), "HSETEX h EX 1000 FIELDS 1 a b => :1\nSAVE => +OK")
		file, _ := w.Disk.Seen().Bytes("dump.rdb")
		assert.Equal(t, "VALKEY", string(file[:6]))
	})
}
