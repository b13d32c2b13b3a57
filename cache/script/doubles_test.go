package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// A script can store the text of a score, so an entry must see the text of its level.
func TestScriptsSeeTheScoresOfTheirLevel(t *testing.T) {
	const fill = `redis.call('ZADD', KEYS[1], '1e16', 'x')
		for i = 1, ARGV[1] do redis.call('ZADD', KEYS[1], i, i) end `
	for _, read := range []string{
		"redis.call('ZSCORE', KEYS[1], 'x')",
		"redis.call('ZINCRBY', KEYS[1], 0, 'x')",
		"redis.call('ZPOPMAX', KEYS[1])[2]",
		"redis.call('ZRANGE', KEYS[1], -1, -1, 'WITHSCORES')[2]",
		"redis.call('ZUNION', 1, KEYS[1], 'WITHSCORES')[2 * ARGV[1] + 2]",
		"redis.call('ZSCAN', KEYS[1], 0, 'MATCH', 'x', 'COUNT', 5000)[2][2]",
	} {
		for _, others := range []string{"0", "2000"} {
			s, text := newServer(), fill+"return {ok = "+read+"}"
			assert.Equal(t, "+10000000000000000\r\n", s.eval(2, text, "1", "z", others), read)
			s.level = 12
			assert.Equal(t, "+1e+16\r\n", s.eval(2, text, "1", "z", others), read)
			s.level = 13
			assert.Equal(t, "+10000000000000000\r\n", s.eval(2, text, "1", "z", others), read)
		}
	}
}
