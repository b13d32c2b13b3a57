package node_test

import (
	"bytes"
	"cmp"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/resp"
)

// Each combination uses a different path through the encoder and the writer of dumps.
func TestDumpRestoresEverySizeAndDeadline(t *testing.T) { // seed:D1 seed:D4
	type item struct {
		key, value string
		deadline   int64 // 0: no deadline
	}
	for _, compress := range []string{"yes", "no"} {
		for _, checksum := range []string{"yes", "no"} {
			o := nodetest.Options{Settings: []string{"--rdbcompression", compress, "--rdbchecksum", checksum}, Seeds: 1}
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				d := w.Direct()
				var items []item
				for _, size := range []int{0, 1, 19, 20, 21, 63, 64, 500, 16_383, 16_384, resp.OwnedBytes - 1, resp.OwnedBytes, resp.OwnedBytes + 1, 300_000} {
					random := make([]byte, size)
					for i := range random {
						random[i] = byte(w.Rand.Uint32())
					}
					for kind, value := range []string{string(random), strings.Repeat("v", size), strings.Repeat("1", min(size, 19))} {
						for _, deadline := range []int64{0, w.Millis() + 1e9} {
							i := item{fmt.Sprintf("kind %d of %d bytes until %d", kind, size, deadline), value, deadline}
							items = append(items, i)
							d.Do("SET", i.key, value)
							if deadline != 0 {
								d.Do("PEXPIREAT", i.key, strconv.FormatInt(deadline, 10))
							}
						}
					}
				}
				require.Equal(t, "OK", d.Text("SAVE"))
				dump, _ := w.Disk.Seen().Bytes("dump.rdb")
				assert.Equal(t, compress == "no", bytes.Contains(dump, bytes.Repeat([]byte("v"), 1000)))
				assert.Equal(t, checksum == "no", bytes.HasSuffix(dump, make([]byte, 8)))
				w.PowerCut()
				w.Restart()
				require.NoError(t, w.LoadError)
				d = w.Direct()
				assert.EqualValues(t, len(items), d.Int("DBSIZE"))
				for _, i := range items {
					assert.True(t, i.value == d.Text("GET", i.key), "%s: %.50q", i.key, d.Text("GET", i.key))
					assert.Equal(t, cmp.Or(i.deadline, -1), d.Int("PEXPIRETIME", i.key), i.key)
				}
				d.Close()
			})
		}
	}
}

// A dump does not contain the changes that happen while it is made. They count towards the next one.
func TestChangesDuringADumpCountForTheNextOne(t *testing.T) { // seed:S4
	o := nodetest.Options{Settings: []string{"--save", "60 20", "--shards", "2"}, Seeds: 5}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		fill := make([][]string, 5000)
		for i := range fill {
			fill[i] = []string{"SET", "k" + strconv.Itoa(i), "v"}
		}
		w.Pipeline(fill...).Wait()
		facts := func() [2]int { // number of dumps, and of changes since the last one
			info := d.Text("INFO", "persistence")
			return [2]int{fact(t, info, "rdb_saves"), fact(t, info, "rdb_changes_since_last_save")}
		}
		ops := w.Disk.Ops()
		save := w.Pipeline([]string{"SAVE"})
		w.RunUntil(func() bool { return w.Disk.Ops() > ops }, time.Minute)
		during := []string{"MSET"}
		for i := range 20 {
			during = append(during, "k"+strconv.Itoa(i), "during")
		}
		d.Do(during...)
		require.False(t, save.Done(), "the dump is still being made")
		require.Equal(t, []string{"+OK"}, save.Wait())
		w.RunFor(2 * time.Second)
		assert.Equal(t, [2]int{1, 20}, facts())
		w.RunFor(time.Minute)
		assert.Equal(t, [2]int{2, 0}, facts())
		w.PowerCut()
		w.Restart()
		d = w.Direct()
		assert.Equal(t, "during", d.Text("GET", "k19"))
	})
}

// A save point repeats a failed dump every few seconds until the disk has room. The log has one line about the failure, and the
// finding says that writes are refused.
func TestRepeatedFailuresOfADumpAreLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	logging := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		ports.Logger = slog.New(slog.NewTextHandler(&log, nil))
		return node.New(sys, cfg, ports)
	}
	nodetest.Run(t, nodetest.Options{Settings: []string{"--save", "1 1"}, Seeds: 1, Node: logging}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		w.Disk.Faults.Capacity = 1
		d.Do("SET", "k", "v")
		w.RunFor(time.Minute)
		want := map[string]int{"save point reached": 1, "saving the RDB file": 1, "RDB save failed;": 1}
		for line, times := range want {
			assert.Equal(t, times, strings.Count(log.String(), line), "%s: %s", line, log.String())
		}
		assert.Contains(t, d.Text("LATENCY", "DOCTOR"), "the server is rejecting writes until a save succeeds")
		assert.Contains(t, log.String(), `level=ERROR msg="finding raised" finding=dump-failed`)
		assert.Contains(t, log.String(), `finding=dump-failed severity=critical subject=""`)
		d.Do("BGSAVE")
		w.RunFor(time.Second)
		assert.Equal(t, 2, strings.Count(log.String(), "RDB save failed;"), "the log has the result of each BGSAVE")
		w.Disk.Faults.Capacity = 0
		w.RunFor(time.Minute)
		assert.Equal(t, 1, strings.Count(log.String(), "RDB file saved"))
		assert.NotContains(t, d.Text("LATENCY", "DOCTOR"), "rejecting writes")
		d.Close()
	})
}
