package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

const storedRows = 500

// runWithCompressedSnapshot runs a server whose log has a snapshot with storedRows compressed values.
func runWithCompressedSnapshot(t *testing.T, f func(t *testing.T, w *nodetest.World)) {
	settings := strings.Fields("--appendonly yes --fsync always --compression yes --enable-debug-command yes")
	o := nodetest.Options{Settings: settings, Seeds: 1, Node: withLog(t, 1<<30)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		writeRows(w, 0, storedRows)
		w.RunFor(2 * time.Second)
		w.Direct().Do("BGREWRITEAOF")
		w.RunFor(time.Second)
		f(t, w)
	})
}

func writeRows(w *nodetest.World, first, n int) {
	args, records := []string{"MSET"}, hittest.NewRecords(1)
	for i := first; i < first+n; i++ {
		args = append(args, fmt.Sprint("row:", i), records.JSON(i, 32))
	}
	w.Direct().Do(args...)
}

func TestAStartHasCompressedTheEntriesAfterItsSnapshotWhenItServes(t *testing.T) {
	runWithCompressedSnapshot(t, func(t *testing.T, w *nodetest.World) {
		writeRows(w, storedRows, 100)
		w.PowerCut()
		w.Restart()
		assert.Contains(t, w.Direct().Text("INFO", "duva"), fmt.Sprint("compressed_values:", storedRows+100))
	})
}

// Each round lets the snapshot get one operation on the disk further, until it has ended.
func TestAPowerCutAtEachPointOfACompressedSnapshotLosesNothing(t *testing.T) {
	runWithCompressedSnapshot(t, func(t *testing.T, w *nodetest.World) {
		points := 0
		for struck := true; struck; points++ {
			writeRows(w, storedRows+points, 1)
			digest := w.Direct().Text("DEBUG", "DIGEST")
			left := points
			var cut *vfs.Image
			w.Disk.Watch = func(int, string, string) {
				if left--; left == -1 {
					cut = w.Disk.Survivors(vfs.Seeded(w.Uint64()))
				}
			}
			w.Direct().Do("BGREWRITEAOF")
			w.RunFor(time.Second)
			w.Disk.Watch = nil
			w.PowerCut()
			if struck = cut != nil; struck {
				w.Disk = vfs.NewSim(cut, vfs.Faults{Tears: vfs.AllTears, Garbage: true}, vfs.Seeded(w.Uint64()))
			}
			w.Restart()
			require.NoError(t, w.LoadError, "point %d", points)
			require.Equal(t, digest, w.Direct().Text("DEBUG", "DIGEST"), "point %d", points)
			require.Regexp(t, `aof_base_size:\d{5}\r`, w.Direct().Text("INFO", "persistence"), "raw, it has 400 KB")
		}
		assert.Greater(t, points, 5)
	})
}

func TestBackupsOfCompressedValuesAreOrdinaryDumpsThatObeyRDBCompression(t *testing.T) {
	runWithCompressedSnapshot(t, func(t *testing.T, w *nodetest.World) {
		page := strings.Repeat("page", 10_000)
		w.Direct().Do("SET", "page", page)
		for _, setting := range []string{"yes", "no"} {
			w.Direct().Do("CONFIG", "SET", "rdbcompression", setting)
			file, ended := "", false
			w.Node.BackupAll(func(p node.CutPart, next func()) {
				if file, ended = file+string(p.Data), p.Last; !ended {
					next()
				}
			})
			w.Await("the backup", time.Minute, func() bool { return ended })
			assert.Equal(t, setting == "no", strings.Contains(file, page))
			for in, kind := rdb.NewReader(strings.NewReader(file), rdb.Options{}), rdb.KindAux; kind != rdb.KindEnd; {
				e, err := in.Next()
				require.NoError(t, err)
				kind = e.Kind
			}
		}
	})
}
