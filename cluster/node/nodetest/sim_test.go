package nodetest_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

func TestSimulatedNodeKeepsItsPromises(t *testing.T) { // seed:C2, seed:C3, seed:C4, seed:P5, seed:A1, seed:A2, seed:Q2, seed:Q4, seed:D5
	// A short run has a tenth of these seeds: one for each number of shards in Settings.
	o := nodetest.Options{SettingsOf: nodetest.Settings, Sharing: true, Usual: 50}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		load := w.Start(nodetest.DrawPlan(w))
		load.Finish()
		t.Log(load.Tally())
	})
}

// KEYS runs in slices. Other commands run between them, even if the node has only one shard actor.
func TestSimulatedKeysDoesNotBlockOthers(t *testing.T) { // seed:Q3, seed:C4
	const keys = 30_000
	o := nodetest.Options{Settings: []string{"--shards", "1"}, Cores: 1, Seeds: 5}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		var b []byte
		for i := range keys {
			b = resp.AppendCommandString(b, "SET", "k"+strconv.Itoa(i), "v")
		}
		d.Send(b)
		long := w.Pipeline([]string{"KEYS", "*"})
		gets := w.PingPong(repeat(100, "GET", "k1")...)
		config := w.PingPong(repeat(100, "CONFIG", "GET", "dir")...)
		w.RunUntil(long.Done, 1)
		assert.NotEmpty(t, gets.Replies, "replies to GET before that to KEYS")
		assert.NotEmpty(t, config.Replies, "replies to CONFIG GET before that to KEYS")
		require.Len(t, long.Wait(), 1)
		assert.Equal(t, keys, strings.Count(long.Replies[0], "k"))
		d.Close()
	})
}

func repeat(n int, args ...string) (list [][]string) {
	for range n {
		list = append(list, args)
	}
	return list
}

// The replies are the same whether the commands arrive together or byte by byte.
func TestSimulatedSplitsDoNotChangeReplies(t *testing.T) { // seed:Q2, seed:Q4
	commands := func() [][]string {
		return [][]string{{"SET", "k", "v"}, {"GET", "k"}, {"NOSUCH", "x"}, {"GET"}, {"CONFIG", "GET", "databases"}, {"MGET", "k", "l", "m"}}
	}
	want := []string{"+OK", `"v"`, "-ERR unknown command 'NOSUCH', with args beginning with: 'x' ", "-ERR wrong number of arguments for 'get' command",
		`["databases" "16"]`, `["v" nil nil]`}
	nodetest.Run(t, nodetest.Options{Seeds: 20}, func(t *testing.T, w *nodetest.World) {
		for split := range 9 {
			assert.Equal(t, want, w.PipelineIn(nodetest.Style{Window: 1 + 10*split, Split: split}, commands()...).Wait(), "pieces of up to %d bytes", split)
		}
	})
}
