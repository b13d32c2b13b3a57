package view

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/topology"
	"duva/raft"
	"duva/resp"
)

func id(n int) raft.NodeID { return raft.NodeID{byte(n)} }

func member(n int) topology.Member {
	return topology.Member{ID: id(n), Client: fmt.Sprintf("10.0.0.%d:%d", n, 6379+n), Peer: fmt.Sprintf("10.0.0.%d:%d", n, 16379+n)}
}

func want(nodes ...int) (w []topology.Want) {
	for _, n := range nodes {
		w = append(w, topology.Want{Node: id(n), Voter: true})
	}
	return w
}

// three returns a cluster of three nodes and four shards. Node 1 leads shards 0, 1 and 3, and node 2 leads shard 2.
func three() State {
	return State{
		Topology: &topology.Topology{
			Version: 7, Members: []topology.Member{member(1), member(2), member(3)},
			Shards: []topology.Shard{{Want: want(1, 2, 3)}, {Want: want(1, 2, 3)}, {Want: want(2, 1)}, {Want: want(1, 3)}},
		},
		Self:   member(1),
		Repl:   id(9),
		Shards: []Shard{{id(1), true}, {id(1), true}, {id(2), true}, {id(1), true}},
		Nodes:  map[raft.NodeID]Node{id(2): {Linked: true, Heard: 1000, Offset: 5}, id(3): {Linked: true, Heard: 2000, Offset: 6}},
		Offset: 12,
		Meta:   id(1),
	}
}

// withReplica is like three, but with two shards. So node 3 will lead nothing, and is a replica of node 1.
func withReplica() State {
	s := three()
	s.Topology.Shards = []topology.Shard{{Want: want(1, 2, 3)}, {Want: want(2, 1)}}
	s.Shards = []Shard{{id(1), true}, {id(2), true}}
	return s
}

// run returns the reply to a command.
func run(t *testing.T, s State, command string) resp.Value {
	out := &resp.Reply{Proto: 3}
	var args [][]byte
	for _, word := range strings.Fields(command) {
		args = append(args, []byte(word))
	}
	require.True(t, New(s).Run(args, out), command)
	v, n, err := resp.Decode(out.Buf)
	require.NoError(t, err)
	require.Equal(t, len(out.Buf), n)
	if v.Kind == resp.KindVerbatim {
		v.Text = bytes.TrimPrefix(v.Text, []byte("txt:"))
	}
	return v
}

