package view

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"duva/cluster/findings"
	"duva/cluster/topology"
	"duva/raft"
)

// State is the knowledge of one node about its cluster.
type State struct {
	Topology *topology.Topology
	Self     topology.Member // as it announces itself; it need not be a member yet, or any longer
	Repl     [20]byte
	Shards   []Shard               // all of them, or none before the node has joined a cluster
	Nodes    map[raft.NodeID]Node  // the other members
	Offset   int64                 // the sum of the applied indexes of this node's replicas
	Replicas map[int]raft.View     // this node's replicas, by shard
	Links    []Link                // open connections to and from other nodes
	Meta     raft.NodeID           // the leader of the meta group; zero: not known
	Have     map[int][]raft.Member // the members of the shards' groups, as far as their leaders have reported them
	Waiting  string                // the reason why this node is no member yet; "": it is one, or the cluster has removed it
	Removed  string                // the reason why it serves no keys since it has left its cluster; "": it has not
	TTL      int64                 // milliseconds after which gossip reports a silent node as dead
	Sent     int64                 // messages to other nodes
	Received int64                 // messages from other nodes

	Replicated bool   // the node is part of a replicated server, or of one that has split and still looks so
	MasterName string // by which clients of Sentinel ask for the leader

	FollowerIsReplica bool // the setting follower-role is slave
	LongLeaderless    bool // the last view with a leader is older than an election takes

	CatchUp findings.CatchUp

	Splits []Split
	Pinned string // the shards that do not split by themselves because of their clients, such as "0-3,7"
}

// Shard has the leader of a shard.
type Shard struct {
	Leader raft.NodeID // the last known one; zero: none is known yet
	Led    bool        // it still leads
}

// Health is the state of a node, as the other nodes see it.
type Health uint8

const (
	Online  Health = iota
	Loading        // it answers, but a replica of it is being filled
	Suspect        // it may be dead
	Dead
)

// Node is the knowledge about another member.
type Node struct {
	Health Health
	Linked bool   // there is a connection to it
	Fault  string // the reason why there is none; "": not known
	Heard  int64  // Unix time in milliseconds of its last answer
	Offset int64  // the sum of the applied indexes of its replicas

	SentinelPort int // its setting sentinel-port; 0: it has none, or has not told it
}

// Link is a connection to or from another node.
type Link struct {
	To        bool // this node has opened it
	Node      raft.NodeID
	Since     int64 // Unix time in milliseconds
	Allocated int   // bytes of its buffer for messages that wait
	Used      int   // bytes of these messages
}

// View is the cluster as clients see it. It never changes, so several goroutines may use it.
type View struct {
	State
	member  bool
	self    int
	nodes   []node // by id
	master  []int  // by shard, an index of nodes
	present []int  // the shards in the order of their slots; none if this node is no member
}

// node is a node with the role that clients see.
type node struct {
	topology.Member
	Node
	id         string // 40 hex digits
	host, port string // for clients
	peer       string // port for other nodes
	master     int    // the node of which it is a replica; its own index: it is a master
	follows    int    // the node whose shards it gets by CLUSTER FAILOVER; its own index: there is none
	slots      []slots
}

// slots is a range of slots.
type slots struct{ first, last int }

// allSlots is the number of slots of Redis Cluster.
const allSlots = 16384

// slotsOf returns the slots of a shard.
func (v *View) slotsOf(shard int) slots {
	l := v.Topology.Layout()
	return slots{l.FirstSlot(shard), l.EndSlot(shard) - 1}
}

// New computes the roles of all nodes. The caller must not change the state's lists and maps afterwards.
func New(s State) *View {
	v := &View{State: s, member: s.Topology.Member(s.Self.ID) != nil && len(s.Shards) > 0}
	members := s.Topology.Members
	if !v.member {
		members = []topology.Member{s.Self}
	}
	v.nodes = make([]node, 0, len(members))
	for i, m := range members {
		n := node{Member: m, Node: s.Nodes[m.ID], master: i, follows: i}
		if m.ID == s.Self.ID {
			v.self = i
			n.Node = Node{Linked: true, Offset: s.Offset, Health: min(s.Nodes[m.ID].Health, Loading)}
		}
		n.id = hex(m.ID)
		n.host, n.port, _ = net.SplitHostPort(m.Client)
		_, n.peer, _ = net.SplitHostPort(m.Peer)
		v.nodes = append(v.nodes, n)
	}
	if !v.member {
		return v
	}
	v.present, v.master = s.Topology.Present(), make([]int, len(s.Shards))
	for _, i := range v.present {
		leader := v.find(s.Shards[i].Leader)
		if leader < 0 {
			leader = v.find(s.Topology.Shards[i].Preferred())
		}
		v.master[i] = leader
		v.nodes[leader].add(v.slotsOf(i))
	}
	v.assignFollowed()
	for i := range v.nodes {
		n := &v.nodes[i]
		if v.grown() {
			n.follows = v.master[v.headShard()]
		}
		n.master = v.shownMaster(i)
	}
	return v
}

