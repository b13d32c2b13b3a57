package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestScriptsSeeTheVersionOfTheirLevel(t *testing.T) {
	const text = "return {ok = string.format('%s %x', redis.REDIS_VERSION, redis.REDIS_VERSION_NUM)}"
	s := newMember()
	assert.Equal(t, "+8.8.0 80800\r\n", s.eval(2, text, "1", "{a}0"))
	s.level = versionLevel - 1
	assert.Equal(t, "+8.6.0 80600\r\n", s.eval(2, text, "1", "{a}0"))
	s.level = versionLevel
	assert.Equal(t, "+8.8.0 80800\r\n", s.eval(2, text, "1", "{a}0"))
	s.level = 3
	assert.Equal(t, "+7.4.0 70400\r\n", s.eval(2, text, "1", "{a}0"))
}
