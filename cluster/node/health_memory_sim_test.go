package node_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

func TestAServerThatRefusesWritesHasACriticalFinding(t *testing.T) {
	for _, tt := range []struct {
		name, policy, expiry string
		bytes                int
		want                 string // "": the server accepts writes
	}{
		{"no eviction", "noeviction", "", 20_000, "memory-full"},
		{"no key has a TTL", "volatile-lru", "", 20_000, "memory-full"},
		{"large values stop below the limit", "volatile-ttl", "", 150_000, "memory-full"},
		{"no value fits", "allkeys-lru", "", 5_000_000, "writes-refused"},
		{"keys with a TTL are evicted", "volatile-lru", "3600", 20_000, ""},
		{"all keys are evicted", "allkeys-lru", "", 20_000, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			settings := []string{"--shards", "4", "--maxmemory", "4mb", "--maxmemory-policy", tt.policy}
			nodetest.Run(t, nodetest.Options{Settings: settings, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
				d, keys := w.Direct(), 0
				defer d.Close()
				write := func() (refused bool) {
					keys++
					reply := d.Do("SETRANGE", strconv.Itoa(keys), strconv.Itoa(tt.bytes), "v")
					if tt.expiry != "" {
						d.Do("EXPIRE", strconv.Itoa(keys), tt.expiry)
					}
					return strings.Contains(reply.String(), "OOM")
				}
				for range 5_000_000 / tt.bytes {
					write()
				}
				for range 5 {
					write()
					w.RunFor(4 * time.Second)
				}
				assert.Equal(t, tt.want != "", write())
				found := d.Do("HEALTH", "FINDINGS").String()
				if tt.want == "" {
					assert.Equal(t, "[]", found)
					return
				}
				assert.Contains(t, found, `"`+tt.want+`" "severity" "critical"`)
				assert.Equal(t, 1, strings.Count(found, `"critical"`))
				d.Do("FLUSHALL")
				w.RunFor(20 * time.Second)
				assert.NotContains(t, d.Do("HEALTH", "FINDINGS").String(), "critical")
			})
		})
	}
}

func TestOneRefusedWriteAndANewLimitAreNoFindings(t *testing.T) {
	settings := []string{"--shards", "4", "--maxmemory-policy", "allkeys-lru"}
	nodetest.Run(t, nodetest.Options{Settings: settings, Seeds: 1}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		for key := range 200 {
			d.Do("SETRANGE", strconv.Itoa(key), "20000", "v")
		}
		d.Do("CONFIG", "SET", "maxmemory", "2mb")
		assert.Contains(t, d.Do("SETRANGE", "k", "5000000", "v").String(), "OOM")
		w.RunFor(30 * time.Second)
		assert.NotContains(t, d.Do("HEALTH", "EVENTS", "-1").String(), `"finding"`)
	})
}
