package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// inOnePipeline sends inline commands at once, and returns their replies.
func (t *talk) inOnePipeline(commands ...string) []string {
	before := len(t.replies)
	t.line.Send([]byte(strings.Join(commands, "\r\n") + "\r\n"))
	t.reply(before + len(commands) - 1)
	return t.replies[before:]
}

func TestScenarioPipelinedMessagesFollowTheirWrites(t *testing.T) {
	inBothKinds(t, 4, func(t *testing.T, w *World) {
		var heard, want []string
		reader := w.talk(w.servers[0])
		w.connect(w.servers[0], func(r nodetest.Reply) {
			if key := string(r.List[2].Text); string(r.List[0].Text) == "message" {
				heard = append(heard, key)
				reader.send("EXISTS", key)
			}
		}, func() {}).Send([]byte("SUBSCRIBE news\r\n"))
		reader.do("SET", "{a}long", strings.Repeat("x", 100_000)) // its replies stop a batch
		for _, s := range w.servers {
			var pipeline, replies []string
			count := ":0"
			if w.Plan.Replicated || s.number == 0 {
				count = ":1"
			}
			for i := range 100 {
				key := fmt.Sprint("{a}", len(want))
				switch want = append(want, key); i % 20 {
				case 5:
					const script = `"redis.call('INCR', KEYS[1]) redis.call('PUBLISH', 'news', KEYS[1]) return 7"`
					pipeline, replies = append(pipeline, "EVAL "+script+" 1 "+key), append(replies, ":7")
					continue
				case 10:
					pipeline = append(pipeline, "MULTI", "INCR "+key, "EXEC")
					replies = append(replies, "+OK", "+QUEUED", "[:1]")
				case 12, 13, 14, 15:
					pipeline, replies = append(pipeline, "GET {a}long", "INCR "+key), append(replies, `"x`, ":1")
				default:
					pipeline, replies = append(pipeline, "SET "+key+" v", "PING"), append(replies, "+OK", "+PONG")
				}
				pipeline, replies = append(pipeline, "PUBLISH news "+key), append(replies, count)
			}
			for i, reply := range w.talk(s).inOnePipeline(pipeline...) {
				require.True(t, strings.HasPrefix(reply, replies[i]), "%s returns %.50s", pipeline[i], reply)
			}
			w.pass(200 * time.Millisecond)
		}
		assert.Equal(t, want, heard)
		assert.Equal(t, times(len(want), ":1"), reader.replies[1:])
	})
}

func TestScenarioAPipelinedMessageStaysAPlainOne(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, _ := w.roles()
		c, listener := w.talk(leader), w.talk(leader)
		listener.say("SUBSCRIBE news __keyevent@0__:set")
		replies := c.inOnePipeline("SET a 1", "PUBLISH +sdown x", "PUBLISH none", "PUBLISH none x", "GET a")
		assert.Regexp(t, `^\+OK,-ERR this channel.*,-ERR wrong number.*,:0,"1"$`, strings.Join(replies, ","))

		c.say("CONFIG SET notify-keyspace-events EA")
		c.inOnePipeline("SET first 1", "PUBLISH news second", "SET third 1")
		listener.reply(4)
		assert.Regexp(t, "first.*second.*third", fmt.Sprint(listener.replies))

		c.do("CONFIG", "SET", "notify-keyspace-events", "")
		w.isolate(leader)
		c.line.Send([]byte("SET a 2\r\nPUBLISH news alone\r\n"))
		w.pass(12 * time.Second)
		assert.Regexp(t, `^\[-.* :1\]$`, fmt.Sprint(c.replies[len(c.replies)-2:]))
		assert.Contains(t, listener.reply(5), "alone")
	})
}

func TestScenarioAPipelinedMessageHasTheRightsOfItsOwnUser(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		for _, login := range []string{"AUTH mute secret", "HELLO 2 AUTH mute secret"} {
			c := w.talk(w.servers[0])
			c.say("ACL SETUSER mute on >secret ~* +@all resetchannels")
			replies := c.inOnePipeline("SET a 1", "PUBLISH news x", login, "PUBLISH news y")
			assert.Equal(t, ":0", replies[1])
			assert.Contains(t, replies[3], "NOPERM")
		}
	})
}

