package lua

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// purges has scripts, each with pairs of a piece and a replacement after which it is no purge.
var purges = map[string][][2]string{
	`local at, n = 0, 0
	local page
	repeat
		page = redis.call('SCAN', at, 'MATCH', ARGV[1] .. '*')
		at = tonumber(page[1])
		if page[2] then
			for i, k in pairs(page[2]) do redis.call('del', k) n = n + 1 end
		end
	until 0 == at
	return n`: {
		{"0, 0", "0, 5"},
		{"0, 0", "ARGV[2], 0"},
		{"ARGV[1] ..", "n .."},
		{"at = tonumber(page[1])", "at = 0"},
		{"at = tonumber(page[1])", ""},
		{"if page[2] then", "if n < 50000 then"},
		{"if page[2] then", "if page[2] then n = n + 1"},
		{"if page[2] then", "if page[2] then else"},
		{"pairs(page[2])", "pairs(ARGV)"},
		{"'del', k", "'del', i"},
		{"'del', k", "'del', k .. ':lock'"},
		{"'del', k", "'del', k, 'index'"},
		{"'del'", "'incr'"},
		{"redis.call('del', k)", ""},
		{"n + 1", "n + i"},
		{"n + 1", "n + #page[2]"},
		{"n + 1", "n + 1 break"},
		{"n = n + 1", "at = at + 1"},
		{"0 == at", "0 == at or n > 50000"},
		{"0 == at", "0 == n"},
		{"0 == at", "0 ~= at"},
		{"return n", "return page[2]"},
		{"return n", "return n .. ' keys'"},
		{"local page", "local page, tonumber"},
	},
	`local at, n = '0', 0
	repeat
		local page = redis.call('SCAN', at, 'MATCH', ARGV[1], 'COUNT', 1000)
		local keys = page[2]
		if #keys > 0 then redis.call('UNLINK', unpack(keys)) n = n + #keys end
		at = page[1]
	until at == '0'
	return n`: {
		{"#keys > 0", "#keys > 1"},
		{"#keys > 0", "#keys >= 0"},
		{"#keys > 0", "#keys < 50000"},
		{"#keys > 0", "keys"},
		{"unpack(keys)", "unpack(keys, 2)"},
		{"unpack(keys)", "(unpack(keys))"},
		{"page[2]", "redis.call('KEYS', '*')"},
	},
	`local all = redis.call('KEYS', ARGV[1])
	for i = 1, #all, 5000 do redis.call('DEL', unpack(all, i, math.min(i + 4999, #all))) end
	return 1`: {
		{"4999", "4998"},
		{"i = 1", "i = 2"},
		{"#all,", "50000,"},
		{"#all)", "50000)"},
		{"all, i,", "all, 1,"},
		{"for", "if #all > 50000 then return 0 end for"},
		{"return 1", "return all[1]"},
		{"return 1", "return )"},
	},
	"for _, k in ipairs(redis.call('keys', 'a*')) do redis.call('del', k) end": {
		{"'keys'", "'smembers'"},
		{"for", "local others = redis.call('keys', 'b*') for"},
		{" end", " end local late = ARGV[9] .. ''"},
	},
	`local pattern = ARGV[1]
	local all = redis.call('KEYS', pattern)
	for i = 1, #all do redis.call('DEL', all[i]) end
	return all`: {
		{"all[i]", "all[1]"},
		{"#all do", "#all, 2 do"},
		{"for", "table.remove(all) for"},
		{"ARGV[1]", "redis.call('GET', 'pattern')"},
	},
}

func TestOnlyAScriptThatDeletesAllItsKeysIsAPurge(t *testing.T) {
	assert.False(t, IsPurge(""))
	for text, changes := range purges {
		assert.True(t, IsPurge(text), text)
		for _, change := range changes {
			require.Contains(t, text, change[0])
			changed := strings.Replace(text, change[0], change[1], 1)
			assert.False(t, IsPurge(changed), changed)
		}
	}
}
