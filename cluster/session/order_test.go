package session

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// roundLengths returns the number of commands in each round of a pipeline.
func roundLengths(c *client, pipeline string) (lengths []int) {
	c.Filled(copy(c.Buffer(), lines(pipeline)))
	for r := c.round; c.Next(r, micros, 1) != Idle; r.Reset() {
		lengths = append(lengths, r.Calls())
	}
	return lengths
}

func TestAStandaloneRoundOnlyReadsOrIsBrief(t *testing.T) {
	for pipeline, want := range map[string][]int{
		"SET a 1 / GET bar / HSET bar f v / INCR a":                {4},
		"SMEMBERS a / HGETALL bar / SET a 1 / SET bar 1":           {2, 2},
		"SET a 1 / SET bar 1 / SMEMBERS a / GET bar":               {2, 2},
		"SPOP a 9 / SPOP a 9 / SET bar 1":                          {2, 1},
		"EVAL_RO return(1) 1 a / EVAL_RO return(1) 1 bar":          {1, 1},
		"SET a 1" + strings.Repeat(" / GET bar / SET a 1 GET", 20): {1 + briefFetches, 40 - briefFetches},
	} {
		assert.Equal(t, want, roundLengths(newWorld().connect(), pipeline), pipeline)
	}
	logged := newWorld()
	logged.shared.SetLogged(true)
	assert.Equal(t, []int{3}, roundLengths(logged.connect(), "SMEMBERS a / SPOP bar / GET a"), "a log orders the round")
}

func TestATTLOnAnotherShardWaitsForAnUnboundedScript(t *testing.T) {
	const (
		unbounded = "EVAL return(redis.call('SET',KEYS[1],#('x'):rep(ARGV[1]))) 1 a 1"
		bounded   = "EVAL return(redis.call('INCR',KEYS[1])) 1 a"
	)
	alone, sharded := newWorld(), newSplitWorld(t, 2, false)
	sharded.route(Route{Led: true})
	sharded.world.shared.ForwardCommands(false)
	c := alone.connect()
	require.Equal(t, "+OK :2", words(c.do(lines(unbounded+" / "+bounded))), "both have been quick so far")
	for other, c := range map[string]*client{"bar": c, "b": sharded.client} {
		assert.Equal(t, []int{2, 1}, roundLengths(c, unbounded+" / SET "+other+" 1 / PEXPIRE "+other+" 300"))
		assert.Equal(t, []int{2}, roundLengths(c, bounded+" / SET "+other+" 1 PX 300"))
	}
}

func TestAMessageWithoutSubscribersWaitsForTheWritesBeforeIt(t *testing.T) {
	w := newWorld()
	w.shared.Unheard = func([]byte) bool { return true }
	assert.Equal(t, []int{2, 2}, roundLengths(w.connect(), "PUBLISH c x / DEL lock / PUBLISH c x / PUBLISH c x"))
}

func TestOnlyNeighboursForOneShardAreForwardedTogether(t *testing.T) {
	const pipeline = "INCR b / PING / INCR c / INCR a / GET b"
	w := newSplitWorld(t, 2, false)
	for _, route := range []Route{{Address: "10.0.0.2:7000"}, {Led: true}} {
		w.route(route)
		w.world.shared.OrderByShard(true)
		assert.Equal(t, []int{5}, roundLengths(w.client, pipeline))
		w.world.shared.OrderByShard(false)
		assert.Equal(t, []int{3, 1, 1}, roundLengths(w.client, pipeline))
	}
	w.world.shared.ForwardCommands(false)
	assert.Equal(t, []int{5}, roundLengths(w.client, pipeline), "the client knows shards")
}

func TestARoundKeepsItsOrderWhenItsShardSplits(t *testing.T) {
	w := newSplitWorld(t, 2, false)
	w.Filled(copy(w.Buffer(), lines("INCR b / INCR c / INCR b")))
	w.Next(w.round, micros, 1)
	w.split(0)
	w.route(Route{Led: true, Held: true})
	var out resp.Reply
	require.True(t, w.emit(&out))
	assert.EqualValues(t, 1, w.space.Changes(), "the last command must wait for the second")
	for w.emit(&out) {
	}
	assert.Equal(t, ":1 :1 :2", words(string(out.AppendTo(nil))))
}

