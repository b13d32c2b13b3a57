//go:build !race

package netio

// Under the race detector sync.Pool drops values at random, so allocations cannot be counted.

import (
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestNodeAllocatesNothingPerCommand runs the commands of BenchmarkCommand and expects no allocation.
func TestNodeAllocatesNothingPerCommand(t *testing.T) {
	n := startNode(t, "unix")
	c := n.node.Connect("test", "test")
	c.Open()
	defer c.Close()
	allocatesNothing(t, &direct{c: c})
}

// TestTrackingAllocatesNothingPerCommand does the same while clients track other keys, or have read these
// keys before.
func TestTrackingAllocatesNothingPerCommand(t *testing.T) {
	n := startNode(t, "unix")
	for _, options := range []string{"", "BCAST PREFIX other: PREFIX x:"} {
		other := n.dial()
		other.do("HELLO", "3")
		other.do(append([]string{"CLIENT", "TRACKING", "ON"}, strings.Fields(options)...)...)
		other.do("GET", "other")
	}
	c := n.node.Connect("test", "test")
	c.Open()
	defer c.Close()
	allocatesNothing(t, &direct{c: c})

	d := &direct{c: c}
	d.run([]byte(request("HELLO", "3") + request("CLIENT", "TRACKING", "ON") + request("CLIENT", "NO-TOUCH", "ON")))
	in := []byte(strings.Repeat(request("GET", "a")+request("MGET", "a", "b", "c", "none"), 50))
	d.run(in)
	require.Zero(t, ownAllocations(func() { d.run(in) }))
}

// ownAllocations returns the allocations of a call of f. Go counts those of the whole process, and the periodic work of
// a node makes hundreds. They fall into few of these samples, whereas those of f are in all.
func ownAllocations(f func()) float64 {
	var samples [11]float64
	for i := range samples {
		samples[i] = testing.AllocsPerRun(10, f)
	}
	slices.Sort(samples[:])
	return samples[len(samples)/2]
}

func allocatesNothing(t *testing.T, d *direct) {
	d.run([]byte(request("MSET", "a", "1", "b", "2", "c", "3", "n", "1")))
	for _, in := range []string{
		request("GET", "a"), request("SET", "large", strings.Repeat("v", 4096)), request("SET", "a", "value"), request("INCR", "n"), request("MGET", "a", "b", "c", "none"),
		request("MSET", "x", "1", "y", "2", "z", "3"), request("PING"), request("DEL", "none"), request("EXISTS", "a", "b"), request("EXPIRE", "a", "1000"), request("TTL", "a"),
	} {
		for _, depth := range []int{1, 16, 100} {
			pipeline := []byte(strings.Repeat(in, depth))
			d.run(pipeline)
			require.NotZero(t, d.n)
			allocs := ownAllocations(func() { d.run(pipeline) })
			require.Zero(t, allocs, "%d times %.40q", depth, in)
		}
	}
}

// TestLoopsAllocateNothingPerCommand asks through sockets, with several clients at once. The rest of the process
// allocates a little, too, so the test asks until it was quiet.
func TestLoopsAllocateNothingPerCommand(t *testing.T) {
	const clients, rounds = 20, 20 // few rounds, so that they fit between two timers also on a busy machine
	n := startNode(t, "loop")
	n.ask("SET", "k", "value")
	get, reply := []byte(request("GET", "k")), make([]byte, len(bulk("value")))
	var peers []*testClient
	for range clients {
		peers = append(peers, n.dial())
	}
	ask := func() {
		for _, p := range peers {
			_, err := p.Conn.Write(get)
			require.NoError(t, err)
		}
		for _, p := range peers {
			_, err := io.ReadFull(p.Conn, reply)
			require.NoError(t, err)
		}
	}
	for range 10 {
		ask()
	}
	n.until("allocate nothing", func() bool {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range rounds {
			ask()
		}
		runtime.ReadMemStats(&after)
		return after.Mallocs-before.Mallocs < clients*rounds/10
	})
}
