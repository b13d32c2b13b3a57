package view

import (
	"fmt"
	"strconv"
	"strings"

	"duva/resp"
)

// Each node of a replicated server also acts as a Sentinel that watches the leader. The fields of the replies are those of redis-sentinel
// 8.8, in its order. Those that have no meaning here are constant.

// SwitchChannel is the channel of the messages of [Switch].
const SwitchChannel = "+switch-master"

const (
	errNoSentinel   = "ERR SENTINEL needs a replicated server: start the nodes with --replicated"
	errNoSuchMaster = "ERR No such master with that name"

	// A client that gets an error asks its next Sentinel, which may be among the majority.
	errNoMaster = "CLUSTERDOWN this node knows no master, because it does not reach a majority of the nodes"
)

// SentinelReplies is the Sentinel of a node, as the clients of one port see it.
type SentinelReplies struct {
	*View
	OwnPort bool // the port is that of the setting sentinel-port, so the clients may lack the password of the others
}

// sentinelCommands are the subcommands of SENTINEL, with their number of arguments.
var sentinelCommands = map[string]struct {
	arity int
	run   func(s SentinelReplies, out *resp.Reply)
}{
	"get-master-addr-by-name": {3, SentinelReplies.masterAddress},
	"master":                  {3, SentinelReplies.showMaster},
	"replicas":                {3, SentinelReplies.showReplicas},
	"slaves":                  {3, SentinelReplies.showReplicas},
	"sentinels":               {3, SentinelReplies.showSentinels},
	"failover":                {3, SentinelReplies.refuseFailover},
	"ckquorum":                {3, SentinelReplies.checkQuorum},
	"masters":                 {2, func(s SentinelReplies, out *resp.Reply) { out.Array(1); s.showMaster(out) }},
	"myid":                    {2, func(s SentinelReplies, out *resp.Reply) { out.BulkString(s.nodes[s.self].id) }},
}

// Sentinel answers a SENTINEL command.
func (s SentinelReplies) Sentinel(args [][]byte, out *resp.Reply) {
	if len(args) < 2 {
		out.Error("ERR wrong number of arguments for 'sentinel' command")
		return
	}
	name := redisSpelling.Replace(strings.ToLower(string(args[1])))
	switch c, known := sentinelCommands[name]; {
	case !s.Replicated:
		out.Error(errNoSentinel)
	case !known:
		out.Error(fmt.Sprintf("ERR unknown subcommand '%.128s'. Try SENTINEL HELP.", args[1]))
	case len(args) != c.arity:
		out.Error("ERR wrong number of arguments for 'sentinel|" + name + "' command")
	case c.arity == 2 || string(args[2]) == s.MasterName:
		c.run(s, out)
	case name == "get-master-addr-by-name":
		out.NullArray()
	default:
		out.Error(errNoSuchMaster)
	}
}

// redisSpelling translates the subcommands of Valkey.
var redisSpelling = strings.NewReplacer("primaries", "masters", "primary", "master")

// asksForFailover reports whether a SENTINEL command is a valid FAILOVER. Every failover is coordinated.
func (v *View) asksForFailover(args [][]byte) bool {
	valid := len(args) == 3 || len(args) == 4 && strings.EqualFold(string(args[3]), "coordinated")
	return valid && v.Replicated && strings.EqualFold(string(args[1]), "failover") && string(args[2]) == v.MasterName
}

// refuseFailover: SENTINEL FAILOVER name, at the sentinel-port
func (SentinelReplies) refuseFailover(out *resp.Reply) {
	out.Error("NOPERM the sentinel-port has no password, so it changes nothing: send SENTINEL FAILOVER to the client port")
}

// namedMaster returns the node to which clients should send their writes, and whether they can succeed. During an election that is this
// node, because it keeps writes until there is a leader.
func (v *View) namedMaster() (master *node, up bool) {
	if l := v.leader(); l != nil {
		return l, true
	}
	return &v.nodes[v.self], v.member && v.electable(v.headShard())
}

// Switch returns the message for SwitchChannel if the leader in a view differs from that in an earlier one, and nil otherwise. Both views
// have a leader.
func Switch(from, to *View) []byte {
	old, next := from.leader(), to.leader()
	if old.Client == next.Client {
		return nil
	}
	return []byte(strings.Join([]string{to.MasterName, old.host, old.port, next.host, next.port}, " "))
}

// HasMaster reports whether this is a node of a replicated server that knows its leader.
func (v *View) HasMaster() bool { return v.Replicated && v.leader() != nil }

// masterAddress: SENTINEL GET-MASTER-ADDR-BY-NAME name
func (s SentinelReplies) masterAddress(out *resp.Reply) {
	master, up := s.namedMaster()
	if !up {
		out.Error(errNoMaster)
		return
	}
	out.Array(2)
	out.BulkString(master.host)
	out.BulkString(master.port)
}