func TestTimeIsReadAfterTheCommandsBeforeIt(t *testing.T) {
	assert.Equal(t, []int{2, 1, 1}, roundLengths(newWorld().connect(), "TIME / SORT a / TIME / TIME"))
}

func TestScriptsOfBriefCommandsShareARound(t *testing.T) {
	for text, want := range map[string][]int{
		"redis.call([[incr]],KEYS[1])":                      {2},
		"redis.call([[smembers]],KEYS[1])":                  {1, 1},
		"return(string.rep([[x]],1e6))":                     {1, 1},
		"redis.call([[time]])":                              {1, 1},
		"redis.call([[publish]],[[c]],[[x]])":               {1, 1},
		"repeat(type)(1)until(redis.call([[ttl]],KEYS[1]))": {1, 1},
	} {
		c := newWorld().connect()
		pipeline := "EVAL " + text + " 1 a / EVAL " + text + " 1 bar"
		assert.Equal(t, []int{1, 1}, roundLengths(c, pipeline), "%s has never run", text)
		c.do(lines(pipeline))
		assert.Equal(t, want, roundLengths(c, pipeline), text)
	}
}

func TestOnlyQuickScriptsJoinTheRoundOfOtherClients(t *testing.T) {
	for text, want := range map[string]bool{
		"redis.call([[hget]],KEYS[1],1)":             true,
		"redis.call([[hmget]],KEYS[1],1,2)":          true,
		"redis.call([[time]])":                       true,
		"redis.call([[hgetall]],KEYS[1])":            false,
		"redis.call([[spop]],KEYS[1],9)":             false,
		"redis.call([[publish]],[[c]],[[x]])":        false,
		"repeat(type)(1)until(redis.call([[time]]))": false,
	} {
		c := newWorld().connect()
		call := fmt.Appendf(nil, "*4\r\n$4\r\nEVAL\r\n$%d\r\n%s\r\n$1\r\n1\r\n$1\r\na\r\n", len(text), text)
		assert.False(t, c.Aim(new(Single), call), "%s has never run", text)
		c.do(lines("EVAL " + text + " 1 a"))
		assert.Equal(t, want, c.Aim(new(Single), call), text)
	}
}

func TestOnlyScriptsThatMayReturnValuesShortenARound(t *testing.T) {
	for command, want := range map[string][]int{
		"[[incr]],KEYS[1]":   {40},
		"[[get]],KEYS[1]":    {briefFetches, 40 - briefFetches},
		"[[hget]],KEYS[1],1": {briefFetches, 40 - briefFetches},
	} {
		c, call := newWorld().connect(), "EVAL redis.call("+command+") 1 "
		two := call + "a / " + call + "bar"
		c.do(lines(two))
		assert.Equal(t, want, roundLengths(c, two+strings.Repeat(" / "+two, 19)), command)
	}
}

func TestOnlyConsecutiveWritesOfSpreadKeysShareARound(t *testing.T) {
	const script = "EVAL return(redis.call('INCR',KEYS[1])) 1 "
	for _, route := range []Route{{Address: "10.0.0.2:7000"}, {Led: true}} {
		w := newWorldWithList(t, route)
		assert.Equal(t, []int{1, 1}, roundLengths(w.client, "INCR a / INCR b"), "by default")
		w.world.shared.OrderByHome(true)
		for pipeline, want := range map[string][]int{
			"INCR a / PING / INCR b / DEL c / INCR job / INCR a / INCR c": {4, 1, 2},
			"INCR job / INCR b / INCR a":                                  {2, 1},
			"INCR a / INCR c / GET a / INCR c":                            {2, 1, 1},
			"INCR a / INCR a{queue}":                                      {1, 1},
			"INCR a / " + script + "c / INCR a":                           {1, 1, 1},
		} {
			assert.Equal(t, want, roundLengths(w.client, pipeline), pipeline)
		}
	}
}
