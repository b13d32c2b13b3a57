package node_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

// Each case has a reason for which one batch of a round may fall behind the others.
func TestSimulatedPipelinesTakeEffectInOrder(t *testing.T) {
	simtest.Slow(t)
	long := []string{"SETRANGE", "long", "300000", "x"}
	for name, c := range map[string]struct {
		setUp, beside  []string // commands of other clients
		writer, reader []string // the first commands of the pipelines
		logged         bool
	}{
		"log":            {logged: true},
		"maxmemory":      {setUp: []string{"CONFIG", "SET", "maxmemory", "100mb"}},
		"plain":          {},
		"long replies":   {setUp: long, writer: []string{"GET", "long"}, reader: []string{"GET", "long"}},
		"long ranges":    {setUp: long, writer: []string{"GETRANGE", "long", "0", "-1"}},
		"script":         {writer: []string{"EVAL", "return redis.call('INCR', KEYS[1])", "1", "n"}},
		"blocked client": {beside: []string{"BLPOP", "queue", "0"}, writer: []string{"LPUSH", "queue", "x"}},
		"pause":          {beside: []string{"CLIENT", "PAUSE", "1", "WRITE"}},
	} {
		t.Run(name, func(t *testing.T) {
			options := nodetest.Options{Settings: []string{"--shards", "16"}, Cores: 4, Seeds: 3}
			if c.logged {
				options.Node = withSlowLog
			}
			nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
				send := func(first []string, rest ...[]string) *nodetest.Pipeline {
					if first == nil {
						first = []string{"PING"}
					}
					return w.Pipeline(append([][]string{first}, rest...)...)
				}
				send(c.setUp).Wait()
				o := nodetest.NewOrder("data", 24)
				mget := append(slices.Clone(o.Keys), "MGET")
				slices.Reverse(mget)
				for range 12 {
					beside, early := send(c.beside), send(c.reader, o.Reads()...)
					for range w.Rand.IntN(40) {
						w.Step()
					}
					writer := send(c.writer, o.Writes()...)
					readers := []*nodetest.Pipeline{early, send(nil, o.Reads()...), send(nil, mget)}
					for _, reply := range writer.Wait()[1:] {
						require.Equal(t, "+OK", reply)
						require.NoError(t, o.Accepted())
					}
					for _, reader := range readers {
						versions := versionsIn(reader.Wait()[1:])
						require.Len(t, versions, len(o.Keys))
						require.NoError(t, o.Saw(versions))
					}
					beside.Wait()
				}
			})
		})
	}
}

func versionsIn(replies []string) (versions []int) {
	for word := range strings.FieldsSeq(strings.Join(replies, " ")) {
		version, _ := strconv.Atoi(strings.Trim(word, `["]`)) // nil is 0
		versions = append(versions, version)
	}
	return versions
}

// One batch stops at its long replies, and the keys change while the client takes these.
func TestReadsBehindAStoppedBatchRunAgainAfterAWrite(t *testing.T) {
	options := nodetest.Options{Settings: []string{"--shards", "16"}, Cores: 4, Seeds: 2}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		o := nodetest.NewOrder("data", 24)
		w.Pipeline([]string{"SET", "long", strings.Repeat("x", 10_000)}).Wait()
		long := slices.Repeat([][]string{{"GET", "long"}}, 60)
		reader := w.PipelineIn(nodetest.Style{Window: 256}, append(long, o.Reads()...)...)
		w.Await("the first reply", time.Minute, func() bool { return len(reader.Replies) > 0 })
		w.Pipeline(o.Writes()...).Wait()
		require.Less(t, len(reader.Replies), len(long))
		require.Equal(t, slices.Repeat([]int{1}, len(o.Keys)), versionsIn(reader.Wait()[len(long):]))
	})
}
