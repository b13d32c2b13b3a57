package view

import (
	"slices"
	"strings"

	"duva/resp"
)

// Every node of a replicated server accepts writes, so by default each presents itself as a non-cluster Redis master
// and lists the other nodes as its replicas. Operators can see the real roles in CLUSTER MEMBERS and in the INFO fields
// from leaderFields.

// errNoCluster is the error that Redis returns when cluster mode is disabled. Some libraries compare the whole string.
const errNoCluster = "ERR This instance has cluster support disabled"

// replicatedErrors maps commands to the errors that a replicated server returns instead of a sharded cluster's replies.
// Client libraries use the first four commands to detect cluster mode.
var replicatedErrors = map[string]string{
	"cluster slots":  errNoCluster,
	"cluster shards": errNoCluster,
	"cluster nodes":  errNoCluster,
	"cluster info":   errNoCluster,
	"failover":       "ERR FAILOVER is not supported: send CLUSTER FAILOVER to the node that should lead",
	"replicaof":      errNoReplica,
	"slaveof":        errNoReplica,
}

const errNoReplica = "ERR the nodes of a replicated server choose their leader themselves. To copy the keys of a Redis server, send IMPORT FROM host port"

// refuseAsOne appends the command's error from replicatedErrors, if it has one, and reports whether it did.
func refuseAsOne(args [][]byte, out *resp.Reply) bool {
	name := strings.ToLower(string(args[0]))
	if name == "cluster" && len(args) > 1 {
		name += " " + strings.ToLower(string(args[1]))
	}
	text, found := replicatedErrors[name]
	if found {
		out.Error(text)
	}
	return found
}

// ShowsReplica reports whether INFO, ROLE and HELLO describe this node as a replica.
func (v *View) ShowsReplica() bool {
	return v.Replica() && (!v.Replicated || v.FollowerIsReplica) || v.cutOff()
}

// cutOff reports whether this is a replicated node that has been without a leader for a while, and knows no leader for
// any shard. Such a node reports itself as a replica, so that load balancers notice.
func (v *View) cutOff() bool {
	led := func(shard int) bool { return v.Shards[shard].Led }
	return v.Replicated && v.LongLeaderless && !slices.ContainsFunc(v.present, led)
}

// leader returns the node that leads a replicated server, or nil if none is known. After a split, that is the leader of
// the shard that holds slot 0.
func (v *View) leader() *node {
	if !v.member || !v.Shards[v.headShard()].Led {
		return nil
	}
	return &v.nodes[v.master[v.headShard()]]
}

// leaderFields returns the INFO replication fields that are specific to a replicated server.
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