func TestReplies(t *testing.T) {
	one, two, thr := fmt.Sprintf("%x", id(1)), fmt.Sprintf("%x", id(2)), fmt.Sprintf("%x", id(3))
	as := func(n int) State {
		s := withReplica()
		s.Self = member(n)
		return s
	}
	for _, tt := range []struct {
		s             State
		command, want string
	}{
		{as(1), "CLUSTER SLOTS", `[[:0 :0 ["10.0.0.1" :6380 "1" {}] ["10.0.0.3" :6382 "3" {}]] [:1 :8191 ["10.0.0.1" :6380 "1" {}]] ` +
			`[:8192 :16383 ["10.0.0.2" :6381 "2" {}]]]`},
		{three(), "CLUSTER SLOTS", `[[:0 :0 ["10.0.0.1" :6380 "1" {}] ["10.0.0.3" :6382 "3" {}]] ` +
			`[:1 :4095 ["10.0.0.1" :6380 "1" {}]] [:4096 :4096 ["10.0.0.1" :6380 "1" {}] ["10.0.0.3" :6382 "3" {}]] ` +
			`[:4097 :8191 ["10.0.0.1" :6380 "1" {}]] [:8192 :12287 ["10.0.0.2" :6381 "2" {}]] ` +
			`[:12288 :12288 ["10.0.0.1" :6380 "1" {}] ["10.0.0.3" :6382 "3" {}]] [:12289 :16383 ["10.0.0.1" :6380 "1" {}]]]`},
		{three(), "CLUSTER NODES", `="1 10.0.0.1:6380@16380 myself,master - 0 0 7 connected 0-8191 12288-16383\n` +
			`2 10.0.0.2:6381@16381 master - 0 1000 7 connected 8192-12287\n3 10.0.0.3:6382@16382 master - 0 2000 7 connected\n"`},
		{as(1), "CLUSTER SHARDS", `[{"slots" [:0 :8191] "nodes" [{"id" "1" "port" :6380 "ip" "10.0.0.1" "endpoint" "10.0.0.1" "role" "master" "replication-offset" :12 "health" "online"} ` +
			`{"id" "3" "port" :6382 "ip" "10.0.0.3" "endpoint" "10.0.0.3" "role" "replica" "replication-offset" :6 "health" "online"}]} ` +
			`{"slots" [:8192 :16383] "nodes" [{"id" "2" "port" :6381 "ip" "10.0.0.2" "endpoint" "10.0.0.2" "role" "master" "replication-offset" :5 "health" "online"}]}]`},
		{as(1), "CLUSTER NODES", `="1 10.0.0.1:6380@16380 myself,master - 0 0 7 connected 0-8191\n` +
			`2 10.0.0.2:6381@16381 master - 0 1000 7 connected 8192-16383\n3 10.0.0.3:6382@16382 slave 1 0 2000 7 connected\n"`},
		{as(1), "cluster replicas " + one, `["3 10.0.0.3:6382@16382 slave 1 0 2000 7 connected"]`},
		{as(1), "CLUSTER SLAVES " + two, `[]`},
		{as(1), "CLUSTER REPLICAS " + thr, `-ERR The specified node is not a master`},
		{as(1), "CLUSTER REPLICAS x", `-ERR Unknown node x`},
		{as(1), "CLUSTER COUNT-FAILURE-REPORTS " + thr, `:0`},
		{as(1), "CLUSTER COUNT-FAILURE-REPORTS x", `-ERR Unknown node x`},
		{as(3), "CLUSTER MYID", `"3"`},
		{as(3), "CLUSTER MYSHARDID", `"1"`},
		{as(1), "ROLE", `["master" :12 [["10.0.0.2" "6381" "5"] ["10.0.0.3" "6382" "6"]]]`},
		{as(2), "ROLE", `["master" :12 [["10.0.0.1" "6380" "0"]]]`},
		{as(3), "role", `["slave" "10.0.0.1" :6380 "connected" :12]`},
	} {
		got := run(t, tt.s, tt.command).String()
		for i, long := range []string{one, two, thr} {
			got = strings.ReplaceAll(got, long, fmt.Sprint(i+1))
		}
		assert.Equal(t, tt.want, got, tt.command)
	}
	out := &resp.Reply{}
	assert.False(t, New(three()).Run([][]byte{[]byte("CLUSTER"), []byte("FORGET"), []byte("x")}, out))
	assert.False(t, New(as(3)).Run([][]byte{[]byte("CLUSTER"), []byte("FAILOVER")}, out))
	assert.Zero(t, out.Len())
}

// TestCommandsThatChangeNothing has the replies of Redis, except where a text explains this cluster.
func TestCommandsThatChangeNothing(t *testing.T) {
	alone := three()
	alone.Topology = &topology.Topology{Version: 2, Members: []topology.Member{member(1)}, Shards: []topology.Shard{{Want: want(1)}}}
	alone.Shards = alone.Shards[:1]
	replica := three()
	replica.Self = member(3)
	for _, tt := range []struct {
		s              State
		commands, want string
	}{
		{alone, "CLUSTER ADDSLOTS 1 2/CLUSTER ADDSLOTSRANGE 0 16383/CLUSTER SET-CONFIG-EPOCH 4/CLUSTER SETSLOT 1 STABLE/CLUSTER SAVECONFIG", "+OK"},
		{alone, "CLUSTER ADDSLOTS 16384/CLUSTER ADDSLOTS -1/CLUSTER ADDSLOTSRANGE a 1", "-ERR Invalid or out of range slot"},
		{alone, "CLUSTER ADDSLOTSRANGE 1 2 3", "-ERR wrong number of arguments for 'cluster|addslotsrange' command"},
		{alone, "CLUSTER BUMPEPOCH", "+STILL 2"},
		{three(), "CLUSTER ADDSLOTS 1 2/cluster addslotsrange 1 2", "-ERR Slot 1 is already busy"},
		{three(), "CLUSTER SET-CONFIG-EPOCH 4", "-ERR The user can assign a config epoch only when the node does not know any other node."},
		{three(), "CLUSTER DELSLOTS 1/CLUSTER DELSLOTSRANGE 1 2/CLUSTER FLUSHSLOTS/CLUSTER SETSLOT 1 NODE x", "-" + fixedSlots},
		{three(), "CLUSTER REPLICATE x", "-ERR placement decides which node holds which replicas: CLUSTER REPLICATE is not supported"},
		{three(), "FAILOVER", "-ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead."},
		{three(), "REPLICAOF a 1/SLAVEOF NO ONE", "-ERR REPLICAOF not allowed in cluster mode. To copy the keys of a Redis server, send IMPORT FROM host port"},
		{three(), "CLUSTER FAILOVER/CLUSTER FAILOVER FORCE", "-ERR You should send CLUSTER FAILOVER to a replica"},
		{replica, "CLUSTER FAILOVER TAKEOVER", "-ERR TAKEOVER is not supported: a majority must agree"},
		{replica, "CLUSTER FAILOVER x/CLUSTER FAILOVER FORCE x", "-ERR syntax error"},
	} {
		for _, command := range strings.Split(tt.commands, "/") {
			assert.Equal(t, tt.want, run(t, tt.s, command).String(), command)
		}
	}
}

