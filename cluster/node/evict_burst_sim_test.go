package node_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// fillUntilEviction writes keys of one size until the server evicts one more than it had so far.
func fillUntilEviction(t *testing.T, w *nodetest.World, d *nodetest.Direct, prefix string) {
	before := infoFigure(t, d, "evicted_keys")
	for batch := 0; infoFigure(t, d, "evicted_keys") == before; batch++ {
		writeBatch(t, d, prefix+strconv.Itoa(1000+batch))
		w.RunFor(time.Millisecond)
	}
}

const batchKeys = 50

func writeBatch(t *testing.T, d *nodetest.Direct, prefix string) {
	mset := []string{"MSET"}
	for i := range batchKeys {
		mset = append(mset, prefix+":"+strconv.Itoa(10+i), strings.Repeat("v", 100))
	}
	require.Equal(t, "OK", d.Text(mset...))
}

// LHD allocates its history at the first eviction.
func TestEvictionsKeepPaceWithWritesWhenTheHistoryIsAllocated(t *testing.T) {
	o := nodetest.Options{Seeds: 1, Cores: 2, Settings: words("--maxmemory 8mb --maxmemory-policy allkeys-lhd")}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		fillUntilEviction(t, w, d, "a:")
		w.RunFor(2 * time.Second)
		assert.Less(t, infoFigure(t, d, "evicted_keys"), 10*batchKeys)
	})
}

func TestLargeValuesAreStoredWhileTheCacheShrinks(t *testing.T) {
	for _, policy := range []string{"allkeys-lru", "allkeys-lhd"} {
		o := nodetest.Options{Seeds: 3, Cores: 2, Settings: words("--maxmemory 16mb --maxmemory-policy " + policy)}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			d := w.Direct()
			fillUntilEviction(t, w, d, "a:")
			commands := [][]string{words("CONFIG SET maxmemory 6mb")}
			commands = append(commands, numbered(30, "SET", "large:#", strings.Repeat("v", 100<<10))...)
			replies := w.Pipeline(commands...).Wait()
			assert.Equal(t, len(commands), countOf(replies, "+OK"), "%s: %q", policy, replies)
		})
	}
}
