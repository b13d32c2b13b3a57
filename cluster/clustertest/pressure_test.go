package clustertest

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

// filler is the script of a client that writes an endless stream of new keys.
type filler struct {
	w       *World
	name    string
	written int // bytes
	last    []string
	ooms    int
}

func (f *filler) next() []string {
	size := []int{100, 2000, 20_000, 20_000}[f.w.Rand.IntN(4)]
	return []string{"SET", f.name + strconv.Itoa(f.w.Commands), strings.Repeat("v", size)}
}

func (f *filler) replied(args []string, r nodetest.Reply) {
	if string(r.Raw) != "+OK\r\n" {
		f.w.Failf("%s: %.60q returns %.60q", f.name, args, r.Raw)
	}
	f.written, f.last = f.written+len(args[2]), args
}

func (f *filler) unclear([]string, time.Duration, bool) {}
func (f *filler) refused()                              { f.ooms++ }

// regular is the script of a client that uses the same few keys all the time. They have one tag, so they are in one shard.
type regular struct {
	turn    int
	written [regularKeys]bool
	evicted int
}

const regularKeys = 4

func (r *regular) next() []string {
	r.turn++
	key := "{hot}" + strconv.Itoa(r.turn%regularKeys)
	if r.written[r.turn%regularKeys] {
		return []string{"STRLEN", key}
	}
	return []string{"SET", key, strings.Repeat("h", 100_000)}
}

func (r *regular) replied(_ []string, reply nodetest.Reply) {
	missing := string(reply.Raw) == ":0\r\n"
	if r.written[r.turn%regularKeys] = !missing; missing {
		r.evicted++
	}
}

func (r *regular) unclear([]string, time.Duration, bool) {}
func (r *regular) refused()                              {}

var memoryFields = regexp.MustCompile(`(?s)used_memory:(\d+).*mem_not_counted_for_evict:(\d+)`)

// fullness returns the memory that a server counts, as a part of its limit.
func (w *World) fullness(t *testing.T, s *server) float64 {
	m := memoryFields.FindStringSubmatch(w.ask(s, "INFO", "memory"))
	require.NotNil(t, m)
	used, _ := strconv.Atoi(m[1])
	uncounted, _ := strconv.Atoi(m[2])
	return float64(used-uncounted) / float64(w.Plan.Memory[s.number])
}

// pressurePlan draws a cluster whose servers have equal or unequal limits.
func pressurePlan(bare *nodetest.World, policy string) Plan {
	p := Plan{
		Servers: []int{5, 3, 6, 1}[bare.Seed()%4], Shards: []int{5, 12}[bare.Rand.IntN(2)], Factor: 3, Policy: policy,
		Think: time.Millisecond, SyncMax: time.Millisecond, Segment: 1 << 20, Snapshot: 16 << 20,
	}
	for range p.Servers {
		p.Memory = append(p.Memory, 3<<20+int(bare.Seed()/2%2)*bare.Rand.IntN(3)<<20)
	}
	return p
}

// press starts a cluster and clients that fill it.
func press(bare *nodetest.World, policy string) (w *World, fillers []*filler) {
	w = newWorld(bare, pressurePlan(bare, policy))
	for _, s := range w.servers {
		s.start()
	}
	w.until(restWithin, w.unrest)
	w.pass(calmTime)
	w.until(restWithin, w.unrest)
	for i := range 6 {
		fillers = append(fillers, &filler{w: w, name: fmt.Sprint("filler", i, ":")})
		w.newClient(fillers[i].name, fillers[i])
	}
	return w, fillers
}

// fillUntil runs the world until done reports true. Meanwhile no server may exceed its limit by more than a tenth.
func (w *World) fillUntil(t *testing.T, done func() bool) {
	for end := w.Elapsed() + restWithin; !done() && !w.Failed(); w.pass(20 * time.Millisecond) {
		require.Less(t, w.Elapsed(), end, "the writes make no progress")
		for _, s := range w.servers {
			if s.up {
				require.LessOrEqual(t, w.fullness(t, s), 1.1, "%s of %+v", s.name, w.Plan)
			}
		}
	}
}

