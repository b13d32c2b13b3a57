package script

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/resp"
)

const (
	publishPages = "local page = ('x'):rep(2000) for i = 1, ARGV[1] do redis.call('PUBLISH', 'c', page) end return 1"
	tooMany      = "script ended: its messages need more memory"
)

func TestMessagesCountTowardTheMemoryOfAScript(t *testing.T) {
	simtest.Slow(t)
	for _, text := range []string{
		publishPages,
		strings.Replace(publishPages, "'PUBLISH'", "'SPUBLISH'", 1),
		strings.Replace(publishPages, "redis.call(", "pcall(redis.pcall, ", 1),
	} {
		s := newServer()
		s.bind(2)
		assert.Contains(t, s.eval(2, text, "0", "20000"), tooMany, text)
		assert.Less(t, len(s.space.TakeEvents(nil)), 10_000, text)
		assert.Equal(t, ":1\r\n", s.eval(2, text, "0", "5000"), text)
	}
}

func TestMessagesAndValuesShareTheMemoryOfAScript(t *testing.T) {
	const text = `local page = ('x'):rep(2000) for i = 1, ARGV[1] do redis.call('PUBLISH', 'c', page) end
		return #('x'):rep(10e6)`
	s := newServer()
	s.bind(2)
	assert.Equal(t, ":10000000\r\n", s.eval(2, text, "0", "3000"))
	s.space.TakeEvents(nil)
	assert.Contains(t, s.eval(2, text, "0", "7000"), "used up its memory")
}

func TestScriptsWhoseMessagesWaitTogetherShareTheirMemory(t *testing.T) {
	s := newServer()
	s.bind(2)
	assert.Equal(t, ":1\r\n", s.eval(2, publishPages, "0", "5000"))
	for range 10 {
		assert.Contains(t, s.eval(2, publishPages, "0", "5000"), tooMany)
	}
	assert.Equal(t, ":1\r\n", s.eval(2, publishPages, "0", "20"), "every script may publish a little")
	assert.Less(t, len(s.space.TakeEvents(nil)), 10_000)
}

func TestAScriptMayPublishOnAFullServer(t *testing.T) {
	simtest.Slow(t)
	s := newServer()
	s.bind(1)
	assert.Equal(t, ":0\r\n",
		s.eval(2, "return redis.call('PUBLISH', 'c', ARGV[1])", "0", strings.Repeat("x", 40<<20)))
	s.space.TakeEvents(nil)
	assert.Equal(t, ":1\r\n",
		s.eval(2, "for i = 1, 50000 do redis.call('PUBLISH', 'user:' .. i, ARGV[1]) end return 1", "0", "new mail"))
	assert.Len(t, s.space.TakeEvents(nil), 50_000)
}

func TestKeyspaceEventsNeverAbortAScript(t *testing.T) {
	simtest.Slow(t)
	const text = `redis.call('MSET', 'session:1', 1, 'session:2', 2, 'other', 3)
		redis.call('PUBLISH', 'c', 'first')
		for i = 1, ARGV[1] do redis.call('EXPIRE', 'session:' .. i % 2 + 1, 1800) end
		return redis.call('DEL', 'other')`
	s := newServer()
	s.bind(2)
	s.space.Notify(cache.EventGeneric)
	require.Equal(t, ":1\r\n", s.eval(2, text, "0", "50000"))
	assert.Len(t, s.space.TakeEvents(nil), 50_002, "events that fit are kept")

	require.Equal(t, ":1\r\n", s.eval(2, text, "0", "150000"))
	events := s.space.TakeEvents(nil)
	require.Less(t, len(events), 100_000)
	assert.Equal(t, "first", events[0].Key)
	assert.Equal(t, "del", events[len(events)-1].Name)
	lost := cache.Event{Name: "expire", Key: "session:2", Seed: 1, Step: 2, Lost: true, Channel: "session:"}
	assert.Equal(t, lost, events[1])
}

func TestTheMessagesOfOlderEntriesAreNotCharged(t *testing.T) {
	for level, want := range map[uint8]string{9: ":1", 12: ":1", 13: tooMany} {
		s := newServer()
		c := cache.Call{Cmd: s.store.Table.Lookup([]byte("eval")), Level: level, Bound: 2, Tally: new(cache.Tally),
			Args: [][]byte{[]byte("EVAL"), []byte(publishPages), []byte("0"), []byte("10000")}}
		c.Reply = &resp.Reply{Proto: 2}
		s.space.Do(&c)
		assert.Contains(t, string(c.Reply.AppendTo(nil)), want, level)
	}
}

func TestALoggedScriptIsChargedOnlyForTheMessagesOfItsEntry(t *testing.T) {
	s := newServer()
	eval := func(entry *cache.Tally) string {
		c := cache.Call{Cmd: s.store.Table.Lookup([]byte("eval")), Level: 13, Bound: 2, Tally: entry,
			Args: [][]byte{[]byte("EVAL"), []byte(publishPages), []byte("0"), []byte("5000")}}
		c.Reply = &resp.Reply{Proto: 2}
		s.space.Do(&c)
		return string(c.Reply.AppendTo(nil))
	}
	var first, second cache.Tally
	assert.Equal(t, ":1\r\n", eval(&first))
	assert.True(t, first.Exceeded(), "later scripts need a new entry")
	assert.Contains(t, eval(&first), tooMany)
	assert.Equal(t, ":1\r\n", eval(&second))
}

func TestTheCountOfAMessageSurvivesDiscardedEvents(t *testing.T) {
	simtest.Slow(t)
	s := newServer()
	s.bind(2)
	s.space.Notify(cache.EventString)
	s.store.Table.Lookup([]byte("publish")).Flags |= cache.MayReplicate | cache.PubSub
	s.store.Receivers = func(_ *cache.Call, e *cache.Event) int64 { return int64(len(e.Channel)) }
	assert.Equal(t, ":5\r\n", s.eval(2, `for i = 1, 9 do redis.call('SET', 'k', i) end
		redis.call('PUBLISH', 'one', 'm') for i = 1, 120000 do redis.call('SET', 'k', i) end
		return redis.call('PUBLISH', 'three', 'm')`, "0"))
}
