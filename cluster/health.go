package cluster

import (
	"fmt"
	"time"

	"duva/cluster/findings"
	"duva/raft"
)

const (
	nearlyDone  = 1000             // entries that a replica may lack when the node becomes ready
	lostTooLong = 10 * time.Second // a node that knows no leader of any shard for this long is no longer ready
)

// readiness records whether clients should connect to this node. Once a node is ready, it stays ready while it is a
// member and knows the leader of some shard. If it needed complete groups, one dead node would make all others unready.
type readiness struct {
	once bool          // the node has been ready in this run
	led  time.Duration // when this node last knew the leader of a shard
}

// obstacle returns the reason why clients should not connect to this node now, or "".
func (a *memberActor) obstacle() string {
	r, now, self, me := &a.ready, a.now(), a.m.self.Load(), a.topo.Member(a.self())
	for s := range a.topo.Shards {
		if _, known := a.leaders.of(group(s), now); known {
			r.led = now
		}
	}
	switch {
	case a.leaving:
		return "the server is stopping"
	case a.forgotten:
		return "the cluster has removed this node"
	case me == nil && a.join.why != "":
		return "this node is not a member of the cluster yet: " + a.join.why
	case me == nil:
		return "this node is not a member of the cluster yet"
	case r.once && now-r.led > lostTooLong:
		return "no shard has a leader"
	case r.once:
		return ""
	case me.Client != self.Client || me.Peer != self.Peer: // if the next node stopped now, it might never find this one again
		return "the cluster does not know the new address of this node yet"
	case a.founders > 0:
		return "the cluster is new, and its servers do not have all copies yet"
	}
	for s := range a.topo.Shards {
		switch view := &a.reports[group(s)].View; {
		case !a.topo.Shards[s].Wants(self.Node):
		case view.Self == 0:
			return fmt.Sprintf("this node has no copy of shard %d yet", s)
		case view.Role == raft.Halted:
			return fmt.Sprintf("the copy of shard %d is damaged, and the cluster replaces it", s)
		case view.Installing:
			return fmt.Sprintf("this node still reads its copy of shard %d", s)
		case view.Leader == 0:
			return fmt.Sprintf("shard %d has no leader", s)
		case view.Commit > view.Applied+nearlyDone:
			return fmt.Sprintf("the copy of shard %d lacks the last %d entries", s, view.Commit-view.Applied)
		}
	}
	r.once = true
	return ""
}

// Facts implements node.Cluster. A server that is not a member, or is leaving, has no opinion about the others.
func (m *Member) Facts() *findings.Cluster {
	v := m.view.Load()
	if v == nil { // the server is just starting
		return new(findings.Cluster)
	}
	f := v.Facts()
	f.Ahead, f.Disk, f.Elections = m.clock.ahead(m.sys.Clocks()), m.logs.disk(), m.failed.Load()
	return f
}

// Obstacle implements node.Cluster.
func (m *Member) Obstacle() string { return *m.obstacle.Load() }
