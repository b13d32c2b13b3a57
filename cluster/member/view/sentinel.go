package view

import (
	"fmt"
	"strconv"
	"strings"

	"duva/resp"
)

// Each node of a replicated server also acts as a Sentinel that monitors the leader. Replies have the same fields, in
// the same order, as in redis-sentinel 8.8. Fields that do not apply to Duva have constant values.

// SwitchChannel is the Pub/Sub channel on which the messages from [Switch] are published.
const SwitchChannel = "+switch-master"

const (
	errNoSentinel   = "ERR SENTINEL needs a replicated server: start the nodes with --replicated"
	errNoSuchMaster = "ERR No such master with that name"

	// errNoMaster makes a client try its next Sentinel, which may be on the majority side of a partition.
	errNoMaster = "CLUSTERDOWN this node knows no master, because it does not reach a majority of the nodes"
)

// SentinelReplies answers Sentinel commands for the clients of one of the node's ports.
type SentinelReplies struct {
	*View
	// OwnPort is true for the dedicated sentinel-port, whose clients may not know the password for the regular client
	// ports.
	OwnPort bool
}

// sentinelCommands lists the subcommands of SENTINEL with their arities.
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

// redisSpelling translates Valkey's subcommand names to their Redis equivalents.
var redisSpelling = strings.NewReplacer("primaries", "masters", "primary", "master")

// asksForFailover reports whether args is a valid SENTINEL FAILOVER. The COORDINATED option makes no difference,
// because every failover is coordinated.
func (v *View) asksForFailover(args [][]byte) bool {
	valid := len(args) == 3 || len(args) == 4 && strings.EqualFold(string(args[3]), "coordinated")
	return valid && v.Replicated && strings.EqualFold(string(args[1]), "failover") && string(args[2]) == v.MasterName
}

// refuseFailover rejects SENTINEL FAILOVER on the sentinel-port.
func (SentinelReplies) refuseFailover(out *resp.Reply) {
	out.Error(
		"NOPERM the sentinel-port has no password, so it changes nothing: send SENTINEL FAILOVER to the client port")
}

// namedMaster returns the node to which clients should send writes, and whether writes can succeed there. If no leader
// is known, it returns this node, where writes wait for the election. In that case up is true only if this node is a
// member and a majority of the voters is alive.
func (v *View) namedMaster() (master *node, up bool) {
	if l := v.leader(); l != nil {
		return l, true
	}
	return &v.nodes[v.self], v.member && v.electable(v.headShard())
}

// Switch returns the message to publish on SwitchChannel if the leader's client address differs between two views, and
// otherwise nil. Both views must have a leader.
func Switch(from, to *View) []byte {
	old, next := from.leader(), to.leader()
	if old.Client == next.Client {
		return nil
	}
	return []byte(strings.Join([]string{to.MasterName, old.host, old.port, next.host, next.port}, " "))
}

// HasMaster reports whether this is a node of a replicated server that knows its leader.
func (v *View) HasMaster() bool { return v.Replicated && v.leader() != nil }

// masterAddress implements SENTINEL GET-MASTER-ADDR-BY-NAME.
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

// quorum returns the number of votes needed to elect a leader.
func (v *View) quorum() int {
	_, voters, _ := v.voters(v.headShard())
	return voters/2 + 1
}

// checkQuorum implements SENTINEL CKQUORUM.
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

// instance returns the fields that masters, replicas and Sentinels have in common.
func (s SentinelReplies) instance(n *node, name, port, flags string) fields {
	return pairs("name", name, "ip", n.host, "port", port, "runid", n.id, "flags", flags,
		"link-pending-commands", 0, "link-refcount", 1,
		"last-ping-sent", 0, "last-ok-ping-reply", 0, "last-ping-reply", 0, "down-after-milliseconds", s.TTL)
}

// flagsOf returns the flags of a replica or Sentinel. Clients avoid nodes that are flagged s_down.
func flagsOf(kind string, n *node) string {
	if n.down() {
		return "s_down," + kind + ",disconnected"
	}
	return kind
}

// showMaster implements SENTINEL MASTER.
func (s SentinelReplies) showMaster(out *resp.Reply) {
	master, up := s.namedMaster()
	flags := "master"
	if !up {
		flags = "s_down,o_down,master"
	}
	append(s.instance(master, s.MasterName, master.port, flags),
		pairs("info-refresh", 0, "role-reported", "master", "role-reported-time", 0,
			"config-epoch", s.Replicas[s.headShard()].Term, "num-slaves", len(s.replicasOfMaster()),
			"num-other-sentinels", len(s.otherSentinels()),
			"quorum", s.quorum(), "failover-timeout", s.TTL, "parallel-syncs", 1)...).appendTo(out)
}

// showReplicas implements SENTINEL REPLICAS.
func (s SentinelReplies) showReplicas(out *resp.Reply) { appendAll(out, s.replicasOfMaster()) }

// listsAsReplica reports whether Sentinel names node i as a replica of master. Clients verify a replica's role, so a
// node that calls itself a master, as spares do, is left out. Without replicas, clients read from the master.
func (v *View) listsAsReplica(i int, master *node) bool {
	return v.FollowerIsReplica && &v.nodes[i] != master && !v.isMaster(i)
}

func (s SentinelReplies) replicasOfMaster() (list []fields) {
	master, up := s.namedMaster()
	for i := range s.nodes {
		n, link := &s.nodes[i], "ok"
		if !s.listsAsReplica(i, master) {
			continue
		}
		if !up || n.Health != Online {
			link = "err"
		}
		list = append(list, append(s.instance(n, n.Client, n.port, flagsOf("slave", n)),
			pairs("info-refresh", 0, "role-reported", "slave", "role-reported-time", 0,
				"master-link-down-time", 0, "master-link-status", link,
				"master-host", master.host, "master-port", master.port,
				"slave-priority", 100, "slave-repl-offset", n.Offset, "replica-announced", 1)...))
	}
	return list
}

// showSentinels implements SENTINEL SENTINELS.
func (s SentinelReplies) showSentinels(out *resp.Reply) { appendAll(out, s.otherSentinels()) }

// otherSentinels describes the other nodes as Sentinels. Clients add these addresses to their Sentinel lists, so we
// report the same kind of port that the client is connected to.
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
		list = append(list, append(s.instance(n, n.id, port, flagsOf("sentinel", n)),
			pairs("last-hello-message", 0, "voted-leader", "?", "voted-leader-epoch", 0)...))
	}
	return list
}

// SentinelInfo returns the fields of INFO's Sentinel section.
func (s SentinelReplies) SentinelInfo() [][2]string {
	master, up := s.namedMaster()
	status := "ok"
	if !up {
		status = "odown"
	}
	return pairs("sentinel_masters", 1, "sentinel_tilt", 0, "sentinel_running_scripts", 0,
		"sentinel_scripts_queue_length", 0,
		"master0", fmt.Sprintf("name=%s,status=%s,address=%s:%s,slaves=%d,sentinels=%d",
			s.MasterName, status, master.host, master.port, len(s.replicasOfMaster()), len(s.otherSentinels())+1))
}