func TestMovesAreTheDifferencesFromTheWantedReplicas(t *testing.T) {
	s := three()
	have := func(text string) (all []raft.Member) { // capital letters vote
		for _, c := range text {
			all = append(all, raft.Member{Node: id(int(c & 31)), Voter: c < 'a'})
		}
		return all
	}
	s.Topology.Shards[3].Want[1].Voter = false
	s.Have = map[int][]raft.Member{0: have("ABC"), 1: have("ABcd"), 2: have("B"), 3: have("AC")}
	got := run(t, s, "CLUSTER MOVES").String()
	for i := 1; i <= 4; i++ {
		got = strings.ReplaceAll(got, fmt.Sprintf("%x", id(i)), fmt.Sprint(i))
	}
	assert.Equal(t, `[{"shard" :1 "adding" ["3"] "removing" ["4"]} {"shard" :2 "adding" ["1"] "removing" []} {"shard" :3 "adding" [] "removing" ["3"]}]`, got)
	assert.Contains(t, New(s).Info(), [2]string{"cluster_moves", "3"})
	s.Topology.Members[1].Draining = true
	assert.Contains(t, New(s).Info(), [2]string{"cluster_moves", "4"}, "a shard on a node that drains will move")
}

func TestShardsWithoutLeaderAreNamed(t *testing.T) {
	for led, want := range map[string]string{"yyyy": "none", "nnnn": "0-3", "nyyn": "0,3", "ynny": "1-2", "nnyn": "0-1,3"} {
		v := &View{State: State{Shards: make([]Shard, len(led))}}
		for i := range led {
			v.Shards[i].Led = led[i] == 'y'
		}
		assert.Equal(t, want, v.Leaderless(), led)
	}
}

func TestCopiesAreThoseOfTheShardWithTheFewestVoters(t *testing.T) {
	s := three()
	voters := func(n int) (all []raft.Member) {
		for i := range n {
			all = append(all, raft.Member{Node: id(i + 1), Voter: true})
		}
		return append(all, raft.Member{Node: id(n + 1)})
	}
	s.Have = map[int][]raft.Member{}
	copies := func(n int) int {
		for shard := range s.Shards {
			s.Have[shard] = voters(5)
			if s.Shards[shard].Leader == s.Self.ID {
				s.Have[shard] = voters(n)
			}
		}
		return New(s).Copies()
	}
	assert.Equal(t, []int{0, 1, 1, 2, 2}, []int{copies(1), copies(2), copies(3), copies(4), copies(5)})
	for shard := range s.Shards {
		s.Shards[shard].Led = false
	}
	assert.Equal(t, 0, New(s).Copies(), "it leads no shard")
}

func TestAReplicaTakesOver(t *testing.T) {
	assert.Equal(t, []topology.Place{{Shard: 0, Want: want(3, 1, 2)}, {Shard: 1, Want: want(3, 1, 2)}, {Shard: 3, Want: want(3, 1)}}, New(three()).Failover(id(3)))
	assert.Empty(t, New(three()).Failover(id(2)), "it is a master")
	assert.Empty(t, New(three()).Failover(id(9)))
}

