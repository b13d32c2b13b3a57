package view

import (
	"slices"
	"strings"

	"duva/resp"
)

// Each node of a replicated server accepts writes, so it shows itself as the master of a Redis without a cluster, and counts the others as its
// replicas. The operator sees the real roles in CLUSTER MEMBERS, and in the fields of leaderFields.

// errNoCluster is the error of Redis without a cluster. Some libraries compare the whole text.
const errNoCluster = "ERR This instance has cluster support disabled"

// asOne has the errors of a replicated server that differ from those of a cluster. Libraries find out whether they talk to a cluster with
// the first four commands.
var asOne = map[string]string{
	"cluster slots":  errNoCluster,
	"cluster shards": errNoCluster,
	"cluster nodes":  errNoCluster,
	"cluster info":   errNoCluster,
	"failover":       "ERR FAILOVER is not supported: send CLUSTER FAILOVER to the node that should lead",
	"replicaof":      errNoReplica,
	"slaveof":        errNoReplica,
}

const errNoReplica = "ERR the nodes of a replicated server choose their leader themselves. To copy the keys of a Redis server, send IMPORT FROM host port"

// refuseAsOne appends the error of asOne for a command, and reports whether there is one.
func refuseAsOne(args [][]byte, out *resp.Reply) bool {
	name := strings.ToLower(string(args[0]))
	if name == "cluster" && len(args) > 1 {
		name += " " + strings.ToLower(string(args[1]))
	}
	text, found := asOne[name]
	if found {
		out.Error(text)
	}
	return found
}

// ShowsReplica reports whether INFO, ROLE and HELLO call this node a replica.
func (v *View) ShowsReplica() bool {
	return v.Replica() && (!v.Replicated || v.FollowerIsReplica) || v.cutOff()
}

// cutOff reports whether this is a replicated node that cannot serve keys. Load balancers notice that by its role.
func (v *View) cutOff() bool {
	led := func(shard int) bool { return v.Shards[shard].Led }
	return v.Replicated && v.LongLeaderless && !slices.ContainsFunc(v.present, led)
}

// leader returns the node that leads a replicated server, or nil if none is known.
func (v *View) leader() *node {
	if !v.member || !v.Shards[v.headShard()].Led {
		return nil
	}
	return &v.nodes[v.master[v.headShard()]]
}

// leaderFields returns the fields of INFO replication that only a replicated server has.
func (v *View) leaderFields() [][2]string {
	if !v.Replicated {
		return nil
	}
	role, address, id := "follower", "none", "none"
	if l := v.leader(); l != nil {
		address, id = l.Client, l.id
		if l.ID == v.Self.ID {
			role = "leader"
		}
	}
	replicated := 1
	if v.grown() {
		replicated = 0
	}
	all := pairs("replicated", replicated, "replicated_role", role, "replicated_leader", address,
		"replicated_leader_id", id)
	return append(all, followerFields("replicated_copies", "copy", v.followers())...)
}
