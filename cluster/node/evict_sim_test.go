package node_test

// These tests simulate a node that keeps to maxmemory. An evicted key must look as if it had never existed, and only a
// write may bring it back.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/resp"
)

// hoarder is a client that writes more than the node may keep. It uses keys of its own and checks every reply.
type hoarder struct {
	w        *nodetest.World
	name     string
	all      bool // the policy may evict any key
	volatile bool // the policy may evict keys with a deadline
	values   map[string]hoarded
	refused  int
}

type hoarded struct {
	value    string
	deadline bool
}

func (h *hoarder) Connected(int64) {}

func (h *hoarder) key() string { return fmt.Sprintf("%s:%d", h.name, h.w.Rand.IntN(400)) }

func (h *hoarder) value() string {
	n := 100 + h.w.Rand.IntN(3000)
	if h.w.Rand.IntN(30) == 0 {
		n = 30_000 + h.w.Rand.IntN(50_000)
	}
	return strings.Repeat(strconv.Itoa(h.w.Rand.IntN(1_000_000_000)), n/9)
}

// Next implements nodetest.Script.
func (h *hoarder) Next() nodetest.Command {
	k := h.key()
	switch n := h.w.Rand.IntN(100); {
	case n < 40:
		v := hoarded{h.value(), h.w.Rand.IntN(2) == 0}
		args := []string{"SET", k, v.value}
		if v.deadline {
			args = append(args, "EX", strconv.Itoa(1000+h.w.Rand.IntN(1000)))
		}
		return h.write(args, map[string]hoarded{k: v})
	case n < 50:
		set := map[string]hoarded{}
		args := []string{"MSET"}
		for range 4 {
			k, v := h.key(), hoarded{h.value(), false}
			set[k] = v
			args = append(args, k, v.value)
		}
		return h.write(args, set)
	case n < 53:
		return h.command([]string{"DEL", k}, func(r nodetest.Reply) error {
			if err := h.present(k, r.Int == 1, "DEL"); err != nil {
				return err
			}
			delete(h.values, k)
			return nil
		})
	case n < 56:
		return h.command([]string{"PERSIST", k}, func(r nodetest.Reply) error {
			if v := h.values[k]; r.Int == 1 {
				if !v.deadline {
					return fmt.Errorf("%s had no deadline", k)
				}
				h.values[k] = hoarded{v.value, false}
			}
			return nil
		})
	}
	return h.command([]string{"GET", k}, func(r nodetest.Reply) error {
		if err := h.present(k, !r.Null, "GET"); err != nil || r.Null {
			return err
		}
		if v := h.values[k]; string(r.Text) != v.value {
			return fmt.Errorf("GET %s is %.20q, want %.20q", k, r.Text, v.value)
		}
		return nil
	})
}

func (h *hoarder) command(args []string, judge func(nodetest.Reply) error) nodetest.Command {
	return nodetest.Command{Args: args, Judge: judge}
}

// write returns a command that sets keys. The node may refuse it, and then no key may change.
func (h *hoarder) write(args []string, set map[string]hoarded) nodetest.Command {
	return h.command(args, func(r nodetest.Reply) error {
		switch {
		case r.Err() == "OOM command not allowed when used memory > 'maxmemory'.":
			h.refused++
			if h.all {
				return fmt.Errorf("%s is refused although the policy may evict keys", args[0])
			}
		case r.Kind != resp.KindSimple:
			return fmt.Errorf("%s answers %v", args[0], r.Value)
		default:
			for k, v := range set {
				h.values[k] = v
			}
		}
		return nil
	})
}

// present checks whether a key may exist, or be missing.
func (h *hoarder) present(k string, there bool, what string) error {
	v, known := h.values[k]
	switch {
	case there && !known:
		return fmt.Errorf("%s finds %s, which was deleted or evicted before", what, k)
	case !there && known:
		if !h.all && !(h.volatile && v.deadline) {
			return fmt.Errorf("%s misses %s, which may not be evicted", what, k)
		}
		delete(h.values, k)
	}
	return nil
}

func TestSimulatedNodeKeepsToMaxmemory(t *testing.T) { // seed:X36 seed:S12
	testMaxmemory(t, nodetest.Options{Part: 2}, "4")
}

// A member proposes evictions, and refuses commands for lack of memory before it proposes them.
func TestSimulatedMemberKeepsToMaxmemory(t *testing.T) {
	testMaxmemory(t, nodetest.Options{Part: 5, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		return newFakeCluster(sys, cfg, ports, node.NewSingle).node
	}}, "1")
}

