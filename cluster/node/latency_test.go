package node

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cache"
	"duva/config"
	"duva/resp"
)

func TestLatencyShowsTheWorstOfEachSecond(t *testing.T) {
	cfg, err := config.Load([]string{"--shards", "1", "--latency-monitor-threshold", "3"}, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	n := New(sys, cfg, Ports{})
	sys.Stop() // the test runs the commands itself, so the node actor must not have turns meanwhile
	ask := func(line string) string {
		words := strings.Fields(line)
		call := cache.Call{Reply: &resp.Reply{}}
		for _, word := range words {
			call.Args = append(call.Args, []byte(word))
		}
		call.Cmd = n.shared.Table.Find(call.Args)
		n.commands[call.Cmd].run(n.nodeActor, nil, &call)
		v, _, err := resp.Decode(call.Reply.Buf)
		require.NoError(t, err)
		return v.String()
	}
	assert.Equal(t, `[]`, ask("LATENCY LATEST"))
	assert.Contains(t, ask("LATENCY DOCTOR"), "No command has taken 3 ms or longer.")

	l := &n.latency
	l.add(slowCommand, 100, 5)
	l.add(slowCommand, 100, 9)
	l.add(slowCommand, 100, 4)
	l.add(slowCommand, 103, 6)
	l.add(slowFastCommand, 104, 7)
	assert.Equal(t, `[["command" :103 :6 :9] ["fast-command" :104 :7 :7]]`, ask("LATENCY LATEST"))
	assert.Equal(t, `[[:100 :9] [:103 :6]]`, ask("LATENCY HISTORY command"))
	assert.Equal(t, `[]`, ask("LATENCY HISTORY fork"))
	assert.Contains(t, ask("LATENCY DOCTOR"), "command: slow calls (3 ms or longer) occurred in 2 different seconds. The slowest took 9 ms; the slowest of each second took 7 ms on average.")
	assert.Equal(t, `:1`, ask("LATENCY RESET fork command"))
	assert.Equal(t, `[["fast-command" :104 :7 :7]]`, ask("LATENCY LATEST"))
	assert.Equal(t, `:1`, ask("LATENCY RESET"))
	assert.Equal(t, `:0`, ask("LATENCY RESET"))

	for at := range int64(latencySamples + 2) {
		l.add(slowCommand, at, 1000-at)
	}
	assert.Equal(t, latencySamples, strings.Count(ask("LATENCY HISTORY command"), "] [")+1)
	assert.True(t, strings.HasPrefix(ask("LATENCY HISTORY command"), "[[:2 :998] "), "a new sample replaces the oldest one")
	assert.Equal(t, `[["command" :161 :839 :1000]]`, ask("LATENCY LATEST"))
}

func TestSlowCommandsAreLatencyEvents(t *testing.T) {
	cfg, err := config.Load([]string{"--shards", "1", "--latency-monitor-threshold", "3", "--slowlog-log-slower-than", "5000"}, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	n := New(sys, cfg, Ports{})
	looks := time.Duration(0)
	n.elapsed = func() time.Duration { // only the first call with a time of its own takes any
		looks++
		return min(looks, 2) * 6 * time.Millisecond
	}
	c := n.Connect("a", "b")
	pieces := 0
	run := func(took time.Duration, lines ...string) {
		var in []byte
		for _, line := range lines {
			in = resp.AppendCommandString(in, strings.Fields(line)...)
		}
		c.Filled(copy(c.Buffer(), in))
		require.Equal(t, Running, c.Start())
		require.True(t, c.Wait())
		c.work.round.Batch(0).Spent = took
		for out := (resp.Reply{}); c.Emit(&out); out.Reset() {
			pieces++
		}
	}
	run(2*time.Millisecond, "GET k")
	assert.Empty(t, n.latency.names())
	run(3*time.Millisecond, "GET k")
	run(4*time.Millisecond, "SET k v")
	run(5*time.Millisecond, "SET k w")
	assert.Equal(t, []string{slowCommand, slowFastCommand}, n.latency.names())
	assert.EqualValues(t, 5, n.latency.events[slowCommand].worst)
	assert.EqualValues(t, 3, n.latency.events[slowFastCommand].worst)
	require.Len(t, n.commandLogs[slowCommands].entries, 1)
	assert.Equal(t, []string{"SET", "k", "w"}, n.commandLogs[slowCommands].entries[0].args)

	// If the replies of a batch are written in several pieces, the batch still counts once.
	run(0, "SET large "+strings.Repeat("v", 2000))
	long := "MGET" + strings.Repeat(" large", 40)
	run(6*time.Millisecond, long, "PING", long, "GET k", long, "GET k")
	require.Len(t, n.commandLogs[slowCommands].entries, 2)
	assert.Positive(t, pieces)
	assert.Equal(t, "MGET", n.commandLogs[slowCommands].entries[1].args[0])
}

func TestLatencyGraphLooksAsInRedis(t *testing.T) { // redis-server 7.0 drew this graph from the same samples
	e := latencyEvent{samples: []latencySample{{92, 3}, {93, 10}, {94, 100}, {95, 20}, {97, 300}}, worst: 400}
	assert.Equal(t, strings.Join([]string{
		"command - high 300 ms, low 3 ms (all time high 400 ms)",
		strings.Repeat("-", 80),
		"    #",
		"    |",
		"  _ |",
		"__|_|",
		"     ",
		"65431",
		"sssss",
		"",
	}, "\n"), e.graph("command", 98))

	same := latencyEvent{samples: []latencySample{{0, 7}}, worst: 7}
	assert.Equal(t, "_\n \n1\nm\n", lastLines(same.graph("command", 100), 4), "all samples are equal")
	assert.Equal(t, "2\n2\nh\n", lastLines(same.graph("command", 80_000), 3))
	assert.Equal(t, "2\nd\n", lastLines(same.graph("command", 200_000), 2))

	long := latencyEvent{worst: 1}
	for at := range int64(latencySamples) {
		long.samples = append(long.samples, latencySample{at, 1})
	}
	assert.Equal(t, 2, strings.Count(long.graph("command", latencySamples), strings.Repeat("_", graphColumns)+"\n"), "long graphs continue below")
}

func lastLines(text string, n int) string {
	lines := strings.SplitAfter(text, "\n")
	return strings.Join(lines[len(lines)-1-n:], "")
}

// On a busy machine, any command may take long. Only those that had much to do are findings.
func TestSmallCommandsAreNotToBlame(t *testing.T) {
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	cfg, err := config.Load(nil, nil, nil)
	require.NoError(t, err)
	table := New(sys, cfg, Ports{}).shared.Table
	for line, want := range map[string]bool{
		"GET k": true, "SET k v": true, "ZINCRBY z 1 m": true, "KEYS *": false, "HGETALL h": false, "SADD s" + strings.Repeat(" m", 100): false,
	} {
		call := cache.Call{}
		for word := range strings.FieldsSeq(line) {
			call.Args = append(call.Args, []byte(word))
		}
		call.Cmd = table.Find(call.Args)
		assert.Equal(t, want, small(&call), "%.20s", line)
	}
}