// quorum returns the number of nodes that elect a leader.
func (v *View) quorum() int {
	_, voters, _ := v.voters(v.headShard())
	return voters/2 + 1
}

// checkQuorum: SENTINEL CKQUORUM name
func (s SentinelReplies) checkQuorum(out *resp.Reply) {
	if _, up := s.namedMaster(); !up {
		out.Error(fmt.Sprintf("NOQUORUM %d usable Sentinels. Not enough available Sentinels to reach the majority and authorize a failover", s.live()))
		return
	}
	out.Simple(fmt.Sprintf("OK %d usable Sentinels. Quorum and failover authorization can be reached", s.live()))
}

// fields are the names and values that describe a master, a replica or a Sentinel.
type fields [][2]string

func (f fields) appendTo(out *resp.Reply) {
	out.Map(len(f))
	for _, field := range f {
		out.BulkString(field[0])
		out.BulkString(field[1])
	}
}

func appendAll(out *resp.Reply, list []fields) {
	out.Array(len(list))
	for _, f := range list {
		f.appendTo(out)
	}
}

// instance returns the fields that all kinds have.
func (s SentinelReplies) instance(n *node, name, port, flags string) fields {
	return pairs("name", name, "ip", n.host, "port", port, "runid", n.id, "flags", flags, "link-pending-commands", 0, "link-refcount", 1,
		"last-ping-sent", 0, "last-ok-ping-reply", 0, "last-ping-reply", 0, "down-after-milliseconds", s.TTL)
}

// flagsOf returns the flags of a node that is not the master. Clients avoid one with s_down.
func flagsOf(kind string, n *node) string {
	if n.down() {
		return "s_down," + kind + ",disconnected"
	}
	return kind
}

// showMaster: SENTINEL MASTER name
func (s SentinelReplies) showMaster(out *resp.Reply) {
	master, up := s.namedMaster()
	flags := "master"
	if !up {
		flags = "s_down,o_down,master"
	}
	append(s.instance(master, s.MasterName, master.port, flags), pairs("info-refresh", 0, "role-reported", "master", "role-reported-time", 0,
		"config-epoch", s.Replicas[s.headShard()].Term, "num-slaves", len(s.replicasOfMaster()), "num-other-sentinels", len(s.otherSentinels()),
		"quorum", s.quorum(), "failover-timeout", s.TTL, "parallel-syncs", 1)...).appendTo(out)
}

// showReplicas: SENTINEL REPLICAS name
func (s SentinelReplies) showReplicas(out *resp.Reply) { appendAll(out, s.replicasOfMaster()) }

func (s SentinelReplies) replicasOfMaster() (list []fields) {
	master, up := s.namedMaster()
	for i := range s.nodes {
		n, link := &s.nodes[i], "ok"
		if n == master {
			continue
		}
		if !up || n.Health != Online {
			link = "err"
		}
		list = append(list, append(s.instance(n, n.Client, n.port, flagsOf("slave", n)), pairs("info-refresh", 0, "role-reported", "slave",
			"role-reported-time", 0, "master-link-down-time", 0, "master-link-status", link, "master-host", master.host, "master-port", master.port,
			"slave-priority", 100, "slave-repl-offset", n.Offset, "replica-announced", 1)...))
	}
	return list
}

// showSentinels: SENTINEL SENTINELS name
func (s SentinelReplies) showSentinels(out *resp.Reply) { appendAll(out, s.otherSentinels()) }

// otherSentinels describes the other nodes. Clients add them to their lists, so they get ports of the kind that they use.
func (s SentinelReplies) otherSentinels() (list []fields) {
	for i := range s.nodes {
		n := &s.nodes[i]
		if i == s.self || s.OwnPort && n.SentinelPort == 0 {
			continue
		}
		port := n.port
		if s.OwnPort {
			port = strconv.Itoa(n.SentinelPort)
		}
		list = append(list, append(s.instance(n, n.id, port, flagsOf("sentinel", n)), pairs("last-hello-message", 0, "voted-leader", "?", "voted-leader-epoch", 0)...))
	}
	return list
}

// SentinelInfo returns the fields of the section Sentinel of INFO.
func (s SentinelReplies) SentinelInfo() [][2]string {
	master, up := s.namedMaster()
	status := "ok"
	if !up {
		status = "odown"
	}
	return pairs("sentinel_masters", 1, "sentinel_tilt", 0, "sentinel_running_scripts", 0, "sentinel_scripts_queue_length", 0, "master0",
		fmt.Sprintf("name=%s,status=%s,address=%s:%s,slaves=%d,sentinels=%d", s.MasterName, status, master.host, master.port, len(s.nodes)-1, len(s.otherSentinels())+1))
}
