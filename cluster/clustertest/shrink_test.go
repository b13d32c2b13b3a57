package clustertest

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/actor/sim"
	"duva/actor/sim/simtest"
	"duva/cache/evict/hittest"
	"duva/cluster"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// shrinker is a client of a cache whose maxmemory is halved while its values are still being compressed.
type shrinker struct {
	t     *testing.T
	w     *nodetest.World
	do    func(args ...string) string
	limit int
}

const shrunkKeys = 10_000 // their values have 8 MB

// newShrinker fills the cache, and returns when compression has begun.
func newShrinker(t *testing.T, w *nodetest.World, do func(args ...string) string) *shrinker {
	s, records := &shrinker{t: t, w: w, do: do}, hittest.NewRecords(1)
	for first := 0; first < shrunkKeys; first += 200 {
		args := []string{"MSET"}
		for i := first; i < first+200; i++ {
			args = append(args, "row:"+strconv.Itoa(i), records.JSON(i, 32))
		}
		require.Equal(t, "+OK", do(args...))
	}
	s.limit = s.counted() / 2
	require.Equal(t, "+OK", do("CONFIG", "SET", "compression", "yes"))
	for tries := 0; s.figure("compressed_values") == 0; tries++ {
		require.Less(t, tries, 10_000, "the values stay raw")
		w.RunFor(time.Millisecond)
	}
	return s
}

func (s *shrinker) figure(name string) int {
	n, err := strconv.Atoi(regexp.MustCompile(name + `:(\d+)`).FindStringSubmatch(s.do("INFO"))[1])
	require.NoError(s.t, err)
	return n
}

func (s *shrinker) counted() int {
	return s.figure("used_memory") - s.figure("mem_not_counted_for_evict")
}

func (s *shrinker) lowerLimit() []string {
	return []string{"CONFIG", "SET", "maxmemory", strconv.Itoa(s.limit)}
}

// slowTimers stops a host for d after each of its timers. A timer starts each slice of compression, which would
// otherwise take no virtual time.
func (s *shrinker) slowTimers(d time.Duration, name string, host *sim.Node) {
	observe := s.w.Observe
	s.w.Observe = func(e sim.Event) {
		observe(e)
		if e.Name == name+"/timer" {
			host.Pause(d)
		}
	}
}

// writeUntilItFits checks that writes succeed all the way down to the limit, and that compression makes the room. In a
// cluster, a node that is ahead of the others may evict a key for each write.
func (s *shrinker) writeUntilItFits() {
	before := s.counted()
	excess := before - s.limit
	require.Greater(s.t, excess, s.limit/2)
	writes := 0
	for ; before > s.limit+s.limit/16; writes++ {
		require.Less(s.t, writes, 1000, "the memory does not reach the limit")
		require.Equal(s.t, "+OK", s.do("SET", "visits:"+strconv.Itoa(writes), "1"))
		after := s.counted()
		require.Less(s.t, before-after, excess/2, "write %d has waited for most of the compression", writes)
		before = after
	}
	s.w.RunFor(300 * time.Millisecond) // until every node has room for its reserve as well
	require.LessOrEqual(s.t, s.figure("evicted_keys"), writes)
}

// runShrinkingJournal runs a standalone server with appendonly yes, and lowers its limit.
func runShrinkingJournal(t *testing.T, slice time.Duration, f func(s *shrinker)) {
	simtest.Slow(t)
	o := nodetest.Options{Seeds: 1, Cores: 1} // slowTimers would make the slices of many actors wait for each other
	o.Settings = []string{"--appendonly", "yes", "--maxmemory-policy", "allkeys-lru"}
	o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		journal, err := cluster.StartJournal(sys, cfg, cluster.JournalPorts{Node: ports, Disk: ports.Disk})
		require.NoError(t, err)
		return journal.Node
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		s := newShrinker(t, w, func(args ...string) string { return d.Do(args...).String() })
		usual := w.Observe
		s.slowTimers(slice, "node", w.Host())
		require.Equal(t, "+OK", s.do(s.lowerLimit()...))
		f(s)
		w.Observe = usual // the final audit needs timers that run on time
	})
}

func TestWritesContinueWhileAJournalCompressesForALowerLimit(t *testing.T) {
	runShrinkingJournal(t, time.Millisecond, (*shrinker).writeUntilItFits)
}

func TestALargeWriteWaitsAsLongAsCompressionMakesRoom(t *testing.T) {
	runShrinkingJournal(t, 100*time.Millisecond, func(s *shrinker) {
		require.Equal(s.t, "+OK", s.do("SET", "large", strings.Repeat("v", s.limit/4)))
	})
}

// The growth of a script is known only after it has run, and here each one adds more than a slice of compression frees.
func TestScriptsDoNotOutrunTheCompressionForALowerLimit(t *testing.T) {
	const script = "for i = 1, 2000 do redis.call('RPUSH', KEYS[1], string.rep('v', 100)) end"
	runShrinkingJournal(t, time.Millisecond, func(s *shrinker) {
		most := s.counted() + 400_000
		for i := range 30 {
			require.Equal(s.t, "nil", s.do("EVAL", script, "1", "large:"+strconv.Itoa(i)))
			require.Less(s.t, s.counted(), most)
		}
	})
}

func TestScenarioWritesContinueWhileAllNodesCompressForALowerLimit(t *testing.T) {
	simtest.Slow(t)
	const plenty = 64 << 20
	plan := threeAsOne
	plan.Memory, plan.Policy, plan.Segment = []int{plenty, plenty, plenty}, "allkeys-lru", 4<<20
	for _, atLeader := range []bool{true, false} {
		runQuiet(t, plan, func(t *testing.T, w *World) {
			at, followers := w.roles()
			if !atLeader {
				at = followers[0]
			}
			s := newShrinker(t, w.World, w.talk(at).do)
			for _, each := range w.servers {
				s.slowTimers(time.Millisecond, each.name, each.host)
				w.talk(each).send(s.lowerLimit()...)
			}
			w.pass(10 * time.Millisecond)
			s.writeUntilItFits()
		})
	}
}
