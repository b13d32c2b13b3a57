package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// expiringPayload is the DUMP of Redis 8.8 for a hash whose field a expires in the year 2100.
const expiringPayload = "\x19\x00\xd8\xc3\x2c\xbb\x03\x00\x00\x1d\x1d\x00\x00\x00\x06\x00\x81\x61\x02\x01\x01\xf4\x00\xd8\xc3\x2c\xbb\x03\x00\x00\x09\x81\x62\x02\x02\x01\x00\x01\xff\x0e\x00\xfc\x89\x95\xe3\x3a\x83\x16\x3c"

func TestScenarioDeadlinesOfFieldsBeginWithLevel4(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Bare: true, Seeds: 2}, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, Plan{Servers: 3, Shards: 1, Factor: 3, SyncMax: time.Millisecond, Segment: 256 << 10, Snapshot: 16 << 20})
		for _, s := range w.servers {
			s.level = 3
			s.start()
		}
		w.until(restWithin, w.unrest)
		calls := [][]string{
			{"HEXPIRE", "h", "1000", "FIELDS", "1", "a"},
			{"HSCAN", "h", "0", "NOVALUES"},
			{"RESTORE", "{h}restored", "0", expiringPayload},
			{"EVAL", "return redis.call('HSETEX', KEYS[1], 'EX', 1000, 'FIELDS', 1, 'b', 2)", "1", "h"},
			{"EVAL", "redis.call('HSET', KEYS[1], 'c', 3) return redis.call('HSCAN', KEYS[1], 0, 'NOVALUES')", "1", "h"},
			{"EVAL", "return redis.call('RESTORE', KEYS[1], 0, ARGV[1])", "1", "{h}scripted", expiringPayload},
		}
		w.talk(w.leaderOf(0)).do("HSET", "h", "a", "1")
		for _, s := range w.servers {
			for _, args := range calls {
				reply := w.talk(w.leaderOf(0)).do(args...)
				require.True(t, strings.HasPrefix(reply, "-ERR "), "%.60q: %s", args, reply)
				if args[0] != "EVAL" {
					assert.Contains(t, reply, "needs level 4")
				}
			}
			s.crash(false)
			s.level = 4
			s.start()
			w.until(restWithin, w.unrest)
		}
		w.until(restWithin, func() string { return strings.TrimPrefix(w.talk(w.leader(0)).do("CLUSTER", "LEVEL", "4"), "+OK") })
		w.pass(time.Second)
		for _, args := range calls {
			reply := w.talk(w.leaderOf(0)).do(args...)
			require.False(t, strings.HasPrefix(reply, "-"), "%.60q: %s", args, reply)
		}
		w.blackout()
		w.until(restWithin, w.unrest)
		assert.Contains(t, w.talk(w.leaderOf(0)).do("INFO", "keyspace"), "subexpiry=3")
		w.compare()
	})
}

func TestScenarioTheNextLeaderDeletesExpiredFields(t *testing.T) {
	runQuiet(t, Plan{Servers: 3, Shards: 1, Factor: 3}, func(t *testing.T, w *World) {
		first := w.leaderOf(0)
		c := w.talk(first)
		c.do("HSET", "h", "lasts", "1")
		c.do("EVAL", "for i = 1, 1000 do redis.call('HSETEX', KEYS[1], 'EX', 20, 'FIELDS', 1, i, i) end", "1", "h")
		require.Equal(t, ":1001", c.do("HLEN", "h"))
		first.crash(false)
		w.pass(30 * time.Second)
		for _, s := range w.servers {
			if s != first {
				assert.Contains(t, w.talk(s).do("INFO", "stats"), "expired_subkeys:1000", s.name)
			}
		}
		first.start()
		w.until(restWithin, w.unrest)
		assert.Equal(t, ":1", w.talk(w.leaderOf(0)).do("HLEN", "h"))
		w.compare()
	})
}