func hex(id raft.NodeID) string { return fmt.Sprintf("%x", id[:]) }

// add adds the slots of the next shard that the node leads.
func (n *node) add(r slots) {
	last := len(n.slots) - 1
	if last >= 0 && n.slots[last].last+1 == r.first {
		n.slots[last].last = r.last
		return
	}
	n.slots = append(n.slots, r)
}

// find returns the index of a node, or -1.
func (v *View) find(id raft.NodeID) int {
	i, found := slices.BinarySearchFunc(v.nodes, id, func(n node, id raft.NodeID) int { return bytes.Compare(n.ID[:], id[:]) })
	if !found {
		return -1
	}
	return i
}

// assignFollowed lets each node that leads no shard follow the node that leads most of its shards, if it holds any.
func (v *View) assignFollowed() {
	if !slices.ContainsFunc(v.nodes, func(n node) bool { return len(n.slots) == 0 }) {
		return
	}
	leaders := map[raft.NodeID][]int{} // of the shards that a node holds
	for s, leader := range v.master {
		for _, w := range v.Topology.Shards[s].Want {
			leaders[w.Node] = append(leaders[w.Node], leader)
		}
	}
	count := make([]int, len(v.nodes))
	for i := range v.nodes {
		n := &v.nodes[i]
		if len(n.slots) > 0 {
			continue
		}
		clear(count)
		for _, m := range leaders[n.ID] {
			count[m]++
			if count[m] > count[n.follows] || count[m] == count[n.follows] && m < n.follows {
				n.follows = m
			}
		}
	}
}

// shownMaster returns the node of which clients see node i as a replica, or i. In Redis Cluster a replica becomes a
// master only in the place of its own master, and libraries rely on that. So a node that will lead beside the present
// masters is a master already, without slots.
func (v *View) shownMaster(i int) int {
	n := &v.nodes[i]
	if v.Replicated || n.follows == i {
		return n.follows
	}
	awaited := v.preferredFor(i)
	switch {
	case len(v.nodes) == 2 && !v.votes(i): // placement keeps all votes on one of two nodes
		return n.follows
	case len(v.present) > 1 && !v.hasSpareNodes():
		return i
	case len(awaited) == 0:
		return n.follows
	}
	if old := v.master[awaited[0]]; slices.Equal(v.ledBy(old), awaited) && len(v.preferredFor(old)) == 0 {
		return old // node i takes its place
	}
	return i
}

// hasSpareNodes reports whether there are more nodes than shards, so that some will lead nothing.
func (v *View) hasSpareNodes() bool { return len(v.nodes)-len(v.draining()) > len(v.present) }

// preferredFor returns the shards that a node should lead.
func (v *View) preferredFor(i int) []int {
	return v.shardsWith(func(s int) bool { return v.Topology.Shards[s].Preferred() == v.nodes[i].ID })
}

// ledBy returns the shards of which a node is the master.
func (v *View) ledBy(i int) []int {
	return v.shardsWith(func(s int) bool { return v.master[s] == i })
}

func (v *View) shardsWith(has func(shard int) bool) (shards []int) {
	for _, s := range v.present {
		if has(s) {
			shards = append(shards, s)
		}
	}
	return shards
}

// votes reports whether a node should vote in some shard.
func (v *View) votes(i int) bool {
	voter := topology.Want{Node: v.nodes[i].ID, Voter: true}
	return slices.ContainsFunc(v.present, func(s int) bool { return slices.Contains(v.Topology.Shards[s].Want, voter) })
}

// holds reports whether the node should have a replica of the shard.
func (v *View) holds(i, shard int) bool {
	return slices.ContainsFunc(v.Topology.Shards[shard].Want, func(w topology.Want) bool { return w.Node == v.nodes[i].ID })
}

func (v *View) isMaster(i int) bool { return v.nodes[i].master == i }

// replicas returns the nodes that are shown as replicas of a master.
func (v *View) replicas(master int) (all []int) {
	for i := range v.nodes {
		if v.nodes[i].master == master && i != master {
			all = append(all, i)
		}
	}
	return all
}

// Replica reports whether clients see this node as a replica.
func (v *View) Replica() bool { return !v.isMaster(v.self) }

// Address returns the address of the shard's leader for a MOVED reply, or "" if no other node is known to lead the
// shard. A node that has just begun or ceased to lead a shard may be its known leader, and yet not run commands. A
// client that is redirected to the same node gives up after a few attempts.
func (v *View) Address(shard int) string {
	if !v.member || !v.Shards[shard].Led || v.master[shard] == v.self {
		return ""
	}
	return v.nodes[v.master[shard]].Client
}

