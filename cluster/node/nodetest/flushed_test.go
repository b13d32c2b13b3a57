package nodetest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestFlushedKeysDoNotReturnAfterAPowerCut(t *testing.T) {
	for _, lines := range []string{"FLUSHALL", "FLUSHDB ASYNC", "FLUSHALL, SET other 1", "MULTI, FLUSHALL, EXEC", "BGSAVE, FLUSHALL", "EVAL redis.call('FLUSHALL') 0"} {
		t.Run(lines, func(t *testing.T) {
			nodetest.Run(t, nodetest.Options{Settings: []string{"--save", "3600 1"}, Seeds: 4}, func(t *testing.T, w *nodetest.World) {
				w.Pipeline([]string{"SET", "session", "revoked"}, []string{"SAVE"}).Wait()
				if w.OneIn(2) {
					w.Restart()
				}
				var commands [][]string
				for line := range strings.SplitSeq(lines, ",") {
					commands = append(commands, strings.Fields(line))
				}
				require.NotContains(t, strings.Join(w.Pipeline(commands...).Wait(), " "), "ERR")
				w.PowerCut()
				w.Restart()
				assert.Zero(t, w.Direct().Do("EXISTS", "session").Int)
			})
		})
	}
}

func TestAFlushWritesNoDumpWithoutNeed(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Settings: []string{"--save", "3600 1"}, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		w.Pipeline([]string{"SET", "k", "1"}, []string{"FLUSHALL"}).Wait()
		assert.Contains(t, w.Direct().Text("INFO", "persistence"), "rdb_saves:0", "no dump has keys")
		w.PingPong([]string{"SET", "k", "1"}, []string{"SAVE"}, []string{"CONFIG", "SET", "save", ""}, []string{"FLUSHALL"}).Wait()
		assert.Len(t, dumped(t, w), 1, "without save points only SAVE replaces the dump")
	})
}
