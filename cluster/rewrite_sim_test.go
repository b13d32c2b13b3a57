package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// A backup script sends BGREWRITEAOF, and copies the files as soon as INFO shows no rewrite.
func TestINFOShowsARewriteFromItsReplyToItsEnd(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--appendonly", "yes"}, Usual: 30, Seeds: 200, Node: withLog(t, 1<<30)}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		rewrite := func() (info string) {
			replies := w.Pipeline([]string{"BGREWRITEAOF"}, []string{"INFO", "persistence"}).Wait()
			require.Contains(t, replies[0], "started")
			info = replies[1]
			for polls := 0; strings.Contains(info, "aof_rewrite_in_progress:1"); polls++ {
				require.Less(t, polls, 10_000, "the rewrite does not end")
				w.RunFor(time.Millisecond)
				info = w.Direct().Text("INFO", "persistence")
			}
			return info
		}
		for snapshots := 2; snapshots < 10; snapshots++ { // the log has begun with one
			w.Direct().Do("INCR", "n")
			writer := w.PingPong(slices.Repeat([][]string{{"INCR", "n"}}, 20)...) // a snapshot waits for its entries
			require.Contains(t, rewrite(), fmt.Sprint("aof_rewrites:", snapshots))
			writer.Wait()
		}
		rewrite()
		require.Contains(t, rewrite(), "aof_last_bgrewrite_status:ok", "it also ends if nothing has changed")
	})
}
