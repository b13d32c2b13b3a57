package view

import (
	"fmt"
	"strconv"
	"strings"

	"duva/raft"
	"duva/resp"
)

// commands are the subcommands of CLUSTER that only read.
var commands = map[string]func(v *View, args [][]byte, out *resp.Reply){
	"slots":                 func(v *View, _ [][]byte, out *resp.Reply) { v.slots(out) },
	"shards":                func(v *View, _ [][]byte, out *resp.Reply) { v.shards(out) },
	"nodes":                 func(v *View, _ [][]byte, out *resp.Reply) { out.Verbatim("txt", v.lines()) },
	"members":               func(v *View, _ [][]byte, out *resp.Reply) { out.Verbatim("txt", v.lines()) },
	"info":                  (*View).info,
	"links":                 (*View).links,
	"moves":                 (*View).showMoves,
	"myid":                  func(v *View, _ [][]byte, out *resp.Reply) { out.BulkString(v.nodes[v.self].id) },
	"myshardid":             func(v *View, _ [][]byte, out *resp.Reply) { out.BulkString(v.nodes[v.nodes[v.self].master].id) },
	"replicas":              (*View).replicasOf,
	"slaves":                (*View).replicasOf,
	"count-failure-reports": (*View).failureReports,
}

// Run answers a command about the cluster if the view suffices: the command only reads, or it never changes this
// cluster. args are those of the command. For other commands Run returns false and appends nothing.
func (v *View) Run(args [][]byte, out *resp.Reply) bool {
	name := strings.ToLower(string(args[0]))
	if v.Replicated && refuseAsOne(args, out) {
		return true
	}
	if name == "sentinel" {
		if v.asksForFailover(args) {
			return false
		}
		SentinelReplies{View: v}.Sentinel(args, out)
		return true
	}
	if name == "role" {
		v.role(out)
		return true
	}
	if name == "cluster" && len(args) > 1 {
		sub := strings.ToLower(string(args[1]))
		if run := commands[sub]; run != nil {
			run(v, args, out)
			return true
		}
		name += " " + sub
	}
	return v.runUnchanged(name, args, out)
}

func (n *node) portNumber() int64 {
	port, _ := strconv.ParseInt(n.port, 10, 64)
	return port
}

// slots: CLUSTER SLOTS. Each shard has a row with its master. The nodes that hold it and lead nothing follow the
// master, even if other replies show them as masters: many libraries forget all nodes that are not in this reply, and
// must know a second one when a master dies. These nodes are only in a row for the first slot of the shard. For if
// redis-py is redirected to a replica in the row of a slot, it takes the old master for a replica, although that one
// may still lead other shards.
func (v *View) slots(out *resp.Reply) {
	type row struct {
		slots
		nodes []int
	}
	var rows []row
	for _, s := range v.present {
		master := v.master[s]
		r, all := v.slotsOf(s), []int{master}
		for i := range v.nodes {
			if len(v.nodes[i].slots) == 0 && v.nodes[i].Health != Dead && v.holds(i, s) {
				all = append(all, i)
			}
		}
		if len(all) > 1 {
			rows = append(rows, row{slots{r.first, r.first}, all})
			r.first++
		}
		rows = append(rows, row{r, all[:1]})
	}
	out.Array(len(rows))
	for _, r := range rows {
		out.Array(2 + len(r.nodes))
		out.Int(int64(r.first))
		out.Int(int64(r.last))
		for _, i := range r.nodes {
			n := &v.nodes[i]
			out.Array(4)
			out.BulkString(n.host)
			out.Int(n.portNumber())
			out.BulkString(n.id)
			out.Map(n.zoneFields())
			n.appendZone(out)
		}
	}
}

// shards: CLUSTER SHARDS. There is one entry for each master, with or without slots.
func (v *View) shards(out *resp.Reply) {
	var masters []int
	for i := range v.nodes {
		if v.isMaster(i) {
			masters = append(masters, i)
		}
	}
	out.Array(len(masters))
	for _, i := range masters {
		out.Map(2)
		out.BulkString("slots")
		out.Array(2 * len(v.nodes[i].slots))
		for _, r := range v.nodes[i].slots {
			out.Int(int64(r.first))
			out.Int(int64(r.last))
		}
		out.BulkString("nodes")
		replicas := v.replicas(i)
		out.Array(1 + len(replicas))
		v.shardNode(out, i)
		for _, r := range replicas {
			v.shardNode(out, r)
		}
	}
}

func (v *View) shardNode(out *resp.Reply, i int) {
	n := &v.nodes[i]
	role := "replica"
	if v.isMaster(i) {
		role = "master"
	}
	out.Map(7 + n.zoneFields())
	out.BulkString("id")
	out.BulkString(n.id)
	out.BulkString("port")
	out.Int(n.portNumber())
	out.BulkString("ip")
	out.BulkString(n.host)
	out.BulkString("endpoint")
	out.BulkString(n.host)
	out.BulkString("role")
	out.BulkString(role)
	out.BulkString("replication-offset")
	out.Int(n.Offset)
	out.BulkString("health")
	out.BulkString([...]string{Online: "online", Loading: "loading", Suspect: "online", Dead: "fail"}[n.Health])
	n.appendZone(out)
}