// health returns the number of slots whose masters lead, may have failed, and have failed. Without a majority of its voters, a
// shard has failed even if its last master is alive.
func (v *View) health() (ok, suspect, failed int) {
	for _, s := range v.present {
		m := v.master[s]
		r := v.slotsOf(s)
		n := r.last - r.first + 1
		switch health := v.nodes[m].Health; {
		case health == Dead, !v.Shards[s].Led && !v.electable(s):
			failed += n
		case health == Suspect || !v.Shards[s].Led:
			suspect += n
		default:
			ok += n
		}
	}
	return ok, suspect, failed
}

// electable reports whether a majority of the nodes that should vote in the shard's group are alive.
func (v *View) electable(shard int) bool {
	live, all := 0, 0
	for _, w := range v.Topology.Shards[shard].Want {
		if w.Voter {
			all++
			if i := v.find(w.Node); i >= 0 && v.nodes[i].Health != Dead {
				live++
			}
		}
	}
	return live > all/2
}

// Info returns the fields of CLUSTER INFO.
func (v *View) Info() [][2]string {
	ok, suspect, failed := v.health()
	state := "ok"
	if !v.member || v.Removed != "" || ok < allSlots/2 {
		state = "fail"
	}
	size := 0
	for i := range v.nodes {
		if len(v.nodes[i].slots) > 0 {
			size++
		}
	}
	meta := "none"
	if v.Meta != (raft.NodeID{}) {
		meta = hex(v.Meta)
	}
	version := v.Topology.Version
	return pairs(
		"cluster_state", state,
		"cluster_slots_assigned", ok+suspect+failed,
		"cluster_slots_ok", ok,
		"cluster_slots_pfail", suspect,
		"cluster_slots_fail", failed,
		"cluster_known_nodes", len(v.nodes),
		"cluster_size", size,
		"cluster_current_epoch", version,
		"cluster_my_epoch", version,
		"cluster_stats_messages_sent", v.Sent,
		"cluster_stats_messages_received", v.Received,
		"total_cluster_links_buffer_limit_exceeded", 0,
		"gossip_live_nodes", v.live(),
		"gossip_effective_ttl_ms", v.TTL,
		"cluster_topology_version", version,
		"cluster_meta_leader", meta,
		"cluster_shards", len(v.present),
		"cluster_shards_without_leader", v.Leaderless(),
		"cluster_moves", len(v.moves()),
		"cluster_level", v.Topology.Level,
		"cluster_level_next", v.Topology.NextLevel(),
		"cluster_shard_numbers", cmp.Or(List(len(v.master), v.Topology.Has), "none"),
		"cluster_shards_splitting", cmp.Or(v.splitting(), "none"),
	)
}

// Leaderless returns the shards without a leader, such as "0-3,7", or "none".
func (v *View) Leaderless() string {
	return cmp.Or(List(len(v.Shards), v.unled), "none")
}

// List returns those of n shards that has accepts, such as "0-3,7".
func List(n int, has func(shard int) bool) string {
	text := ""
	for s := 0; s < n; s++ {
		first := s
		for s < n && has(s) {
			s++
		}
		switch s - first {
		case 0:
		case 1:
			text += fmt.Sprintf(",%d", first)
		default:
			text += fmt.Sprintf(",%d-%d", first, s-1)
		}
	}
	return strings.TrimPrefix(text, ",")
}

func (v *View) live() (n int) {
	for i := range v.nodes {
		if v.nodes[i].Health < Suspect {
			n++
		}
	}
	return n
}

// Replication returns the fields of INFO replication.
func (v *View) Replication() [][2]string {
	n := &v.nodes[v.self]
	all := pairs("role", "master")
	if v.ShowsReplica() {
		master := &v.nodes[n.master]
		status := "up"
		if master.Health >= Suspect || v.cutOff() {
			status = "down"
		}
		syncing, readOnly := 0, 1
		if v.Replicated {
			readOnly = 0
		}
		if n.Health == Loading {
			syncing = 1
		}
		all = pairs("role", "slave", "master_host", master.host, "master_port", master.port, "master_link_status", status,
			"master_last_io_seconds_ago", 0, "master_sync_in_progress", syncing, "slave_read_repl_offset", n.Offset, "slave_repl_offset", n.Offset,
			"slave_priority", 100, "slave_read_only", readOnly, "replica_announced", 1)
	}
	all = append(all, followerFields("connected_slaves", "slave", v.listedFollowers())...)
	all = append(all, pairs("master_failover_state", "no-failover", "master_replid", hex(v.Repl), "master_replid2", strings.Repeat("0", 40),
		"master_repl_offset", n.Offset, "second_repl_offset", -1, "repl_backlog_active", 0, "repl_backlog_size", 0,
		"repl_backlog_first_byte_offset", 0, "repl_backlog_histlen", 0)...)
	all = append(all, v.leaderFields()...)
	all = append(all, v.catchUpFields()...)
	for _, s := range v.present {
		if r, here := v.Replicas[s]; here {
			all = append(all, pairs(fmt.Sprint("shard", s), fmt.Sprintf("role=%s,term=%d,hwm=%d,applied=%d", r.Role, r.Term, r.Commit, r.Applied))...)
		}
	}
	return all
}

