package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

const keysBeingSaved = 3000

// duringSave runs test while a save that was started by command is held up at its first slice. The save continues
// when test calls resume.
func duringSave(t *testing.T, command string,
	test func(t *testing.T, w *nodetest.World, first *nodetest.Pipeline, resume func())) {
	o := nodetest.Options{Settings: []string{"--save", "3600 1", "--shards", "4"}, Seeds: 3}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		forKeys(w, "SET", "k", keysBeingSaved, strings.Repeat("v", 100))
		resume := w.Delay("dump saver", "shard")
		first := w.Pipeline(words(command))
		w.RunFor(time.Second)
		test(t, w, first, resume)
	})
}

func keysAfterPowerCut(t *testing.T, w *nodetest.World) int64 {
	w.PowerCut()
	w.Restart()
	require.NoError(t, w.LoadError)
	return w.Direct().Int("DBSIZE")
}

func TestAFlushCancelsTheSaveOfTheDeletedKeys(t *testing.T) {
	for _, save := range []string{"BGSAVE", "SAVE"} {
		for _, flush := range []string{"FLUSHDB", "FLUSHDB ASYNC", "FLUSHALL", "FLUSHALL ASYNC"} {
			duringSave(t, save, func(t *testing.T, w *nodetest.World, first *nodetest.Pipeline, resume func()) {
				flushed := w.Pipeline(words(flush))
				w.RunFor(time.Second)
				resume()
				assert.Equal(t, []string{"+OK"}, flushed.Wait())
				assert.Regexp(t, `^\+`, first.Wait()[0])
				assert.Equal(t, 1, infoFigure(t, w.Direct(), "rdb_saves"), "%s during %s", flush, save)
				assert.Zero(t, keysAfterPowerCut(t, w))
			})
		}
	}
}

func TestAShutdownCancelsAnOutdatedSave(t *testing.T) {
	for _, save := range []string{"BGSAVE", "SAVE"} {
		duringSave(t, save, func(t *testing.T, w *nodetest.World, first *nodetest.Pipeline, resume func()) {
			d := w.Direct()
			require.Equal(t, "OK", d.Text("SET", "last", "write"))
			sendShutdown(w, func(nodetest.Reply) {})
			resume()
			assert.Regexp(t, `^\+`, first.Wait()[0])
			w.RunFor(5 * time.Second)
			assert.Equal(t, 1, infoFigure(t, d, "rdb_saves"), save)
			assert.EqualValues(t, keysBeingSaved+1, keysAfterPowerCut(t, w))
		})
	}
}

// Service managers often send SHUTDOWN first and SIGTERM a little later. Starting over would delay the stop.
func TestASecondShutdownLetsTheFinalSaveFinish(t *testing.T) {
	duringSave(t, "PING", func(t *testing.T, w *nodetest.World, _ *nodetest.Pipeline, resume func()) {
		d := w.Direct()
		for range 2 {
			sendShutdown(w, func(nodetest.Reply) {})
		}
		resume()
		w.RunFor(5 * time.Second)
		assert.Equal(t, 2, infoFigure(t, d, "rdb_saves"))
	})
}

func TestAServerIsNotReadyWhileItsFinalSaveBlocksWrites(t *testing.T) {
	duringSave(t, "BGSAVE", func(t *testing.T, w *nodetest.World, _ *nodetest.Pipeline, resume func()) {
		assert.Empty(t, w.Node.Obstacle())
		refused := false
		sendShutdown(w, func(nodetest.Reply) { refused = true })
		assert.Contains(t, w.Node.Obstacle(), "shutting down")
		require.Equal(t, "OK", w.Direct().Text("SHUTDOWN", "ABORT"))
		resume()
		w.RunFor(5 * time.Second)
		assert.True(t, refused)
		assert.Empty(t, w.Node.Obstacle())
	})
}

// sendShutdown sends SHUTDOWN on a connection of its own, which gets a reply only if the server keeps running.
func sendShutdown(w *nodetest.World, replied func(nodetest.Reply)) {
	w.Line(w.Host(), w.Node, func() time.Duration { return 0 }, replied, func() {}).SendCommands(words("SHUTDOWN"))
	w.RunFor(time.Second)
}
