package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/resp"
)

const counters = `#!lua name=counters
local calls, names = 0, {}
redis.register_function('add', function(keys, args)
	calls = calls + 1
	names[calls] = keys[1]
	return {redis.call('INCRBY', keys[1], args[1]), calls, #names}
end)
redis.register_function{function_name='show', callback=function(keys) return redis.call('GET', keys[1]) end, flags={'no-writes'}}`

// call returns the raw reply to a function. If logged is set, the call comes from a log.
func (s *server) call(t *testing.T, f *Function, logged bool, args ...string) string {
	c := cache.Call{Cmd: f.Row(s.store.Table.Lookup([]byte("fcall")), All), Now: s.now, Seed: 1, Reply: new(resp.Reply)}
	c.Args = [][]byte{[]byte("FCALL"), []byte(f.Digest)}
	if logged {
		c.Cmd, c.Args[1] = s.store.Table.Lookup([]byte("fcall")), f.Sent()
	}
	for _, arg := range args {
		c.Args = append(c.Args, []byte(arg))
	}
	s.space.Do(&c)
	return string(c.Reply.AppendTo(nil))
}

func TestEachCallBeginsWithTheLibraryAsItWasLoaded(t *testing.T) {
	s := newServer()
	library, err := s.store.Library([]byte(counters))
	require.NoError(t, err)
	all, err := new(Libraries).With([]*Library{library}, false)
	require.NoError(t, err)
	add := all.Function([]byte("ADD"))
	assert.Equal(t, "*3\r\n:2\r\n:1\r\n:1\r\n", s.call(t, add, false, "1", "k", "2"))
	assert.Equal(t, "*3\r\n:5\r\n:1\r\n:1\r\n", s.call(t, add, false, "1", "k", "3"))
	assert.Equal(t, "$1\r\n5\r\n", s.call(t, all.Function([]byte("show")), false, "1", "k"))

	replica := newServer() // it has no library: the log has its text
	assert.Equal(t, "*3\r\n:2\r\n:1\r\n:1\r\n", replica.call(t, add, true, "1", "k", "2"))
}

func TestALibraryThatDoesNotEndIsRefused(t *testing.T) { // scripts:L4
	simtest.Slow(t)
	s := newServer()
	for _, text := range []string{"while true do end", "local t = {} for i = 1, 1e9 do t[i] = {} end", "local s = 'x' while true do s = s .. s end"} {
		_, err := s.store.Library([]byte("#!lua name=a\n" + text))
		assert.EqualError(t, err, "ERR Error registering functions: ERR FUNCTION LOAD timeout", text)
	}
}

func TestACallOfAFunctionAllocatesNothing(t *testing.T) {
	s := newServer()
	library, err := s.store.Library([]byte(counters))
	require.NoError(t, err)
	f, r := library.Functions[0], new(resp.Reply)
	c := cache.Call{Cmd: f.Row(s.store.Table.Lookup([]byte("fcall")), All), Now: s.now, Seed: 1, Reply: r,
		Args: [][]byte{[]byte("fcall"), []byte("add"), []byte("1"), []byte("key"), []byte("2")}}
	assert.Zero(t, testing.AllocsPerRun(200, func() {
		r.Reset()
		s.space.Do(&c)
	}))
}