func TestInfo(t *testing.T) {
	s := three()
	fields := func(list [][2]string) map[string]string {
		m := map[string]string{}
		for _, f := range list {
			assert.NotContains(t, f[1], ":", "redis-py splits there")
			m[f[0]] = f[1]
		}
		return m
	}
	got := fields(New(s).Info())
	assert.Equal(t, []string{"ok", "16384", "16384", "3", "2", "7"}, []string{got["cluster_state"], got["cluster_slots_assigned"],
		got["cluster_slots_ok"], got["cluster_known_nodes"], got["cluster_size"], got["cluster_current_epoch"]})

	s.Shards[0].Led = false
	s.Nodes[id(2)] = Node{Health: Dead}
	got = fields(New(s).Info())
	assert.Equal(t, []string{"ok", "8192", "4096", "4096"}, []string{got["cluster_state"], got["cluster_slots_ok"], got["cluster_slots_pfail"], got["cluster_slots_fail"]})
	s.Nodes[id(3)] = Node{Health: Dead}
	assert.Equal(t, "8192", fields(New(s).Info())["cluster_slots_fail"], "node 1 lives, but has no majority for shard 0")
	s.Self = member(3)
	assert.Equal(t, []string{"", "10.0.0.1:6380"}, []string{New(s).Address(0), New(s).Address(1)})
	s.Self = member(1)
	assert.Empty(t, New(s).Address(1), "a node sends clients to itself")
	s.Shards[1].Led = false
	assert.Equal(t, "fail", fields(New(s).Info())["cluster_state"])

	s = withReplica()
	s.Self = member(3)
	s.Replicas = map[int]raft.View{1: {Role: raft.Follower, Term: 2, Commit: 9, Applied: 8}}
	got = fields(New(s).Replication())
	assert.Equal(t, []string{"slave", "10.0.0.1", "6380", "up", "0", "12", "role=follower,term=2,hwm=9,applied=8"}, []string{got["role"], got["master_host"],
		got["master_port"], got["master_link_status"], got["connected_slaves"], got["slave_repl_offset"], got["shard1"]})
	got = fields(New(three()).Replication())
	assert.Equal(t, []string{"master", "2", "ip=10.0.0.2,port=6381,state=online,offset=5,lag=0"}, []string{got["role"], got["connected_slaves"], got["slave0"]})
}

// TestANodeOutsideTheClusterShowsOnlyItself checks a node that has not joined yet, and one that was forgotten.
func TestANodeOutsideTheClusterShowsOnlyItself(t *testing.T) {
	forgotten := three()
	forgotten.Self, forgotten.Offset = member(4), 0
	for _, s := range []State{forgotten, {Topology: topology.New(12), Self: member(4)}} {
		assert.Equal(t, "[]", run(t, s, "CLUSTER SLOTS").String())
		assert.Contains(t, run(t, s, "CLUSTER SHARDS").String(), `[{"slots" [] "nodes" [{"id" "04`)
		assert.Regexp(t, `^="04\S+ 10.0.0.4:6383@16383 myself,master - 0 0 \d connected\\n"$`, run(t, s, "CLUSTER NODES").String())
		assert.Contains(t, string(run(t, s, "CLUSTER INFO").Text), "cluster_state:fail\r\ncluster_slots_assigned:0\r\n")
		assert.Equal(t, `["master" :0 []]`, run(t, s, "ROLE").String())
		assert.Empty(t, New(s).Address(0))
	}
}

func TestSlotsAreThoseOfTheCache(t *testing.T) { // cluster:I4
	simtest.Slow(t)
	for shards := 1; shards <= 256; shards++ {
		layout := cache.Layout{Shards: shards}
		for s := range shards {
			r := (&View{State: State{Topology: topology.New(shards)}}).slotsOf(s)
			assert.Equal(t, []int{s, s}, []int{layout.Shard(r.first), layout.Shard(r.last)})
		}
	}
}

// random returns any state: nodes without replicas, shards without leaders, leaders that the topology does not want.
func random(r *rand.Rand) State {
	n := 1 + r.IntN(7)
	shards := []int{1, 2, 5, 12, 256}[r.IntN(5)]
	s := State{Topology: &topology.Topology{Version: 3, Shards: make([]topology.Shard, shards)}, Self: member(1 + r.IntN(n)), Nodes: map[raft.NodeID]Node{}}
	for i := 1; i <= n; i++ {
		s.Topology.Members = append(s.Topology.Members, member(i))
		s.Nodes[id(i)] = Node{Health: Health(r.IntN(4)), Linked: r.IntN(2) == 0}
	}
	leaders := 1 + r.IntN(n+1) // node n+1 is no member any longer
	for i := range s.Topology.Shards {
		order := r.Perm(n)[:1+r.IntN(min(n, 3))]
		for j := range order {
			order[j]++
		}
		s.Topology.Shards[i].Want = want(order...)
		s.Shards = append(s.Shards, Shard{id(r.IntN(leaders + 1)), r.IntN(4) > 0})
	}
	return s
}

