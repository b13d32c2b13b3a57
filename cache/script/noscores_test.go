package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestInAClusterZScanWithoutScoresKeepsTheirOrderOnLevel4(t *testing.T) {
	s := newMember()
	s.level = 4
	s.eval(2, "for i = 1, 3000 do redis.call('ZADD', KEYS[1], -i, 'member ' .. i) end", "1", "{a}z")
	const text = "return {ok = table.concat(redis.call('ZSCAN', KEYS[1], 0, 'NOSCORES', 'MATCH', '*000', 'noscores')[2], ', ')}"
	assert.Equal(t, "+member 3000, member 2000, member 1000\r\n", s.eval(2, text, "1", "{a}z"))
}
