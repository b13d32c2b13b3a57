package script

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/resp"
)

// scanStep returns the cursor, the page and the work of one step.
const scanStep = "local r = redis.call(unpack(ARGV)) return {tostring(tonumber(r[1])), r[2], tostring(os.clock())}"

// scanAlike runs a whole scan on two replicas, which must agree on each step. It returns the number of strings.
func scanAlike(t *testing.T, a, b *server, command string, between func()) (found, steps int) {
	for cursor := "0"; cursor != "0" || steps == 0; steps++ {
		args := append([]string{scanStep, "1", "{a}"}, strings.Fields(fmt.Sprintf(command, cursor))...)
		text := a.eval(2, args...)
		require.Equal(t, text, b.eval(2, args...), command)
		reply, _, err := resp.Decode([]byte(text))
		require.NoError(t, err)
		require.Len(t, reply.List, 3, text)
		cursor, found = string(reply.List[0].Text), found+len(reply.List[1].List)
		between()
	}
	return found, steps
}

func TestScansOfElementsPageAlikeAfterASnapshot(t *testing.T) {
	for _, elements := range []int{60, 100, 400, 1000} {
		leader := newLarge(t, elements)
		replica := leader.restored(t)
		for command, each := range map[string]int{"SSCAN {a}set": 1, "HSCAN {a}hash": 2, "ZSCAN {a}zset": 2} {
			found, steps := scanAlike(t, leader, replica, command+" %s COUNT 20", func() {})
			assert.Equal(t, each*elements, found, command)
			if elements == 1000 {
				assert.Equal(t, 50, steps, command)
			}
		}
	}
}

func TestScanPagesAlikeWithOtherShardsWhileKeysChange(t *testing.T) {
	a, b := newServer(), newServer()
	b.space = cache.NewKeyspace(cache.Layout{Shards: 7, Owners: 1, Databases: 16, HashKey: [2]uint64{1, 2}}).All()
	b.space.SetIndexKey(a.space.Layout().HashKey)
	*b.space.Attachment(new(cache.Call)) = NewEngine(b.store, false)
	a.eval(2, "for i = 1, 500 do redis.call('SET', 'stays, but has expired' .. i, 1, 'PX', 1) end", "0")
	round := 0
	both := func(text string) {
		round++
		for _, s := range []*server{a, b} {
			s.now++
			s.store.Logged.Store(true)
			require.Equal(t, "$-1\r\n", s.eval(2, text, "0", strconv.Itoa(round)))
		}
	}
	for _, afterwards := range []string{"'SWAPDB', 0, 1", "'FLUSHDB'", "'FLUSHALL'"} {
		both("for i = 1, 2000 do redis.call('SET', 'stays' .. i, 1) end")
		found, steps := scanAlike(t, a, b, "SCAN %s COUNT 50 MATCH stays*", func() {
			both("for i = 1, 50 do redis.call('SET', i .. ':' .. ARGV[1], 1) redis.call('DEL', i .. ':' .. ARGV[1] - 1) end")
		})
		assert.Equal(t, 2000, found)
		assert.InDelta(t, 41, steps, 1)
		both("redis.call(" + afterwards + ")")
	}
}

func TestAFewLongElementsArePagedAndTheCursorSurvivesGrowth(t *testing.T) {
	const text = `local add = loadstring('local name = ... return redis.call(' .. ARGV[2] .. ')')
		for i = 1, 12 do add(('x'):rep(65) .. i) end
		local first = redis.call(ARGV[1], 'k', 0, 'COUNT', 5)
		for i = 1, 1000 do add(i) end
		local rest = redis.call(ARGV[1], 'k', first[1], 'COUNT', 5000, 'MATCH', 'x*')
		local seen = {}
		for _, page in ipairs({first[2], rest[2]}) do
			for i = 1, #page, #first[2] / 5 do seen[tonumber(page[i]:sub(66))] = 'x' end
		end
		return {ok = table.concat(seen) .. ' ' .. #rest[2] / #first[2]}`
	adds := map[string]string{"HSCAN": "'HSET', 'k', name, 1", "SSCAN": "'SADD', 'k', name", "ZSCAN": "'ZADD', 'k', 1, name"}
	for scan, add := range adds {
		for _, logged := range []bool{false, true} {
			s := newServer()
			s.store.Logged.Store(logged)
			assert.Equal(t, "+xxxxxxxxxxxx 1.4\r\n", s.eval(2, text, "0", scan, add), scan)
		}
	}
}