func TestScenarioAFullClusterEvictsItsColdestKeys(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 4, Seeds: 20}, func(t *testing.T, bare *nodetest.World) {
		policies := []string{"allkeys-lru", "allkeys-lhd", "allkeys-lru", "allkeys-lfu", "allkeys-random"}
		policy := policies[bare.Seed()/4%5]
		w, fillers := press(bare, policy)
		hot := new(regular)
		w.newClient("regular", hot)
		written := func(times int) func() bool {
			return func() bool { return fillers[0].written*len(fillers) > times*slices.Max(w.Plan.Memory) }
		}
		w.fillUntil(t, written(5))
		if policy == "allkeys-lru" || policy == "allkeys-lhd" {
			assert.Zero(t, hot.evicted, "keys in constant use are evicted")
		}
		fullest := 0.0
		for _, s := range w.servers {
			fullest = max(fullest, w.fullness(t, s))
		}
		assert.Greater(t, fullest, 0.85, "more keys are evicted than necessary")
		if len(w.servers) > 1 {
			w.anyServer().crash(false)
		}
		w.fillUntil(t, written(8))
		for _, f := range fillers {
			assert.Zero(t, f.ooms, "writes are refused although keys can be evicted")
		}
		w.peace()
		for _, s := range w.servers {
			w.soon(func() string {
				if part := w.fullness(t, s); part > 1.01 { // the connection that asks counts too
					return fmt.Sprintf("%s keeps %.2f times its limit", s.name, part)
				}
				return ""
			})
		}
	})
}

func TestScenarioAFullFollowerStopsTheWritesOfItsShards(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 3, Seeds: 16}, func(t *testing.T, bare *nodetest.World) {
		w, fillers := press(bare, "noeviction")
		w.fillUntil(t, func() bool { return !slices.ContainsFunc(fillers, func(f *filler) bool { return f.ooms < 200 }) })
		w.peace()
		fullest := 0.0
		for _, s := range w.servers {
			fullest = max(fullest, w.fullness(t, s))
			assert.Contains(t, w.ask(s, "INFO", "stats"), "evicted_keys:0")
		}
		assert.Greater(t, fullest, 0.95, "writes are refused although there is room")
		for _, s := range w.servers {
			w.ask(s, "FLUSHALL")
		}
		w.pass(tailTime)
		for _, f := range fillers {
			assert.True(t, slices.ContainsFunc(w.servers, func(s *server) bool { return strings.Contains(w.ask(s, f.last...), "OK") }), "there is room again")
		}
	})
}

// Keys with a lifetime in shards that a full node does not hold can make no room there.
func TestScenarioNoWriteWaitsForKeysOfOtherShards(t *testing.T) {
	simtest.Slow(t)
	p := Plan{Servers: 5, Shards: 12, Factor: 3, Policy: "volatile-lru", Memory: []int{3 << 20, 30 << 20, 30 << 20, 30 << 20, 30 << 20}}
	runQuiet(t, p, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		c := w.plain(w.servers[1])
		for i := range 100 {
			require.Equal(t, "+OK", c.do("SETEX", fmt.Sprint("volatile", i), "1000", "x"))
		}
		refused := 0
		for i := 0; refused < 3; i++ {
			require.Less(t, i, 200, "no write is refused")
			began := w.Elapsed()
			if reply := c.do("SET", fmt.Sprint("lasting", i), strings.Repeat("v", 200_000)); strings.HasPrefix(reply, "-OOM") {
				refused++
			}
			require.Less(t, w.Elapsed()-began, time.Second, "the write waits in simulated time")
		}
	})
}

func TestScenarioAHungDiskDoesNotStallAFullShardedCache(t *testing.T) {
	simtest.Slow(t)
	p := Plan{Servers: 3, Shards: 6, Factor: 3, Policy: "allkeys-lru", Memory: []int{8 << 20, 8 << 20, 8 << 20}}
	runQuiet(t, p, func(t *testing.T, w *World) {
		w.pass(calmTime)
		w.until(restWithin, w.unrest)
		c := w.plain(w.servers[0])
		for i := range 450 {
			require.Equal(t, "+OK", c.do("SET", fmt.Sprint("old", i), strings.Repeat("v", 20_000)))
		}
		w.Hamper(2, time.Hour, 0)
		for i := range 30 { // the other nodes take over a shard when a write finds its leader stuck
			w.plain(w.servers[0]).line.Send(resp.AppendCommandString(nil, "SET", fmt.Sprint("probe", i), "v"))
		}
		w.pass(15 * time.Second)
		for i := range 60 {
			began := w.Elapsed()
			require.Equal(t, "+OK", c.do("SET", fmt.Sprint("page", i), strings.Repeat("v", 300_000)))
			require.Less(t, w.Elapsed()-began, time.Second, "the write waits in simulated time")
			w.pass(50 * time.Millisecond)
		}
		for _, s := range w.servers {
			assert.LessOrEqual(t, w.fullness(t, s), 1.1, s.name)
		}
	})
}
