//go:build processes

package processes

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
	"duva/resp/redistest"
)

// BenchmarkFullCache compares the CPU time and the hit rate of full look-aside caches with the same maxmemory. The keys
// follow the first trace of -misses.traces, and have the values of -misses.values. .docs/performance.md has the method.
// The row "all" has the geometric means of the CPU time relative to Redis. It needs REDIS8 and VALKEY9.
func BenchmarkFullCache(b *testing.B) {
	prefixes, values := realValues(b)
	keys := hitWorkloads(b)[0].Keys
	for _, cache := range []struct {
		name   string
		copies int
		values []string
	}{{"12MB", 1, values}, {"120MB", 10, values}, {"12MB-encrypted", 1, encrypted(values)}} {
		b.Run(cache.name, func(b *testing.B) {
			reads := lookAside{keys: keys, copies: cache.copies, prefixes: prefixes, values: cache.values}
			compareFullCaches(b, deployFullCaches(b, 12*cache.copies), reads)
		})
	}
}

// encrypted returns random values of the same lengths, which do not compress.
func encrypted(values []string) (all []string) {
	random := rand.NewChaCha8([32]byte{})
	for _, value := range values {
		noise := make([]byte, len(value))
		_, _ = random.Read(noise)
		all = append(all, string(noise))
	}
	return all
}

// clientShape is the number of clients, and that of the requests which each one sends at once.
type clientShape struct{ clients, pipeline int }

var fillingShape, pipedShape, plainShape = clientShape{8, 128}, clientShape{16, 16}, clientShape{50, 1}

func compareFullCaches(b *testing.B, caches []*fullCache, reads lookAside) {
	sessions := reads.asSessions()
	logs, rows := make([]float64, len(caches)), 0
	row := func(name string, load *lookAside, shape clientShape, requests int) {
		b.Run(name, func(b *testing.B) {
			replayInTurns(b, caches, load, shape, requests)
			for i, c := range caches {
				require.Zero(b, c.refused, "%s has refused writes", c.name)
				b.ReportMetric(c.seconds*1e6/float64(requests), c.name+"-us")
				b.ReportMetric(100*float64(c.hits)/float64(requests), c.name+"-%hits")
				logs[i] += math.Log(c.seconds / caches[0].seconds)
			}
			rows++
			b.ReportMetric(0, "ns/op")
		})
	}
	replayInTurns(b, caches, &reads, fillingShape, 192_000*reads.copies)
	for slices.ContainsFunc(caches, (*fullCache).hasRoom) {
		replayInTurns(b, caches, &reads, fillingShape, 48_000*reads.copies)
	}
	row("aside-pipelined", &reads, pipedShape, 160_000)
	row("aside", &reads, plainShape, 32_000)
	reads.version = "v2:"
	row("deploy-pipelined", &reads, pipedShape, 160_000*reads.copies)
	for slices.ContainsFunc(caches, func(c *fullCache) bool { return !c.hasMostlySessions(b) }) {
		replayInTurns(b, caches, &sessions, fillingShape, 32_000*reads.copies)
	}
	row("sessions-pipelined", &sessions, pipedShape, 96_000)
	row("sessions", &sessions, plainShape, 24_000)
	b.Run("all", func(b *testing.B) {
		for i := 1; i < len(caches); i++ {
			b.ReportMetric(math.Exp(logs[i]/float64(rows)), caches[i].name+"/redis")
		}
		b.ReportMetric(0, "ns/op")
	})
}

// lookAside makes requests from a trace. Several copies of the trace take turns, and have different keys.
type lookAside struct {
	keys             []int
	copies           int
	prefixes, values []string
	version          string // begins each name; a deploy changes it
	sessions         bool   // each request also writes its key
	taken            int
}

// asSessions returns a load with the values of the kind whose name sorts first.
func (l lookAside) asSessions() lookAside {
	sessions, first := lookAside{keys: l.keys, copies: l.copies, sessions: true}, slices.Min(l.prefixes)
	for i, prefix := range l.prefixes {
		if prefix == first {
			sessions.values = append(sessions.values, l.values[i])
		}
	}
	return sessions
}

type cacheRequest struct {
	key, value, seconds string
	former              string // a session alternates between two values; "": the key is only written after a miss
}

func (l *lookAside) take(b *testing.B, n int) []cacheRequest {
	require.LessOrEqual(b, l.taken+n, len(l.keys)*l.copies, "the trace is too short; see -misses.reads")
	all := make([]cacheRequest, n)
	for i := range all {
		at := l.taken / l.copies
		all[i] = l.request(l.keys[at]*l.copies+l.taken%l.copies, at%2)
		l.taken++
	}
	return all
}

func (l *lookAside) request(key, version int) cacheRequest {
	value := func(n int) string { return l.values[n%len(l.values)] }
	if l.sessions {
		name := fmt.Sprintf("session:%016x", rand.NewPCG(uint64(key), 1).Uint64())
		return cacheRequest{name, value(key + version), "1800", value(key + 1 - version)}
	}
	r := cacheRequest{key: l.version + l.prefixes[key%len(l.values)] + strconv.Itoa(key), value: value(key), seconds: "3600"}
	if expiresSoon(key) {
		r.seconds = "5"
	}
	return r
}

func expiresSoon(key int) bool { return key%16 == 0 }

