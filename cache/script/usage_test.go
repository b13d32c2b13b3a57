package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
)

func TestALoggedScriptThatAsksForTheUseOfAKeyCausesAWarning(t *testing.T) {
	for _, subcommand := range []string{"IDLETIME", "FREQ"} {
		s := newMember()
		var lines []string
		s.store.Log = func(_ int, text string) { lines = append(lines, text) }
		text := "redis.call('INCR', KEYS[2]) return redis.call('OBJECT', '" + subcommand + "', KEYS[1])"
		ask := func() { assert.Equal(t, ":0\r\n", s.eval(2, text, "2", "{a}0", "{a}1")) }

		s.marks = cache.Unheard
		ask()
		assert.Empty(t, lines, "only the node of the client warns")

		s.marks = 0
		ask()
		ask()
		require.Len(t, lines, 1)
		assert.Contains(t, lines[0], "EVAL_RO")

		s.now += 3_600_000
		ask()
		assert.Len(t, lines, 2)
	}
}

func TestAScriptThatOnlyReadsGetsTheIdleTimeBesideALog(t *testing.T) {
	s := newMember()
	s.store.Log = func(_ int, text string) { t.Error(text) }
	s.now += 5000
	const text = "#!lua flags=no-writes\nreturn redis.call('OBJECT', 'IDLETIME', KEYS[1])"
	assert.Equal(t, ":5\r\n", s.eval(2, text, "1", "{a}0"))
}
