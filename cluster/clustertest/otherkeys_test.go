package clustertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Such an entry may write any key, so no key of an origin is loaded meanwhile. That must not delay the other keys.
func TestScenarioAKeyWithoutAnOriginDoesNotWaitForAnEntryWithoutKeys(t *testing.T) {
	plan := Plan{Servers: 3, Shards: 1, Factor: 3, Replicated: true, Behind: 1, Reads: "lease"}
	runQuiet(t, plan, func(t *testing.T, w *World) {
		leader, followers := w.roles()
		writer, reader, loader := w.talk(leader), w.talk(leader), w.talk(leader)
		require.Equal(t, "+OK", writer.say("SET other 1"))
		missing := reader.say("GET session")
		for _, s := range followers {
			s.host.Pause(100 * time.Millisecond)
		}
		written := writer.send("EVAL", "return redis.call('INCR', 'other')", "0")
		w.pass(10 * time.Millisecond)
		loader.send("GET", "later:row")
		require.Equal(t, missing, reader.say("GET session"))
		require.Len(t, writer.replies, written, "the script is still in flight")
		require.Empty(t, loader.replies)
		require.Equal(t, ":2", writer.reply(written))
		require.Equal(t, missing, loader.reply(0))
	})
}
