package view

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// These tests follow the rules by which client libraries read the replies, as their sources have them. Each rule gets
// random clusters. The result must have all slots and all masters.

// knowledge is a client's knowledge of the cluster: addresses of masters, and the master of each slot.
type knowledge struct {
	masters map[string]bool
	slots   [allSlots]string
}

func (k *knowledge) set(from, to int64, address string) {
	for i := from; i <= to; i++ {
		k.slots[i] = address
	}
}

func address(node resp.Value) string {
	return fmt.Sprintf("%s:%d", node.List[0].Text, node.List[1].Int)
}

var clients = []struct {
	name string
	read func(t *testing.T, s State) knowledge
}{
	{"redis-py", func(t *testing.T, s State) (k knowledge) { // cluster.py: NodesManager.initialize
		roles := map[string]string{} // the first role of an address is kept
		role := func(node resp.Value, role string) string {
			a := address(node)
			if roles[a] == "" {
				roles[a] = role
			}
			return a
		}
		for _, row := range run(t, s, "CLUSTER SLOTS").List {
			k.set(row.List[0].Int, row.List[1].Int, role(row.List[2], "primary"))
			for _, node := range row.List[3:] {
				role(node, "replica")
			}
		}
		k.masters = map[string]bool{}
		for a, r := range roles {
			if r == "primary" {
				k.masters[a] = true
			}
		}
		return k
	}},
	{"go-redis", func(t *testing.T, s State) (k knowledge) { // osscluster.go: newClusterState, slotNodes
		k.masters = map[string]bool{}
		rows := run(t, s, "CLUSTER SLOTS").List
		slices.SortFunc(rows, func(a, b resp.Value) int { return int(a.List[0].Int - b.List[0].Int) })
		for _, row := range rows {
			for i, node := range row.List[2:] {
				require.True(t, len(node.List) >= 2 && len(node.List) <= 4)
				if i == 0 {
					k.masters[address(node)] = true
				}
			}
		}
		master := ""
		for slot := range int64(allSlots) {
			i, _ := slices.BinarySearchFunc(rows, slot, func(row resp.Value, slot int64) int { return int(row.List[1].Int - slot) })
			if i == len(rows) || slot < rows[i].List[0].Int {
				return k // it finds no node for the slot
			}
			if slot == rows[i].List[0].Int {
				master = address(rows[i].List[2])
			}
			k.slots[slot] = master
		}
		return k
	}},
	{"ioredis", func(t *testing.T, s State) (k knowledge) { // cluster/index.ts: getInfoFromNode; ConnectionPool.ts: reset
		k.masters = map[string]bool{}
		for _, row := range run(t, s, "CLUSTER SLOTS").List {
			for i, node := range row.List[2:] {
				require.NotEmpty(t, node.List[0].Text, "a node without a host is ignored")
				if i == 0 || !k.masters[address(node)] { // a later replica does not replace a master
					k.masters[address(node)] = i == 0
				}
			}
			k.set(row.List[0].Int, row.List[1].Int, address(row.List[2]))
		}
		for a, master := range k.masters {
			if !master {
				delete(k.masters, a)
			}
		}
		return k
	}},
	{"node-redis", func(t *testing.T, s State) (k knowledge) { // cluster-slots.ts: initiateSlotNode
		seen := map[string]bool{}
		k.masters = map[string]bool{}
		for _, row := range run(t, s, "CLUSTER SLOTS").List {
			for i, node := range row.List[2:] {
				if a := address(node); !seen[a] {
					seen[a] = true // its connection is read-only if it is first seen as a replica
					if i == 0 {
						k.masters[a] = true
					}
				}
			}
			k.set(row.List[0].Int, row.List[1].Int, address(row.List[2]))
		}
		return k
	}},
	{"Jedis", func(t *testing.T, s State) (k knowledge) { // JedisClusterInfoCache.java: discoverClusterSlots
		k.masters = map[string]bool{}
		for _, row := range run(t, s, "CLUSTER SLOTS").List {
			require.Greater(t, len(row.List), 2, "a row without a master is ignored")
			k.masters[address(row.List[2])] = true
			k.set(row.List[0].Int, row.List[1].Int, address(row.List[2]))
		}
		return k
	}},
	{"Lettuce", func(t *testing.T, s State) knowledge { // ClusterPartitionParser.java, for CLUSTER NODES
		return readNodes(t, s, func(f []string) bool { return strings.Contains(f[2], "master") })
	}},
	{"Lettuce, CLUSTER SHARDS", func(t *testing.T, s State) (k knowledge) { // ClusterPartitionParser.java: the first entry of a node is kept
		seen := map[string]bool{}
		k.masters = map[string]bool{}
		for _, entry := range run(t, s, "CLUSTER SHARDS").List {
			slots, nodes := entry.List[1].List, entry.List[3].List
			for _, node := range nodes {
				f := map[string]resp.Value{}
				for i := 0; i < len(node.List); i += 2 {
					f[string(node.List[i].Text)] = node.List[i+1]
				}
				require.False(t, seen[string(f["id"].Text)], "a node has two entries")
				seen[string(f["id"].Text)] = true
				if string(f["role"].Text) == "master" && len(slots) > 0 {
					a := fmt.Sprintf("%s:%d", f["endpoint"].Text, f["port"].Int)
					k.masters[a] = true
					for i := 0; i < len(slots); i += 2 {
						k.set(slots[i].Int, slots[i+1].Int, a)
					}
				}
			}
		}
		return k
	}},
	{"redis-cli --cluster", func(t *testing.T, s State) knowledge { // redis-cli.c: clusterManagerNodeLoadInfo
		return readNodes(t, s, func(f []string) bool { return !strings.Contains(f[2], "slave") })
	}},
	{"redis-benchmark --cluster", func(t *testing.T, s State) knowledge { // redis-benchmark.c: fetchClusterConfiguration
		return readNodes(t, s, func(f []string) bool { return !strings.Contains(f[2], "slave") && f[3][0] == '-' })
	}},
}

