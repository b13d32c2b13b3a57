package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each script asks to be killed by a message in the log, when it has run for long enough.
func TestRunningScriptsAreKilled(t *testing.T) {
	s := newServer()
	var errs []error
	s.store.Log = func(_ int, text string) {
		errs = []error{s.store.Kill(), s.store.KillFunctions()}
		if running := s.store.Running(); running != nil {
			assert.Equal(t, text, running.Name)
		}
	}
	const killed = "-ERR Script killed by user with SCRIPT KILL...\r\n"
	assert.Equal(t, killed, s.eval(2, "for i = 1, 1e6 do end redis.log(0, '') while true do end", "0"))
	assert.Equal(t, []error{nil, errScriptRuns}, errs)

	library, err := s.store.Library([]byte("#!lua name=a\nredis.register_function('f', function(keys) for i = 1, 1e6 do end redis.log(0, 'f') while true do end end)" +
		"redis.register_function('g', function(keys) for i = 1, 1e6 do end redis.call('SET', keys[1], 1) redis.log(0, 'g') end)"))
	require.NoError(t, err)
	assert.Equal(t, killed, s.call(t, library.Functions[0], false, "0"))
	assert.Equal(t, []error{errFunctionRuns, nil}, errs)
	assert.Nil(t, s.store.Running())

	assert.Equal(t, "$-1\r\n", s.call(t, library.Functions[1], false, "1", "k"), "it has written, so it runs to its end")
	assert.Equal(t, []error{errFunctionRuns, ErrUnkillable}, errs)
	assert.Equal(t, "$-1\r\n", s.eval(2, "redis.log(0, '')", "0"))
	assert.Equal(t, []error{ErrNotBusy, ErrNotBusy}, errs, "a script that has just begun does not count")
}

func TestALoopOfCommandsIsKilledSoon(t *testing.T) {
	s := newServer()
	rounds := 0
	s.store.Log = func(int, string) {
		rounds++
		_ = s.store.Kill()
	}
	assert.Contains(t, s.eval(2, "while true do redis.call('KEYS', '*') redis.log(0, '') end", "0"), errKilled.Error())
	assert.Less(t, rounds, 200)
}

func TestAKilledScriptDoesNotBeginToWrite(t *testing.T) {
	s := newServer()
	s.store.Log = func(int, string) { assert.NoError(t, s.store.Kill()) }
	assert.Contains(t, s.eval(2, "for i = 1, 1e6 do end redis.log(0, '') redis.pcall('SET', 'k', 1)", "0"), errKilled.Error())
	assert.Equal(t, ":0\r\n", s.eval(2, "return redis.call('EXISTS', 'k')", "0"))
}
