//go:build processes

package processes

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestProcessesInMemory kills one of three servers with --storage memory, and then the two others. The first time all keys stay, and the
// second time the cluster returns without them.
func TestProcessesInMemory(t *testing.T) { // cluster:I15, cluster:I16
	t.Parallel()
	s := newServers(t, 3)
	s.settings = []string{"--storage", "memory", "--join", strings.Join(s.addresses, ",")}
	restart := func(all ...int) {
		for _, i := range all {
			s.kill(i)
		}
		for _, i := range all {
			s.start(i)
		}
		for _, i := range all {
			s.awaitReady(i)
		}
	}
	c := newClient(s, 0)
	defer c.close()
	keys := func() (n int64) {
		for tag := range tags {
			s.await(func() bool {
				v, out := c.do(tag, "EXISTS", key(tag, "begin"))
				n += v.Int
				return out == done
			}, "a key with tag %d cannot be read", tag)
		}
		return n
	}
	s.setUp(func() {
		restart(0, 1, 2)
		s.awaitWrites()
	})
	restart(0)
	assert.EqualValues(t, tags, keys())
	restart(1, 2)
	assert.Zero(t, keys())
	s.awaitWrites()

	v, _, err := c.ask(s.addresses[0], "SAVE")
	require.NoError(t, err)
	assert.Contains(t, string(v.Text), "keeps no RDB file")
	for i := range s.procs {
		files, err := os.ReadDir(s.home(i))
		require.NoError(t, err)
		assert.Len(t, files, 1, "only the logfile")
	}
}