// readNodes reads CLUSTER NODES. Masters without slots do not count.
func readNodes(t *testing.T, s State, isMaster func(fields []string) bool) (k knowledge) {
	k.masters = map[string]bool{}
	text := string(run(t, s, "CLUSTER NODES").Text)
	require.Equal(t, 1, strings.Count(text, "myself"), text)
	for line := range strings.Lines(text) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), " ")
		require.GreaterOrEqual(t, len(f), 8, line)
		require.Len(t, f[0], 40)
		client, _, found := strings.Cut(f[1], "@")
		require.True(t, found, line)
		if !isMaster(f) {
			require.Len(t, f, 8, "a replica has slots: %s", line)
			require.Len(t, f[3], 40, line)
			continue
		}
		for _, r := range f[8:] {
			first, last, several := strings.Cut(r, "-")
			if !several {
				last = first
			}
			from, err := strconv.Atoi(first)
			require.NoError(t, err)
			to, err := strconv.Atoi(last)
			require.NoError(t, err)
			k.masters[client] = true
			k.set(int64(from), int64(to), client)
		}
	}
	return k
}

func TestClientsFindAllMastersAndSlots(t *testing.T) { // cluster:C3, cluster:I12
	for seed := range uint64(10) {
		s := random(rand.New(rand.NewPCG(seed, 0)))
		v := New(s)
		masters := map[string]bool{}
		for _, m := range v.master {
			masters[v.nodes[m].Client] = true
		}
		for _, c := range clients {
			k := c.read(t, s)
			assert.Equal(t, masters, k.masters, "%s, seed %d", c.name, seed)
			for shard, m := range v.master {
				r := v.slotsOf(shard)
				for slot := r.first; slot <= r.last; slot++ {
					if k.slots[slot] != v.nodes[m].Client {
						require.Equal(t, v.nodes[m].Client, k.slots[slot], "%s, seed %d: slot %d", c.name, seed, slot)
					}
				}
			}
		}
		nodes := string(run(t, s, "CLUSTER NODES").Text)
		for _, row := range run(t, s, "CLUSTER SLOTS").List {
			for _, node := range row.List[2:] {
				require.Contains(t, nodes, string(node.List[2].Text))
			}
		}
	}
}

// redis-py replaces all addresses that it knows by those in CLUSTER SLOTS. It needs a second one when the master dies.
func TestClientsOfASingleMasterKnowTheOtherNodes(t *testing.T) { // cluster:C3
	s := three()
	for i := range s.Shards {
		s.Shards[i].Leader = id(1)
	}
	known := map[string]bool{}
	for _, row := range run(t, s, "CLUSTER SLOTS").List {
		for _, node := range row.List[2:] {
			known[address(node)] = true
		}
	}
	assert.Len(t, known, 3)
	assert.NotContains(t, string(run(t, s, "CLUSTER NODES").Text), "slave")
}

// TestMastersStayMasters follows redis-py (cluster.py: move_slot) while other nodes become the leaders of shards, and the
// old ones lead them again. A client that takes a master for a replica leaves it out of SCAN and FLUSHALL.
func TestMastersStayMasters(t *testing.T) { // cluster:C3
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := random(r)
		rows := map[int][]string{} // by shard: the nodes in the row of its last slot
		primary := map[string]bool{}
		for _, row := range run(t, s, "CLUSTER SLOTS").List {
			primary[address(row.List[2])] = true
			nodes := []string{}
			for _, node := range row.List[2:] {
				nodes = append(nodes, address(node))
			}
			rows[int(row.List[1].Int)] = nodes
		}
		for range 100 {
			shard, to := r.IntN(len(s.Shards)), s.Topology.Members[r.IntN(len(s.Topology.Members))].Client
			last := New(s).slotsOf(shard).last
			switch i := slices.Index(rows[last], to); {
			case i < 0:
				rows[last] = []string{to}
			case i > 0:
				primary[rows[last][0]] = false
				rows[last][0], rows[last][i] = to, rows[last][0]
			}
			primary[to] = true
		}
		for shard := range s.Shards {
			master := rows[New(s).slotsOf(shard).last][0]
			assert.True(t, primary[master], "seed %d: %s", seed, master)
		}
	}
}

func BenchmarkSlots(b *testing.B) { // cluster:G-C
	v := New(three())
	out := &resp.Reply{}
	for b.Loop() {
		out.Reset()
		v.slots(out)
	}
}