// followerFields returns a field with the number of some nodes, and a line in the form of Redis for each of them.
func followerFields(count, prefix string, followers []*node) [][2]string {
	all := pairs(count, len(followers))
	for i, f := range followers {
		state := "online"
		if f.Health == Loading {
			state = "wait_bgsave"
		}
		line := fmt.Sprintf("ip=%s,port=%s,state=%s,offset=%d,lag=0", f.host, f.port, state, f.Offset)
		all = append(all, pairs(fmt.Sprint(prefix, i), line)...)
	}
	return all
}

// move is a shard whose members are not as wanted.
type move struct {
	shard    int
	adding   []raft.NodeID // they have no replica yet, or do not vote yet
	removing []raft.NodeID // they should not have a replica, or should not vote
	split    string        // Split.State; "": the shard does not split
}

// moves returns all shards whose members will change. A shard on a node that drains is among them, even if its next place
// has yet to be decided. If this node does not know the replicas of a shard, each node that drains may still have one.
func (v *View) moves() (all []move) {
	for _, s := range v.present {
		m := move{shard: s}
		have := v.Have[s]
		for _, w := range v.Topology.Shards[s].Want {
			if !slices.ContainsFunc(have, func(m raft.Member) bool { return m.Node == w.Node && (m.Voter || !w.Voter) }) {
				m.adding = append(m.adding, w.Node)
			}
		}
		for _, h := range have {
			if member := v.Topology.Member(h.Node); member != nil && member.Draining || !slices.ContainsFunc(v.Topology.Shards[s].Want, func(w topology.Want) bool { return w.Node == h.Node && (w.Voter || !h.Voter) }) {
				m.removing = append(m.removing, h.Node)
			}
		}
		if len(have) == 0 {
			m.adding, m.removing = nil, v.draining()
		}
		if len(m.adding)+len(m.removing) > 0 {
			all = append(all, m)
		}
	}
	return v.addSplits(all)
}

func (v *View) draining() (all []raft.NodeID) {
	for _, m := range v.Topology.Members {
		if m.Draining {
			all = append(all, m.ID)
		}
	}
	return all
}

// followers returns the other nodes that answer and hold a shard which this node leads, or any shard of a replicated server.
func (v *View) followers() (all []*node) {
	for i := range v.nodes {
		for _, s := range v.present {
			master := v.master[s]
			if i != v.self && (master == v.self || v.Replicated && !v.ShowsReplica()) && v.nodes[i].Health < Suspect && v.holds(i, s) {
				all = append(all, &v.nodes[i])
				break
			}
		}
	}
	return all
}

// listedFollowers returns the followers that INFO and ROLE list. Clients of a single Redis visit each listed address,
// and some never stop if masters list each other. So a replicated node lists only those that call themselves its
// replicas. WAIT counts the others too, and leaderFields lists them under other names.
func (v *View) listedFollowers() []*node {
	if !v.Replicated {
		return v.followers()
	}
	if !v.FollowerIsReplica {
		return nil
	}
	return slices.DeleteFunc(v.followers(), func(f *node) bool { return f.master != v.self })
}

// Followers returns the number of other nodes that answer and have the writes of this node.
func (v *View) Followers() int { return len(v.followers()) }

// pairs returns names and values, which alternate in the list, as texts.
func pairs(list ...any) (all [][2]string) {
	for i := 0; i < len(list); i += 2 {
		all = append(all, [2]string{fmt.Sprint(list[i]), fmt.Sprint(list[i+1])})
	}
	return all
}

// Copies returns the number of other nodes that surely have every write that this node has acknowledged: all but one of a
// majority of the voters, in the shard with the fewest.
func (v *View) Copies() (least int) {
	least = -1
	for s := range v.Shards {
		if !v.Shards[s].Led || v.Shards[s].Leader != v.Self.ID && !v.Replicated {
			continue
		}
		_, voters, _ := v.voters(s)
		if copies := voters / 2; least < 0 || copies < least {
			least = copies
		}
	}
	return max(0, least)
}
