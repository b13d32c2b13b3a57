package view

import (
	"fmt"
	"strconv"
	"strings"

	"duva/cluster/topology"
	"duva/raft"
	"duva/resp"
)

const fixedSlots = "ERR no slot can change its shard: use CLUSTER REBALANCE or CLUSTER DRAIN"

// unchanged has the replies to commands that change a Redis Cluster, and never this one.
var unchanged = map[string]string{
	"failover":              "ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.",
	"replicaof":             "ERR REPLICAOF not allowed in cluster mode. To copy the keys of a Redis server, send IMPORT FROM host port",
	"slaveof":               "ERR REPLICAOF not allowed in cluster mode. To copy the keys of a Redis server, send IMPORT FROM host port",
	"cluster delslots":      fixedSlots,
	"cluster delslotsrange": fixedSlots,
	"cluster flushslots":    fixedSlots,
	"cluster replicate":     "ERR placement decides which node holds which replicas: CLUSTER REPLICATE is not supported",
	"cluster saveconfig":    "OK",
}

// runUnchanged answers a command that changes nothing. It returns false for all others. redis-cli sends some of these
// commands to found a cluster of several nodes. Each node is a cluster of its own then, and accepts them.
func (v *View) runUnchanged(name string, args [][]byte, out *resp.Reply) bool {
	reply := unchanged[name]
	switch name {
	case "cluster addslots":
		reply = v.addSlots(args[2:], 1)
	case "cluster addslotsrange":
		reply = v.addSlots(args[2:], 2)
	case "cluster setslot":
		reply = setSlot(args)
	case "cluster set-config-epoch":
		reply = v.setEpoch()
	case "cluster bumpepoch":
		reply = fmt.Sprint("STILL ", v.Topology.Version)
	case "cluster failover":
		reply = v.failover(args)
	}
	if strings.HasPrefix(reply, "ERR ") {
		out.Error(reply)
	} else if reply != "" {
		out.Simple(reply)
	}
	return reply != ""
}

// addSlots: CLUSTER ADDSLOTS slot... and ADDSLOTSRANGE start end...
func (v *View) addSlots(args [][]byte, step int) string {
	if len(args)%step != 0 {
		return "ERR wrong number of arguments for 'cluster|addslotsrange' command"
	}
	for _, arg := range args {
		slot, err := strconv.Atoi(string(arg))
		if err != nil || slot < 0 || slot >= allSlots {
			return "ERR Invalid or out of range slot"
		}
	}
	if len(v.nodes) > 1 {
		return "ERR Slot " + string(args[0]) + " is already busy"
	}
	return "OK"
}

// setSlot: CLUSTER SETSLOT slot STABLE, or a change
func setSlot(args [][]byte) string {
	if strings.EqualFold(string(args[3]), "stable") {
		return "OK"
	}
	return fixedSlots
}

// setEpoch: CLUSTER SET-CONFIG-EPOCH epoch
func (v *View) setEpoch() string {
	if len(v.nodes) > 1 {
		return "ERR The user can assign a config epoch only when the node does not know any other node."
	}
	return "OK"
}

// failover: CLUSTER FAILOVER [FORCE|TAKEOVER]. A node that follows another can take over, so it returns "" there.
func (v *View) failover(args [][]byte) string {
	option := ""
	if len(args) > 2 {
		option = strings.ToLower(string(args[2]))
	}
	switch {
	case len(args) > 3 || option != "" && option != "force" && option != "takeover":
		return "ERR syntax error"
	case v.nodes[v.self].follows == v.self:
		return "ERR You should send CLUSTER FAILOVER to a replica"
	case option == "takeover":
		return "ERR TAKEOVER is not supported: a majority must agree"
	}
	return ""
}

// Failover returns the places by which a replica becomes the preferred leader of its master's shards, as far as it votes
// for them. It serves CLUSTER FAILOVER on the leader of the meta group.
func (v *View) Failover(replica raft.NodeID) (places []topology.Place) {
	i := v.find(replica)
	if i < 0 || v.nodes[i].follows == i {
		return nil
	}
	if v.grown() {
		return v.exchangeHead(i)
	}
	for _, s := range v.present {
		if v.master[s] == v.nodes[i].follows {
			places = append(places, v.preferring(s, i)...)
		}
	}
	return places
}
