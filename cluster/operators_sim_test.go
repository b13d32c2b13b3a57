package cluster_test

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

// withAndWithoutLog runs a test on both kinds of standalone servers. say returns the text of a command's reply.
func withAndWithoutLog(t *testing.T, test func(t *testing.T, w *nodetest.World, say func(string) string)) {
	for _, logged := range []string{"no", "yes"} {
		nodetest.Run(t, nodetest.Options{Seeds: 1, Node: withLaterLog(t)}, func(t *testing.T, w *nodetest.World) {
			require.Equal(t, []string{"+OK"}, w.Pipeline([]string{"CONFIG", "SET", "appendonly", logged}).Wait())
			d := w.Direct()
			test(t, w, func(command string) string { return d.Text(strings.Fields(command)...) })
		})
	}
}

func TestEachErrorOfABlockedCommandOrAScriptCountsOnce(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, say func(string) string) {
		say("XGROUP CREATE s g $ MKSTREAM")
		reader := w.Pipeline(strings.Fields("XREADGROUP GROUP g me BLOCK 0 STREAMS s >"))
		w.RunFor(time.Second)
		say("XGROUP DESTROY s g")
		reader.Wait()
		assert.Contains(t, say("INFO errorstats"), "errorstat_NOGROUP:count=1\r")
		assert.Regexp(t, "xreadgroup:calls=1,.*failed_calls=1", say("INFO commandstats"))
		counts := map[string]string{
			"redis.pcall('INCR','s')":                        "WRONGTYPE:count=1",
			"redis.call('INCR','s')":                         "WRONGTYPE:count=1",
			"return(redis.pcall('INCR','s'))":                "WRONGTYPE:count=1",
			"redis.pcall('INCR','s');redis.call('INCR','s')": "WRONGTYPE:count=2",
			"pcall(redis.call,'NOPE')":                       "ERR:count=1",
		}
		for _, script := range slices.Sorted(maps.Keys(counts)) {
			want := counts[script]
			say("CONFIG RESETSTAT")
			say("EVAL " + script + " 1 s")
			assert.Equal(t, "# Errorstats\r\nerrorstat_"+want+"\r\n", say("INFO errorstats"), script)
		}
	})
}

func TestSlowCommandsAreShortenedAndCountedUntilTheReset(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, say func(string) string) {
		say("CONFIG SET slowlog-log-slower-than 0 slowlog-entry-max-argc 3 slowlog-entry-max-string-len 6")
		say("HSETEX longer-key PX 1 FIELDS 1 f v")
		say("CONFIG SET slowlog-log-slower-than -1")
		assert.Regexp(t, `(?s)longer\.\.\. \(4 more bytes\).*\(6 more arguments\)`,
			w.Pipeline([]string{"SLOWLOG", "GET", "1"}).Wait()[0])
		w.RunFor(2 * time.Second)
		assert.Regexp(t, "hsetex:.*,slowlog_count=1,", say("INFO commandstats"))
		assert.Regexp(t, "(?s)expired_subkeys:1.*slowlog_commands_count:2", say("INFO stats"))
		say("CONFIG RESETSTAT")
		assert.Regexp(t, "(?s)expired_subkeys:0.*slowlog_commands_count:0", say("INFO stats"))
	})
}

func TestSettingsOfRedis8AreCheckedAndTakeEffect(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, say func(string) string) {
		assert.Equal(t, "OK", say("CONFIG SET follower-role replica lazyexpire-nested-arbitrary-keys yes"))
		assert.Contains(t, w.Pipeline(strings.Fields("CONFIG GET follower-role")).Wait()[0], "slave")
		for rate := range strings.FieldsSeq("0 1 nan x") {
			assert.Contains(t, say("CONFIG SET bf-error-rate "+rate), "above 0 and below 1")
		}
		say("CONFIG SET bf-initial-size 777")
		say("FLUSHALL")
		say("BF.ADD filter x")
		assert.Contains(t, w.Pipeline(strings.Fields("BF.INFO filter CAPACITY")).Wait()[0], "777")
	})
}

func TestSubscriptionsKeepToMaxmemory(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, say func(string) string) {
		d := w.Direct()
		refused := func(i int) bool {
			return strings.HasPrefix(d.Text("SUBSCRIBE", strconv.Itoa(i)+strings.Repeat("x", 900_000)), "OOM")
		}
		say("CONFIG SET maxmemory 1")
		assert.False(t, refused(0), "a full server has a reserve")
		assert.True(t, refused(1))
		say("CONFIG SET maxmemory 4mb")
		assert.False(t, refused(1))
		assert.False(t, refused(2), "more than half of the memory is free")
		say("SETRANGE large 1000000 x")
		assert.True(t, refused(3))
		say("DEL large")
		d.Close()
		w.RunFor(time.Second)
		d = w.Direct()
		assert.False(t, refused(2))
	})
}
