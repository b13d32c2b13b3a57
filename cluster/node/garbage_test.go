package node

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim/simtest"
	"duva/config"
	"duva/resp"
)

// converse sends commands to a client's session, as a connection does, and returns the replies.
func converse(c *Client, in string) string {
	var out resp.Reply
	var got []byte
	for len(in) > 0 {
		n := copy(c.Buffer(), in)
		in = in[n:]
		c.Filled(n)
		for c.Start() == Running {
			for c.Wait() && !c.Finished() {
			}
			for c.Emit(&out) {
				got = out.AppendTo(got)
				out.Reset()
				c.Wait()
			}
		}
		c.MakeWay()
	}
	return string(out.AppendTo(got))
}

func setOf(key string, bytes int) string {
	return fmt.Sprintf("*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(key), key, bytes, strings.Repeat("v", bytes))
}

func startWith(t *testing.T, collect func(), settings ...string) *Node {
	return startOn(t, Ports{Collect: collect}, settings...)
}

// startOn starts a node with real goroutines and timers. They run from the start, so a test must not change its fields.
func startOn(t *testing.T, ports Ports, settings ...string) *Node {
	cfg, err := config.Load(settings, nil, nil)
	require.NoError(t, err)
	sys := actor.New(actor.Options{})
	t.Cleanup(sys.Stop)
	return New(sys, cfg, ports)
}

func TestGarbageOfLargeValuesStaysBelowItsLimit(t *testing.T) {
	simtest.Slow(t)
	const size, limit, values = 1 << 20, 64 << 20, 200
	var collected atomic.Int64
	n := startWith(t, func() { collected.Add(1) }, "--maxmemory", fmt.Sprint(limit), "--maxmemory-policy", "allkeys-lru")
	c := n.Connect("test", "test")
	c.Open()
	defer c.Close()
	for i := range values {
		require.Equal(t, "+OK\r\n", converse(c, setOf(fmt.Sprint("k", i), size)))
		converse(c, fmt.Sprintf("GET k%d\r\n", i)) // otherwise the memory of the value is used again
		waiting := int64(n.garbage.dropped.Load() - n.garbage.taken.Load())
		assert.LessOrEqual(t, waiting, int64(limit/16), "after %d", i)
	}
	gone := values*size - limit
	assert.InDelta(t, gone/(limit/16), collected.Load(), float64(gone/(limit/16))/3, "one collection for each sixteenth of maxmemory")

	before := collected.Load()
	require.Equal(t, "+OK\r\n", converse(c, "CONFIG SET maxmemory 0\r\n"))
	for i := range values {
		converse(c, setOf(fmt.Sprint("k", i%4), size))
	}
	assert.Equal(t, before, collected.Load(), "without maxmemory, no client waits for a collection")
}

func TestRoomIsMadeForAnAnnouncedValue(t *testing.T) {
	simtest.Slow(t)
	const size, limit = 8 << 20, 64 << 20
	n := startWith(t, func() {}, "--maxmemory", fmt.Sprint(limit), "--maxmemory-policy", "allkeys-lru")
	writer, sender := n.Connect("test", "test"), n.Connect("test", "test")
	for _, c := range []*Client{writer, sender} {
		c.Open()
		defer c.Close()
	}
	require.Equal(t, "+OK\r\n", converse(sender, setOf("first", size)), "the session allows a buffer of this size from now on")
	for i := range 1000 {
		converse(writer, setOf(fmt.Sprint("k", i), 128<<10))
	}
	full := n.memory.total()
	assert.Greater(t, full, int64(limit-size))
	next := setOf("second", size)
	converse(sender, next[:1000])
	assert.GreaterOrEqual(t, n.memory.clients.Load(), int64(size), "the announced length counts as memory in use")
	assert.LessOrEqual(t, n.memory.total(), int64(limit), "the node makes room before the value arrives")
	assert.Equal(t, "+OK\r\n", converse(sender, next[1000:]))
	assert.Less(t, n.memory.clients.Load(), int64(size))
}

func TestRoomIsMadeEvenIfTheColdestActorHasTooFewKeys(t *testing.T) {
	const size, limit, anHourIdle = 1 << 20, 8 << 20, 3_600_000
	n := startWith(t, func() {}, "--maxmemory", fmt.Sprint(limit), "--maxmemory-policy", "allkeys-lru")
	c := n.Connect("test", "test")
	c.Open()
	defer c.Close()
	require.Equal(t, "+OK\r\n", converse(c, setOf("warm", size)))
	for i := range 1000 {
		converse(c, setOf(fmt.Sprint("{warm}", i), limit/1000))
	}
	warm := n.layout.Owner(int(n.layout.Key([]byte("warm")).Shard))
	emptied := &n.memory.owners[(warm+1)%len(n.shards)] // has the figures of a last, cold key
	emptied.cold.Store(anHourIdle)
	emptied.victim.Store(true)
	converse(c, setOf("large", size)[:1000])
	assert.LessOrEqual(t, n.memory.total(), int64(limit))
	assert.GreaterOrEqual(t, n.memory.clients.Load(), int64(size))
}

func TestHugeOffsetDoesNotHideOtherDemandOfItsBatch(t *testing.T) {
	n := startWith(t, nil, "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru", "--shards", "1")
	c := n.Connect("test", "test")
	c.Open()
	defer c.Close()
	require.Equal(t, "+OK\r\n", converse(c, "SET k v\r\n"))
	refused := "-OOM command not allowed when used memory > 'maxmemory'.\r\n"
	invalid := "-ERR string exceeds maximum allowed size (proto-max-bulk-len)\r\n"
	assert.Equal(t, invalid+refused, converse(c, "SETRANGE a 9223372036854775807 v\r\nSETRANGE b 5242880 v\r\n"))
	assert.Equal(t, ":1\r\n", converse(c, "EXISTS k\r\n"), "no key is evicted for a value that cannot fit")
}

func TestOnlyInputBeyondTheSlackObstructsAClientOfAFullCache(t *testing.T) {
	for bytes, want := range map[int]bool{100_000: false, 2_000_000: true} {
		c := newFullCache(t, nil, "SET")
		command := resp.AppendCommandString(nil, "SET", "large", strings.Repeat("v", bytes))
		c.holdAllAndWait(func() { // so that no sweep evicts for the input
			c.client.chargeInput(len(command))
			require.Greater(t, c.memory.counted(32<<20), int64(32<<20))
			assert.Equal(t, want, c.client.exceeds() != 0, "%d bytes", bytes)
		})
	}
}

func TestABackgroundCollectionKeepsClientsFromWaiting(t *testing.T) {
	const size, limit = 1 << 20, 128 << 20
	var collected atomic.Int64
	tasks := make(chan func(), 1)
	ports := Ports{Collect: func() { collected.Add(1) }, InBackground: func(task func()) { tasks <- task }}
	n := startOn(t, ports, "--maxmemory", fmt.Sprint(limit))
	c := n.Connect("test", "test")
	c.Open()
	defer c.Close()
	overwrite := func() {
		require.Equal(t, "+OK\r\n", converse(c, setOf("k", size)))
		converse(c, "GET k\r\n") // otherwise the memory of the value is used again
	}
	inBackground := int64(0)
	for range 40 {
		overwrite()
		if len(tasks) > 0 {
			(<-tasks)()
			inBackground++
		}
	}
	assert.Positive(t, inBackground)
	assert.Equal(t, inBackground, collected.Load(), "no client has run the collector")

	for range 40 {
		overwrite()
	}
	assert.Len(t, tasks, 1, "a collection that is late is not scheduled twice")
	assert.Greater(t, collected.Load(), inBackground, "a client that outruns the collector waits for it")
}
