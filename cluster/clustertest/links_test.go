package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

const ruleFromAToB = "TS.CREATE a; TS.CREATE b LABELS kind sum; TS.CREATERULE a b AGGREGATION sum 10; TS.ADD a 1 5"

// The follower has received each write, but has not learned that it is committed.
func TestScenarioAFollowerServesNoStaleDestination(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		writer, follower := w.talk(leader), followers[0]
		for _, c := range []struct {
			policy, write, read, want string
			alone                     bool
		}{
			{"", "TS.ADD a 10 1", "TS.GET b", "[:0 +5]", false},
			{"", "TS.ADD a 2 1", "TS.GET b LATEST", "[:0 +6]", false},
			{"", "DEL a", "TS.GET b LATEST", "[]", false},
			{"", "TS.ADD a 10 1", "EVAL_RO return(redis.call('TS.GET',KEYS[1])[1]) 1 b", ":0", false},
			{"", "TS.ADD a 10 1", "TS.MGET FILTER kind=sum", `[["b" [] [:0 +5]]]`, false},
			{"", "TS.ADD a 10 1", "GET other", "nil", true},
			{"", "TS.ADD c 10 1", "TS.GET b LATEST", "[:0 +5]", true},
			{"max:10m:0", "TS.ADD c 1 1", "EXISTS c_MAX_10", ":1", false},
		} {
			writer.sayAll("FLUSHALL;" + ruleFromAToB)
			require.Equal(t, "+OK", writer.do("CONFIG", "SET", "ts-compaction-policy", c.policy))
			reader := w.leasedReader(t, follower)
			before, last := follower.followerReads(), follower.member.AuditLast(1)
			written := writer.send(strings.Fields(c.write)...)
			w.Await("the entry", time.Second, func() bool { return follower.member.AuditLast(1) > last })
			w.net.clogs[wire{leader.number, follower.number}] = 40 * time.Millisecond
			writer.reply(written)
			assert.Equal(t, c.want, reader.say(c.read), "%+v", c)
			assert.Equal(t, c.alone, follower.followerReads() > before, "%+v", c)
			w.net.heal()
			w.pass(100 * time.Millisecond)
		}
	})
}

func TestScenarioACachedLatestSampleIsInvalidated(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		writer, cacher := w.talk(leader), w.talk(followers[0])
		writer.sayAll(ruleFromAToB)
		cacher.sayAll("HELLO 3; CLIENT TRACKING ON")
		for _, c := range []struct{ read, write string }{
			{"TS.GET b", "TS.ADD a 10 1"}, {"TS.GET b LATEST", "TS.ADD a 11 1"}, {"TS.RANGE b - + LATEST", "DEL a"},
		} {
			cacher.say(c.read)
			next := len(cacher.replies)
			writer.say(c.write)
			assert.Equal(t, `>["invalidate" ["b"]]`, cacher.reply(next), "%+v", c)
		}
	})
}

func TestScenarioARuleAcrossSlotsBlocksTheFirstSplitAfterARestart(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		w.talk(w.servers[0]).sayAll(ruleFromAToB + ";" + strings.NewReplacer(" a", " {x}a", " b", " {x}b").Replace(ruleFromAToB))
		w.blackout()
		w.until(restWithin, w.unrest)
		w.pass(time.Second)
		c := w.talk(w.servers[0])
		assert.Contains(t, c.say("CLUSTER SPLIT 0"), "compaction rules")

		w.splitBeside(t, 0, func() {
			require.Equal(t, `["b" "{x}b"]`, c.say("TS.QUERYINDEX kind=sum"))
		})
		w.until(restWithin, w.unrest)
		c.converse(t, `
			TS.MADD a 10 1 {x}a 10 1 missing 1 1 a 11 1 => [:10 :10 -ERR TSDB: the key is not a TSDB key :11]
			TS.MGET FILTER kind=sum => [["b" [] []] ["{x}b" [] [:0 +5]]]
			TS.CREATERULE a b AGGREGATION sum 10 => -CROSSSLOT`)
	})
}