func testMaxmemory(t *testing.T, o nodetest.Options, shards string) {
	policies := []string{"noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu",
		"volatile-random", "volatile-ttl", "allkeys-lhd", "volatile-lhd"}
	const limit = 4 << 20
	o.SettingsOf = func(seed uint64) []string {
		return []string{"--maxmemory", "4mb", "--maxmemory-policy", policies[seed%10], "--shards", shards}
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		policy := string(w.Config.MaxMemoryPolicy)
		d := w.Direct()
		for i := range 30 { // with some seeds the clients write too little to reach the limit
			require.Equal(t, "OK", d.Text("SET", "first:"+strconv.Itoa(i), strings.Repeat("v", 50_000), "EX", "10000"))
		}
		var peers []*nodetest.Peer
		var hoarders []*hoarder
		for i := range 4 {
			h := &hoarder{w: w, name: string(rune('a' + i)), values: map[string]hoarded{},
				all: strings.HasPrefix(policy, "allkeys"), volatile: strings.HasPrefix(policy, "volatile")}
			style := nodetest.Style{Window: 1 << 20, Depth: 1 + w.Rand.IntN(32), Commands: 1000, ThinkMax: 10 * time.Millisecond}
			hoarders = append(hoarders, h)
			peers = append(peers, w.NewPeerWith(style, h.name, 1000, h))
		}
		if !w.Await("the clients are done", time.Hour, func() bool {
			return !slices.ContainsFunc(peers, func(p *nodetest.Peer) bool { return !p.Done() })
		}) {
			return
		}
		w.RunFor(time.Second)
		facts := d.Text("INFO")
		refused := 0
		for _, h := range hoarders {
			refused += h.refused
		}
		assert.Less(t, fact(t, facts, "used_memory"), limit*5/4, "only the last rounds may exceed the limit")
		if strings.HasPrefix(policy, "allkeys") {
			assert.LessOrEqual(t, usedBefore(t, facts), limit, "the excess of the last rounds is evicted too")
		}
		assert.Greater(t, fact(t, facts, "used_memory"), limit/2, "no more keys are evicted than necessary")
		if policy == "noeviction" {
			assert.Zero(t, fact(t, facts, "evicted_keys"))
			assert.NotZero(t, refused)
		} else {
			assert.NotZero(t, fact(t, facts, "evicted_keys"))
		}

		// Half the limit evicts more keys without a command. Without a limit, the node refuses nothing.
		d.Do("CONFIG", "SET", "maxmemory", "2mb")
		w.RunFor(time.Second)
		if strings.HasPrefix(policy, "allkeys") {
			assert.LessOrEqual(t, usedBefore(t, d.Text("INFO")), limit/2)
		}
		d.Do("CONFIG", "SET", "maxmemory", "0")
		assert.Equal(t, "OK", d.Text("SET", "k", strings.Repeat("v", 1000)))
		d.Close()
	})
}

// usedBefore returns the memory that was in use before the only client sent INFO. A member also counts the round of a
// command that is under way, so INFO itself may exceed the limit.
func usedBefore(t *testing.T, info string) int {
	t.Helper()
	const idle = 8 << 10 // bytes of a connection with empty buffers
	return fact(t, info, "used_memory") - fact(t, info, "mem_clients_normal") + idle
}

// fact returns a number from INFO's text.
func fact(t *testing.T, info, name string) int {
	t.Helper()
	_, after, ok := strings.Cut(info, "\n"+name+":")
	require.True(t, ok, "INFO has %s", name)
	text, _, _ := strings.Cut(after, "\r")
	n, err := strconv.Atoi(text)
	require.NoError(t, err, name)
	return n
}

// keysOf returns n keys of one shard actor.
func keysOf(w *nodetest.World, owner, n int) (list []string) {
	for i := 0; len(list) < n; i++ {
		if k := fmt.Sprintf("k%d", i); w.Node.OwnerOf(k) == owner {
			list = append(list, k)
		}
	}
	return list
}

func TestCommandOnSeveralShardsIsRefusedWithoutMemory(t *testing.T) { // seed:X36
	o := nodetest.Options{Settings: []string{"--maxmemory", "2mb", "--shards", "4"}, Cores: 2, Seeds: 3}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		last, first, second := "", keysOf(w, 0, 500), keysOf(w, 1, 500)
		for i := 0; i < 500 && !strings.HasPrefix(last, "OOM"); i++ {
			last = d.Text("MSET", first[i], strings.Repeat("v", 9000), second[i], "w")
		}
		assert.Equal(t, "OOM command not allowed when used memory > 'maxmemory'.", last)
		assert.Equal(t, 2, int(d.Int("DEL", first[0], second[0])), "a command that needs no memory runs")
		d.Close()
	})
}