// lines returns the text of CLUSTER NODES.
func (v *View) lines() string {
	var b strings.Builder
	for i := range v.nodes {
		b.WriteString(v.line(i))
		b.WriteByte('\n')
	}
	return b.String()
}

// line returns the line of one node:
//
//	<id> <ip>:<port>@<peer port> <flags> <master's id or -> <ping sent> <pong received> <epoch> <link> <slots>...
func (v *View) line(i int) string {
	n := &v.nodes[i]
	flags, master, link := "master", "-", "disconnected"
	if !v.isMaster(i) && len(n.slots) == 0 { // for Sentinel, the leader of some slots may be a replica: see grown
		flags, master = "slave", v.nodes[n.master].id
	}
	if i == v.self {
		flags = "myself," + flags
	}
	flags += [...]string{Online: "", Loading: "", Suspect: ",fail?", Dead: ",fail"}[n.Health]
	if n.Linked {
		link = "connected"
	}
	text := fmt.Sprintf("%s %s:%s@%s %s %s 0 %d %d %s", n.id, n.host, n.port, n.peer, flags, master, n.Heard, v.Topology.Version, link)
	for _, r := range n.slots {
		text += " " + strconv.Itoa(r.first)
		if r.last > r.first {
			text += "-" + strconv.Itoa(r.last)
		}
	}
	return text
}

// info: CLUSTER INFO.
func (v *View) info(_ [][]byte, out *resp.Reply) {
	var b strings.Builder
	for _, f := range v.Info() {
		b.WriteString(f[0] + ":" + f[1] + "\r\n")
	}
	out.Verbatim("txt", b.String())
}

// named returns the node whose id is the third argument, or appends an error and returns -1.
func (v *View) named(args [][]byte, out *resp.Reply) int {
	for i := range v.nodes {
		if strings.EqualFold(v.nodes[i].id, string(args[2])) {
			return i
		}
	}
	out.Error("ERR Unknown node " + string(args[2]))
	return -1
}

// replicasOf: CLUSTER REPLICAS and SLAVES.
func (v *View) replicasOf(args [][]byte, out *resp.Reply) {
	i := v.named(args, out)
	if i < 0 {
		return
	}
	if !v.isMaster(i) {
		out.Error("ERR The specified node is not a master")
		return
	}
	replicas := v.replicas(i)
	out.Array(len(replicas))
	for _, r := range replicas {
		out.BulkString(v.line(r))
	}
}

// failureReports: CLUSTER COUNT-FAILURE-REPORTS. Gossip does not keep them.
func (v *View) failureReports(args [][]byte, out *resp.Reply) {
	if v.named(args, out) >= 0 {
		out.Int(0)
	}
}

// links: CLUSTER LINKS.
func (v *View) links(_ [][]byte, out *resp.Reply) {
	out.Array(len(v.Links))
	for _, l := range v.Links {
		direction, events := "from", "r"
		if l.To {
			direction = "to"
		}
		if l.Used > 0 {
			events = "rw"
		}
		out.Map(6)
		out.BulkString("direction")
		out.BulkString(direction)
		out.BulkString("node")
		out.BulkString(hex(l.Node))
		out.BulkString("create-time")
		out.Int(l.Since)
		out.BulkString("events")
		out.BulkString(events)
		out.BulkString("send-buffer-allocated")
		out.Int(int64(l.Allocated))
		out.BulkString("send-buffer-used")
		out.Int(int64(l.Used))
	}
}

// showMoves: CLUSTER MOVES
func (v *View) showMoves(_ [][]byte, out *resp.Reply) {
	ids := func(name string, list []raft.NodeID) {
		out.BulkString(name)
		out.Array(len(list))
		for _, id := range list {
			out.BulkString(hex(id))
		}
	}
	moves := v.moves()
	out.Array(len(moves))
	for _, m := range moves {
		out.Map(3 + m.splitFields())
		out.BulkString("shard")
		out.Int(int64(m.shard))
		ids("adding", m.adding)
		ids("removing", m.removing)
		v.appendSplit(&m, out)
	}
}

// role: ROLE.
func (v *View) role(out *resp.Reply) {
	n := &v.nodes[v.self]
	if v.ShowsReplica() {
		master := &v.nodes[n.master]
		state := "connected"
		if n.Health == Loading {
			state = "sync"
		} else if master.Health >= Suspect || v.cutOff() {
			state = "connecting"
		}
		out.Array(5)
		out.BulkString("slave")
		out.BulkString(master.host)
		out.Int(master.portNumber())
		out.BulkString(state)
		out.Int(n.Offset)
		return
	}
	out.Array(3)
	out.BulkString("master")
	out.Int(n.Offset)
	followers := v.listedFollowers()
	out.Array(len(followers))
	for _, f := range followers {
		out.Array(3)
		out.BulkString(f.host)
		out.BulkString(f.port)
		out.BulkInt(f.Offset)
	}
}
