package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

func TestScriptsWriteOnAServerWithAnOrigin(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 6, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.Origin.Change("row:a")
		w.Origin.Change("row:b")
		replies := w.Pipeline(
			[]string{"EVAL", "return redis.call('SET', KEYS[1], 'me', 'NX')", "1", "lock"},
			[]string{"EVAL", "return redis.call('APPEND', KEYS[1], 'mine')", "1", "row:a"},
			[]string{"GET", "row:a"},
			[]string{"EVAL", "return redis.call(ARGV[1], KEYS[1], 'mine')", "1", "row:b", "APPEND"},
		).Wait()
		assert.Equal(t, []string{"+OK", ":6", `"v1mine"`, ":6"}, replies)
	})
}

func TestAScriptOutdatesTheLoadOfAKeyThatItWrites(t *testing.T) { // origin:O4
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 10, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.Origin.Slow = time.Second
		w.Origin.Change("row:a")
		reader := w.Pipeline(words("GET row:a"))
		w.RunFor(w.UpTo(100 * time.Millisecond))
		w.Pipeline([]string{"EVAL", "return redis.call('SET', 'row:a', 'new')", "1", "other"}).Wait()
		reader.Wait()
		assert.Equal(t, []string{`"new"`}, w.Pipeline(words("GET row:a")).Wait())
	})
}
