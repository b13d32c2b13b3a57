package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestOriginStaleCoversWritesThatTheOriginHasStored(t *testing.T) {
	const table, redis = "postgres://simulated/db table rows", "redis://simulated"
	for _, line := range []string{table + " ttl 0", table + " ttl 1h", redis, redis + " ttl 1h"} {
		settings := []string{"--appendonly", "yes", "--origin row:* " + line + " write behind stale 1h"}
		o := nodetest.Options{Settings: settings, Seeds: 1, Node: withSlowLog}
		nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
			c := w.Direct()
			for _, write := range []string{"SET row:a 1", "APPEND row:a 2", "SET row:a 3 EX 600"} {
				c.Do(words(write)...)
				require.Equal(t, ":0", c.Do("ORIGIN", "WAIT", "60000").String())
				w.Origin.Values["row:a"] = "changed"
				assert.Equal(t, ":1", c.Do("ORIGIN", "STALE", "*").String(), "%s: %s", line, write)
				assert.Equal(t, "changed", c.Text("GET", "row:a"), "%s: %s", line, write)
			}

			c.Do("SET", "row:b", "1", "EX", "30")
			c.Do("INCR", "row:b")
			require.Equal(t, ":0", c.Do("ORIGIN", "WAIT", "60000").String())
			w.Origin.Fails = 1
			c.Do("SET", "row:a", "unsent")
			assert.Equal(t, ":0", c.Do("ORIGIN", "STALE", "row:a").String())
			assert.Equal(t, "unsent", c.Text("GET", "row:a"))
			w.RunFor(31 * time.Second)
			assert.Contains(t, c.Do("GET", "row:b").String(), "-ORIGIN", "an outage must not extend a client's TTL")
		})
	}
}