// Other shard actors have no keys with a deadline here, so the policy does not allow them to evict any.
func TestShardActorGoesBelowItsShareIfNoOtherCanEvict(t *testing.T) { // seed:X36
	o := nodetest.Options{Settings: []string{"--maxmemory", "4mb", "--maxmemory-policy", "volatile-lru", "--shards", "4"}, Cores: 2, Seeds: 3}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for _, k := range keysOf(w, 0, 300) {
			require.Equal(t, "OK", d.Text("SET", k, strings.Repeat("v", 9000)))
		}
		for _, k := range keysOf(w, 1, 1000) {
			require.Equal(t, "OK", d.Text("SET", k, strings.Repeat("v", 9000), "EX", "1000"))
		}
		for _, k := range keysOf(w, 0, 300) {
			require.Equal(t, int64(1), d.Int("EXISTS", k))
		}
		assert.NotZero(t, fact(t, d.Text("INFO"), "evicted_keys"))
		d.Close()
	})
}

// After maxmemory was lowered, the shard actor evicts the excess in many short turns.
func TestLowerMaxmemoryEvictsInManyTurns(t *testing.T) { // seed:Q3
	o := nodetest.Options{Settings: []string{"--maxmemory-policy", "allkeys-random", "--shards", "1"}, Cores: 1, Seeds: 3}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		const keys = 20_000
		d := w.Direct()
		var b []byte
		for i := range keys {
			b = resp.AppendCommandString(b, "SET", "k"+strconv.Itoa(i), strings.Repeat("v", 100))
		}
		d.Send(b)
		d.Do("CONFIG", "SET", "maxmemory", "500000")
		steps, keysLeft := 0, keys
		for ; steps < 1000; steps++ {
			w.Step()
			left := int(d.Int("DBSIZE"))
			require.Less(t, keysLeft-left, keys/4, "each turn evicts only a small part")
			keysLeft = left
			if fact(t, d.Text("INFO", "memory"), "used_memory") <= 500_000 {
				break
			}
		}
		assert.Less(t, keysLeft, keys/2)
		assert.Less(t, steps, 1000)
		d.Close()
	})
}

func TestMemoryOfUnfinishedCommandsCounts(t *testing.T) { // seed:X36
	o := nodetest.Options{Settings: []string{"--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru", "--shards", "4"}, Cores: 2, Seeds: 3}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d, other := w.Direct(), w.Direct()
		for _, k := range keysOf(w, 1, 3000) {
			d.Do("SET", k, strings.Repeat("v", 2000))
		}
		const idle = 8 << 10 // bytes of a connection with empty buffers
		assert.Equal(t, 2*idle, fact(t, d.Text("INFO"), "mem_clients_normal"))
		whole := resp.AppendCommandString(nil, "SET", "large", strings.Repeat("v", 700<<10))
		other.Send(whole[:400<<10])
		held := fact(t, d.Text("INFO"), "mem_clients_normal")
		assert.GreaterOrEqual(t, held, 400<<10)
		assert.Less(t, held, 600<<10, "the size of the buffer, which doubles as it grows")
		d.Do("SET", "k", "v")
		w.RunFor(time.Second)
		assert.LessOrEqual(t, fact(t, d.Text("INFO"), "used_memory"), 4<<20, "other shards have made room for the unfinished command")
		assert.Equal(t, "+OK\r\n", string(other.Send(whole[400<<10:])))
		w.RunFor(time.Second)
		facts := d.Text("INFO")
		assert.Equal(t, 2*idle, fact(t, facts, "mem_clients_normal"))
		assert.LessOrEqual(t, fact(t, facts, "used_memory"), 4<<20, "the node has made room for the value")
		assert.Equal(t, int64(1), d.Int("EXISTS", "large"))

		other.Send(whole[:400<<10])
		other.Close()
		assert.Equal(t, idle, fact(t, d.Text("INFO"), "mem_clients_normal"), "the memory of a closed client no longer counts")
		assert.Equal(t, "OOM command not allowed when used memory > 'maxmemory'.", d.Text("SET", "k", strings.Repeat("v", 5<<20)), "the value is larger than maxmemory")
		assert.Equal(t, "OOM command not allowed when used memory > 'maxmemory'.", d.Text("SETRANGE", "k", strconv.Itoa(5<<20), "v"), "the value would be larger than maxmemory")
		assert.Greater(t, d.Int("DBSIZE"), int64(100), "no key is evicted for a value that cannot fit")
		assert.Equal(t, "OK", d.Text("SET", "k", "v"))
		d.Close()
	})
}

func TestExcessOfARoundIsEvictedAtOnce(t *testing.T) { // seed:X36
	o := nodetest.Options{Settings: []string{"--maxmemory", "2mb", "--maxmemory-policy", "allkeys-random", "--shards", "1"}, Cores: 1, Seeds: 2}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for i := range 100 {
			require.Equal(t, "OK", d.Text("SET", "k"+strconv.Itoa(i), strings.Repeat("v", 50_000)))
			require.LessOrEqual(t, fact(t, d.Text("INFO", "memory"), "used_memory"), 2<<20, "after SET %d", i)
		}
		d.Close()
	})
}
