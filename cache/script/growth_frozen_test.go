package script

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/resp"
)

// apply runs a script as from a log entry, whose level and budget are in c.
func (s *server) apply(c *cache.Call, text string, keys ...string) (reply string) {
	s.store.Logged.Store(true)
	c.Args = [][]byte{[]byte("eval"), []byte(text), fmt.Append(nil, len(keys))}
	for _, key := range keys {
		c.Args = append(c.Args, []byte(key))
		c.Keys = append(c.Keys, s.space.Layout().Key([]byte(key)))
	}
	c.Cmd, c.Reply, c.Now, c.Verdict = s.store.Table.Find(c.Args), new(resp.Reply), 1000, cache.Accepted
	s.space.Do(c)
	return string(c.Reply.Buf)
}

// budgetSteps add, move, read and remove data. The checksums below depend on them, so they never change.
var budgetSteps = []string{
	`for i = 1, n do call('RPUSH', 'list', page) end`,
	`for i = 1, n do call('ZADD', 'zset', i, page .. i) end`,
	`for i = 1, n do call('HSET', 'hash', i % 90, page) end`,
	`for i = 1, n do call('SET', i, page) end`,
	`for i = 1, n do call('APPEND', 'text', page) end`,
	`for i = 1, n do call('XADD', 'stream', 'MAXLEN', 50, '*', 'f', page) end`,
	`for i = 1, n do call('SADD', 'set', (call('LPOP', 'list') or '') .. i) end`,
	`for i = 1, n do call('RPOPLPUSH', 'list', 'active') end`,
	`for _, e in ipairs(call('ZRANGE', 'zset', 0, n)) do call('RPUSH', 'list', e) end`,
	`local all = {} for i = 1, 4 * n do all[i] = page .. i end`,
	`call('SET', 'text', page:rep(n))`,
	`call('SETRANGE', 'text', n * #page, 'x')`,
	`call('SET', 'lock', 1, 'NX')`,
	`call('INCRBY', 'count', n - 10)`,
	`call('HEXPIRE', 'hash', 100, 'FIELDS', 1, 1)`,
	`call('COPY', 'list', n, 'REPLACE')`,
	`call('ZUNIONSTORE', 'union', 1, 'zset')`,
	`call('SORT', 'list', 'BY', 'nosort', 'STORE', 'sorted')`,
	`call('RENAME', 'list', 'active')`,
	`call('SWAPDB', 0, 1)`,
	`call('LPOP', 'list', n)`,
	`call('LRANGE', 'list', 0, n)`,
	`call('MGET', 'text', 'text')`,
	`call('LTRIM', 'list', n, -1)`,
	`call('DEL', 'zset', 'text')`,
}

// budgetChecksum runs random entries of a level under small bounds. It returns a checksum of their replies, and of the
// number of writes at which each has ended.
func budgetChecksum(level uint8, entries int) string {
	random, sum := rand.New(rand.NewPCG(uint64(level), 0)), crc32.NewIEEE()
	oneOf := func(values ...int) int { return values[random.IntN(len(values))] }
	var s *server
	for i := range entries {
		if i%10 == 0 {
			s = newServer()
		}
		bound, spare := cache.Mebibytes(oneOf(0, 1, 1, 2, 2, 5)), cache.Mebibytes(oneOf(0, 0, 20))
		tally, scripts := new(cache.Tally), oneOf(1, 1, 1, 3, 8)
		for range scripts {
			text := fmt.Sprintf("local call, n, page = redis.pcall, %d, ('x'):rep(%d)",
				oneOf(1, 30, 600), oneOf(50, 6000, 15_000))
			for range oneOf(1, 2, 4) {
				text += " " + budgetSteps[random.IntN(len(budgetSteps))]
			}
			c := &cache.Call{Level: level, Bound: bound, Spare: spare, InTxn: scripts > 1}
			if bound != 0 {
				c.Tally = tally
			}
			code, _, _ := strings.Cut(s.apply(c, text), " ")
			fmt.Fprintln(sum, code, s.space.Changes(), tally.Exceeded())
		}
	}
	return fmt.Sprintf("%08x", sum.Sum32())
}

// Release 0.7.0 has computed these checksums, and 0.8.0 those of level 10. If one changes, a stored log no longer
// replays to the same keys.
func TestTheBudgetsOfReleasedLevelsNeverChange(t *testing.T) {
	want := map[uint8]string{7: "380b9e03", 8: "0b473849", 9: "49ccfbdb", 10: "3469f2d6"}
	for level, sum := range want {
		assert.Equal(t, sum, budgetChecksum(level, 30), "level %d", level)
	}
	t.Run("many entries", func(t *testing.T) {
		simtest.Long(t)
		for level, sum := range map[uint8]string{7: "9e2d5a8d", 8: "776ece8a", 9: "733ac616", 10: "7e038b84"} {
			assert.Equal(t, sum, budgetChecksum(level, 600), "level %d", level)
		}
	})
}