// A follower forwards a transaction with WATCH to the leader, which does not know the user.
func TestScenarioAForwardedLabelQueryKeepsTheUsersKeyPatterns(t *testing.T) {
	runQuiet(t, threeAsOne, func(t *testing.T, w *World) {
		_, followers := w.roles()
		c := w.talk(followers[0])
		c.sayAll("TS.CREATE open LABELS a b; TS.CREATE secret LABELS a b; ACL SETUSER app on nopass +@all ~open; WATCH open")
		assert.Equal(t, `[["open" "secret"]]`, c.exec("TS.QUERYINDEX a=b"))
		c.sayAll("AUTH app x; WATCH open")
		assert.Equal(t, `[["open"]]`, c.exec("TS.QUERYINDEX a=b"))
	})
}

func TestScenarioAnyNodeAnswersALabelQueryCompletelyOrNotAtAll(t *testing.T) {
	simtest.Slow(t)
	runQuiet(t, Plan{Servers: 3, Shards: 5, Factor: 1}, func(t *testing.T, w *World) {
		var keys []string
		for i := range 20 {
			keys = append(keys, `"k`+strconv.Itoa(i)+`"`)
			w.writeAnywhere("TS.ADD k" + strconv.Itoa(i) + " 1 0.1 LABELS a b")
		}
		slices.Sort(keys)
		require.Equal(t, "+OK", w.talk(w.servers[0]).say("ACL SETUSER app on nopass +@all ~k7"))
		w.pass(time.Second)
		for _, s := range w.servers {
			c := w.talk(s)
			c.converse(t, `
				TS.QUERYINDEX a=b => [`+strings.Join(keys, " ")+`]
				TS.MRANGE - + FILTER a=b GROUPBY a REDUCE sum => [["a=b" [] [[:1 +2.0000000000000004]]]]
				TS.MGET FILTER a => -ERR TSDB: failed parsing labels
				EVAL return(redis.call('TS.QUERYINDEX','a=b')) 0 => -ERR a label query needs all shards
				MULTI => +OK
				TS.QUERYINDEX a=b => -ERR Command not allowed inside a transaction
				DISCARD => +OK
				AUTH app x => +OK
				TS.QUERYINDEX a=b => ["k7"]
				TS.MGET FILTER a=b => -NOPERM`)
		}
		lost := w.leaderOf(0)
		c := w.talk(w.servers[(slices.Index(w.servers, lost)+1)%len(w.servers)])
		w.isolate(lost)
		asked := c.send("TS.QUERYINDEX", "a=b")
		w.Await("the reply", time.Minute, func() bool { return len(c.replies) > asked })
		assert.Regexp(t, "^-CLUSTERDOWN", c.replies[asked])
		w.net.heal()
	})
}

func TestScenarioASeriesThatThePolicyCannotCompactIsAFinding(t *testing.T) {
	runQuiet(t, Plan{Servers: 1, Shards: 2, Factor: 1}, func(t *testing.T, w *World) {
		c := w.talk(w.servers[0])
		c.sayAll("TS.ADD earlier 1 1; CONFIG SET ts-compaction-policy avg:1M:7d")
		w.pass(2 * time.Second)
		c.sayAll("TS.ADD earlier 2 1; TS.ADD {tagged} 1 1")
		require.Equal(t, ":1", c.say("EXISTS {tagged}_AVG_60000"))
		w.pass(2 * time.Second)
		assert.NotContains(t, c.say("HEALTH FINDINGS"), "compaction-policy-skipped")
		c.sayAll("TS.ADD untagged 1 1")
		w.pass(2 * time.Second)
		assert.Contains(t, c.say("HEALTH FINDINGS"), "compaction-policy-skipped")
	})
}