func TestAReplicatedNodeListsOnlyNodesThatCallThemselvesReplicas(t *testing.T) {
	s := three()
	s.Replicated, s.Topology.Shards, s.Shards = true, s.Topology.Shards[:1], s.Shards[:1]
	for _, s.Self = range s.Topology.Members {
		assert.Contains(t, New(s).Replication(), [2]string{"connected_slaves", "0"}, "the number of the lines")
		assert.Contains(t, New(s).Replication(), [2]string{"replicated_copies", "2"})
		assert.Regexp(t, `copy0 ip=.*copy1 ip=10.0.0.\d,port=\d+,state=online,offset=\d+,lag=0`, New(s).Replication())
		assert.NotContains(t, fmt.Sprint(New(s).Replication()), "slave0")
		assert.Equal(t, `["master" :12 []]`, run(t, s, "ROLE").String())
	}
	s.Self, s.FollowerIsReplica = member(1), true
	assert.Regexp(t, `connected_slaves 2.*slave0 ip=.*slave1 ip=`, New(s).Replication())
	assert.Len(t, run(t, s, "ROLE").List[2].List, 2)
}

// Libraries remember the first role of a node, because in Redis Cluster a replica only ever takes the place of its
// master.
func TestOnlyANodeThatWillLeadNothingFurtherIsAReplica(t *testing.T) {
	for _, tt := range []struct {
		name     string
		nodes    int
		wants    string // the nodes of each shard, the preferred leader first; capital letters vote
		leaders  string // of each shard
		draining string
		masters  string // of each node
	}{
		{"A has restarted", 3, "ABC BCA CAB ABC", "BBCC", "", "ABC"},
		{"D has joined", 4, "ABD BCd CAB ABC", "ABCA", "", "ABCD"},
		{"E replaces a node that drains", 5, "ABE BCE CAB DBC", "ABCD", "D", "ABCDE"},
		{"D is one too many", 4, "ABD BCA CAB", "ABC", "", "ABCA"},
		{"A has restarted, and D is one too many", 4, "ABD BCA CAB", "BBC", "", "ABCB"},
		{"A has restarted, and returns to the place of D", 4, "ABD BCA CAB", "DBC", "", "DBCD"},
		{"D takes the place of A", 4, "DAB BCD CAB", "ABC", "", "ABCA"},
		{"the only shard moves to B", 3, "BAC", "A", "", "AAA"},
		{"one of two nodes has no vote", 2, "Ab Ab Ab", "AAA", "", "AA"},
	} {
		s := State{Topology: new(topology.Topology)}
		for i := 1; i <= tt.nodes; i++ {
			m := member(i)
			m.Draining = strings.ContainsRune(tt.draining, rune('@'+i))
			s.Topology.Members = append(s.Topology.Members, m)
		}
		for i, holders := range strings.Fields(tt.wants) {
			var shard topology.Shard
			for _, c := range holders {
				shard.Want = append(shard.Want, topology.Want{Node: id(int(c & 31)), Voter: c < 'a'})
			}
			s.Topology.Shards = append(s.Topology.Shards, shard)
			s.Shards = append(s.Shards, Shard{id(int(tt.leaders[i] & 31)), true})
		}
		masters := ""
		for _, s.Self = range s.Topology.Members {
			v := New(s)
			masters += string(rune('A' + v.nodes[v.self].master))
			assert.Equal(t, v.Replica(), strings.Contains(v.lines(), "myself,slave"), tt.name)
		}
		assert.Equal(t, tt.masters, masters, tt.name)
	}
}

func TestAMasterWithoutSlotsMayStillTakeOver(t *testing.T) {
	s := three()
	s.Self = member(3)
	assert.Equal(t, `["master" :12 []]`, run(t, s, "ROLE").String())
	assert.False(t, New(s).Run([][]byte{[]byte("CLUSTER"), []byte("FAILOVER")}, new(resp.Reply)))
	assert.NotEmpty(t, New(s).Failover(id(3)))
}
