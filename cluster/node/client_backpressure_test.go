package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/requestgate"
	"duva/resp"
)

// obedientClient connects a client that is subject to backpressure.
func obedientClient(t *testing.T, n *Node) *Client {
	c := n.Connect("test", "test")
	c.EnableBackpressure()
	c.Open()
	t.Cleanup(c.Close)
	return c
}

// startWithoutLapses starts a node whose gate never ticks.
func startWithoutLapses(t *testing.T) *Node {
	n := startWith(t, nil, "--maxmemory", "100mb")
	n.changeGate(func(*requestgate.Gate[*Client]) { n.memory.backpressure.ticking = true })
	return n
}

func TestABurstOfWritesTakesOnlyItsShare(t *testing.T) {
	n := startWithoutLapses(t)
	set := setOf("k", 60_000)
	var writers []*Client
	buffers := int64(0)
	for range 300 {
		c := obedientClient(t, n)
		converse(c, set[:len(c.LimitRead(c.Buffer()))])
		c.Release()
		buffers += c.input()
		writers = append(writers, c)
	}
	assert.Less(t, buffers, int64(4<<20))
	last := writers[len(writers)-1]
	require.True(t, last.Delayed())
	assert.True(t, last.exempt(), "the timeout of idle clients must not end it")

	short, relay := obedientClient(t, n), obedientClient(t, n)
	converse(short, setOf("k", 5000)[:100])
	assert.False(t, short.Delayed())
	relay.Relay()
	converse(relay, set[:100])
	assert.False(t, relay.Delayed(), "the node that forwards it has counted it")

	for i, c := range writers {
		require.False(t, c.Delayed(), "writer %d", i)
		require.Equal(t, "+OK\r\n", converse(c, set[c.Buffered():]))
	}
	assert.Zero(t, n.memory.backpressure.figures().Bytes)
}

func TestOnlyLargeRequestsCountAndOnlyWhileTheyRun(t *testing.T) {
	large := setOf("k", 20_000)
	pop := string(resp.AppendCommandString(nil, "BLPOP", strings.Repeat("k", 20_000), "0"))
	for name, tt := range map[string]struct {
		before, input string
		counts        bool
	}{
		"short commands":   {input: strings.Repeat(setOf("k", 100), 200)},
		"one read":         {input: large, counts: true},
		"blocked":          {input: pop, counts: true},
		"open transaction": {before: "MULTI\r\n", input: large, counts: true},
		"EXEC":             {before: "MULTI\r\n" + large, input: "EXEC\r\n", counts: true},
		"paused":           {before: "CLIENT PAUSE 100000 WRITE\r\n", input: large},
	} {
		n := startWithoutLapses(t)
		c := obedientClient(t, n)
		converse(c, tt.before)
		c.Feed([]byte(tt.input))
		counted := false
		for c.Start() == Running {
			counted = counted || n.memory.backpressure.figures().Bytes > 0
			for more := true; more; more = c.Emit(new(resp.Reply)) {
				c.Wait()
			}
		}
		assert.Equal(t, tt.counts, counted, name)
		assert.Zero(t, n.memory.backpressure.figures().Bytes, name)
	}
}

func TestSpareRAMLetsMoreWritersProceed(t *testing.T) {
	for machine, delays := range map[int64]bool{0: true, 275 << 20: true, 1 << 30: false} {
		n := startOn(t, Ports{Memory: machine, Cores: 2}, "--maxmemory", "200mb")
		n.changeGate(func(*requestgate.Gate[*Client]) { n.memory.backpressure.ticking = true })
		for range 50 {
			converse(obedientClient(t, n), setOf("k", 100_000)[:100])
		}
		assert.Equal(t, delays, n.memory.backpressure.figures().Delays > 0, machine)
	}
}

func TestClientsWaitForACollectionWithoutTheirBuffers(t *testing.T) {
	var c *Client
	var holds []bool
	n := startOn(t, Ports{Collect: func() { holds = append(holds, c.work != nil) }}, "--maxmemory", "100mb")
	n.changeGate(func(*requestgate.Gate[*Client]) { n.memory.backpressure.ticking = true })
	begun := setOf("k", 2<<20)[:100] // two such requests take the whole share
	for _, input := range []string{setOf("k", 3000), begun, begun, begun} {
		c = obedientClient(t, n)
		converse(c, input)
		n.garbage.dropped.Add(100 << 20)
		c.MakeWay()
	}
	assert.Equal(t, []bool{false, true, true, false}, holds, "only admitted uploads keep them")
}