// fullCache is one product with its clients.
type fullCache struct {
	name string
	*deployment
	connections []*proctest.Client
	idle        float64 // the part of a core that it takes without requests
	refused     int     // the number of writes that failed with OOM

	// Of the last replayInTurns.
	seconds float64 // of CPU time
	hits    int
}

// deployFullCaches starts all products. Redis is the first.
func deployFullCaches(b *testing.B, mb int) []*fullCache {
	lru := []string{"--maxmemory", strconv.Itoa(mb) + "mb", "--maxmemory-policy", "allkeys-lru"}
	recommended := slices.Concat(lru[:2], []string{"--maxmemory-policy", "allkeys-lhd", "--compression", "yes"})
	const mode = "alone"
	caches := []*fullCache{
		{name: "redis", deployment: deployRedis(b, mode, lru)},
		{name: "valkey", deployment: deployPeer(b, redistest.Valkey(b), mode, lru)},
		{name: "duva", deployment: deployDuva(b, mode, recommended)},
		{name: "duva-raw", deployment: deployDuva(b, mode, lru)},
	}
	const idleSeconds = 5
	for _, c := range caches {
		for range plainShape.clients {
			c.connections = append(c.connections, proctest.Connect(b, "tcp", c.entry))
		}
	}
	pause(time.Second) // the start is over then
	for _, c := range caches {
		c.seconds = c.cpuSeconds()
	}
	pause(idleSeconds * time.Second)
	for _, c := range caches {
		c.idle = (c.cpuSeconds() - c.seconds) / idleSeconds
	}
	return caches
}

func (c *fullCache) cpuSeconds() float64 {
	used, _ := c.used()
	return used.Seconds()
}

func (c *fullCache) hasRoom() bool {
	return field(textOf(c.entry, "INFO", "stats"), "evicted_keys") == 0
}

// hasMostlySessions reports whether nine of ten keys are sessions. Before that, their misses are those of a cold start.
func (c *fullCache) hasMostlySessions(b *testing.B) bool {
	const samples = 500
	sessions := 0
	for range samples {
		key, err := c.connections[0].Do("RANDOMKEY")
		require.NoError(b, err)
		if bytes.HasPrefix(key.Text, []byte("session:")) {
			sessions++
		}
	}
	return sessions >= samples*9/10
}

// replayInTurns sends the same requests to all caches in short turns, so that other load on the machine meets them
// alike. Work that a cache puts off until the turns of the others counts, but not the time that it takes when idle.
func replayInTurns(b *testing.B, caches []*fullCache, load *lookAside, shape clientShape, requests int) {
	const turns = 20
	before, busy, began := make([]float64, len(caches)), make([]time.Duration, len(caches)), time.Now()
	for i, c := range caches {
		before[i], c.hits = c.cpuSeconds(), 0
	}
	for range turns {
		turn := load.take(b, requests/turns)
		for _, i := range rand.Perm(len(caches)) {
			since := time.Now()
			for round := range slices.Chunk(turn, shape.clients*shape.pipeline) {
				caches[i].serve(b, slices.Collect(slices.Chunk(round, shape.pipeline)))
			}
			busy[i] += time.Since(since)
		}
	}
	for i, c := range caches {
		c.seconds = c.cpuSeconds() - before[i] - c.idle*(time.Since(began)-busy[i]).Seconds()
	}
}

// serve lets each client read the keys of one pipeline, and then store those that it has to.
func (c *fullCache) serve(b *testing.B, pipelines [][]cacheRequest) {
	for i, requests := range pipelines {
		var reads [][]string
		for _, r := range requests {
			reads = append(reads, []string{"GET", r.key})
		}
		require.NoError(b, c.connections[i].Send(reads...))
	}
	writes := make([][][]string, len(pipelines))
	for i, requests := range pipelines {
		for _, r := range requests {
			hit := c.expect(b, i, "", r.value, r.former) > 0
			if hit {
				c.hits++
			}
			if !hit || r.former != "" {
				writes[i] = append(writes[i], []string{"SET", r.key, r.value, "EX", r.seconds})
			}
		}
	}
	for i, commands := range writes {
		if len(commands) > 0 {
			require.NoError(b, c.connections[i].Send(commands...))
		}
	}
	for i, commands := range writes {
		for range commands {
			c.expectStored(b, i)
		}
	}
}

// expectStored reads the reply to a SET, and counts it if it is an OOM error. A large Redis cache can return one even
// though it has keys to evict.
func (c *fullCache) expectStored(b *testing.B, client int) {
	reply, err := c.connections[client].Receive()
	switch {
	case bytes.HasPrefix(reply.Text, []byte("OOM ")):
		c.refused++
	case err != nil || string(reply.Text) != "OK":
		b.Fatalf("%s did not store a value: %.80q, %v", c.name, reply.Text, err)
	}
}

// expect reads a reply of a client, and returns which of the right texts it has.
func (c *fullCache) expect(b *testing.B, client int, right ...string) int {
	reply, err := c.connections[client].Receive()
	i := slices.IndexFunc(right, func(text string) bool { return text == string(reply.Text) })
	if err != nil || i < 0 {
		b.Fatalf("%s has a wrong reply: %.80q, %v", c.name, reply.Text, err)
	}
	return i
}
