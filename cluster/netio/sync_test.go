package netio

import (
	"io"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node"
)

func TestSyncSendsADumpAndEnds(t *testing.T) {
	simtest.Slow(t)
	onBothPaths(t, func(t *testing.T, network string) {
		n := startNode(t, network, "--dir", t.TempDir())
		want := map[string]string{}
		for i := range 300 {
			key := strconv.Itoa(i)
			want["0:"+key] = strings.Repeat(key, 10*i)
			n.ask("SET", key, want["0:"+key])
		}
		for options, want := range map[string]map[string]string{"": want, "capa eof rdb-only 1": want, "capa eof rdb-filter-only functions": {}} {
			c := n.dial()
			require.Equal(t, "+OK\r\n", c.do(strings.Fields("REPLCONF "+options)...))
			c.send(request("SYNC"))
			head, file, _ := strings.Cut(c.rest(), "\r\n")
			if options == "" {
				assert.Equal(t, "$"+strconv.Itoa(len(file)), head)
			} else {
				require.Equal(t, head, "$EOF:"+file[len(file)-40:])
				file = file[:len(file)-40]
			}
			items, _, err := readBackup(file)
			require.NoError(t, err, options)
			assert.Equal(t, want, items, options)
		}
	})
}

func TestSyncNeedsTheRightToReadAllKeys(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	for keys, want := range map[string]string{"~app:*": "-NOPERM", "%W~*": "-NOPERM", "%R~*": "$"} {
		require.Equal(t, "+OK\r\n", n.ask("ACL", "SETUSER", "ann", "reset", "on", "nopass", "+sync", keys))
		c := n.dial()
		c.do("AUTH", "ann", "x")
		c.send(request("SYNC") + request("QUIT"))
		assert.True(t, strings.HasPrefix(c.rest(), want), keys)
	}
}

func TestSyncWaitsForAnotherBackupForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := operate(t, "rdbcompression no") // so that the first part is not the last one
		o.do("SET", "k", strings.Repeat("v", 1<<20))
		release := make(chan struct{})
		go o.server.writeSync(node.Sync{}, writerFunc(func(b []byte) (int, error) {
			<-release
			return len(b), nil
		}))
		synctest.Wait()
		assert.NoError(t, o.server.writeSync(node.Sync{Functions: true}, io.Discard), "functions need no snapshot")
		assert.ErrorIs(t, o.server.writeSync(node.Sync{}, io.Discard), errBacksUp)

		time.AfterFunc(backupLeader/2, func() { close(release) })
		var file strings.Builder
		require.NoError(t, o.server.writeSync(node.Sync{}, &file))
		items, _, err := readBackup(file.String())
		require.NoError(t, err)
		assert.Len(t, items["0:k"], 1<<20)
	})
}