func TestScenarioAPipelineStartsNoJobBeforeItsMessageHasLeft(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		for _, start := range []string{
			"LPUSH jobs x\r\nPING", "XADD jobs * f x\r\nPING", "ZADD jobs 1 x\r\nPING", "DECR jobs\r\nPING",
			"SET jobs ready", "SET jobs ready\r\nPING", "HSET jobs f x\r\nPING", "MSET jobs x\r\nPING",
		} {
			leader, followers := w.roles()
			producer, worker := w.talk(followers[0]), w.talk(leader)
			w.net.cuts[wire{leader.number, followers[0].number}] = true // the producer's node learns of no commit
			producer.line.Send([]byte("SET state queued\r\nPUBLISH news queued\r\n" + start + "\r\n"))
			w.pass(100 * time.Millisecond)
			assert.Equal(t, []string{":1", ":0"}, worker.inOnePipeline("DEL state", "EXISTS jobs"), start)
			w.net.heal()
			w.pass(3 * time.Second)
			assert.Equal(t, []string{":1"}, worker.inOnePipeline("DEL jobs"), start)
		}
	})
}

func TestScenarioAPipelineRemovesNothingBeforeItsMessageHasLeft(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		const script = `EVAL "return redis.call('DEL', KEYS[1])" 1 jobs`
		for _, removal := range []string{"DEL jobs", "RPOPLPUSH jobs done", script, "MULTI\r\nLPOP jobs\r\nEXEC"} {
			leader, followers := w.roles()
			worker, other, listener := w.talk(followers[0]), w.talk(leader), w.talk(leader)
			listener.say("SUBSCRIBE news")
			worker.say("RPUSH jobs x")
			w.net.cuts[wire{leader.number, followers[0].number}] = true // the worker's node learns of no commit
			worker.line.Send([]byte("SET result 1\r\nPUBLISH news done\r\n" + removal + "\r\n"))
			w.pass(100 * time.Millisecond)
			require.Empty(t, listener.replies[1:])
			assert.Equal(t, []string{":1", ":1"}, other.inOnePipeline("DEL result", "EXISTS jobs"), removal)
			w.net.heal()
			w.pass(3 * time.Second)
			assert.Contains(t, listener.reply(1), "done")
			assert.Equal(t, []string{":0"}, other.inOnePipeline("EXISTS jobs"))
		}
	})
}

func TestScenarioPipelinedShardMessagesKeepTheirKindAndOrder(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		check := func() {
			for _, s := range w.servers {
				c, listener := w.talk(s), w.talk(w.servers[0])
				listener.pipe("SSUBSCRIBE a", "SSUBSCRIBE b", "SUBSCRIBE c")
				c.pipe("ACL SETUSER app on nopass +@all &a &b &c", "AUTH app x")
				w.pass(100 * time.Millisecond)
				replies := c.pipe("SPUBLISH a 1", "PUBLISH a 2", "SPUBLISH b 3", "SPUBLISH c 4", "PUBLISH c 5",
					"SPUBLISH a 6", "SPUBLISH secret 7", "SPUBLISH a", "SPUBLISH b 8")
				assert.Regexp(t, `^:1,:0,:1,:0,:1,:1,-NOPERM.*,-ERR wrong number.*,:1$`, strings.Join(replies, ","))
				listener.reply(7)
				assert.Equal(t, []string{`["smessage" "a" "1"]`, `["smessage" "b" "3"]`, `["message" "c" "5"]`,
					`["smessage" "a" "6"]`, `["smessage" "b" "8"]`}, listener.replies[3:])
				listener.pipe("SUNSUBSCRIBE a", "SUNSUBSCRIBE b", "UNSUBSCRIBE c")
			}
		}
		check()
		w.splitBeside(t, 0, func() {})
		w.until(restWithin, w.unrest)
		check()
	})
}
