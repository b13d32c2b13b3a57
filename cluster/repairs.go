package cluster

import (
	"cmp"
	"slices"
	"time"

	"duva/cluster/findings"
	"duva/cluster/internal/level"
	"duva/cluster/replica"
	"duva/raft"
)

// comparePeriod is the shortest time between two comparisons of a group's replicas. Large shards take longer.
const comparePeriod = 15 * time.Second

// compareReplicas completes the options so that replicas compare their states, and repair them.
func (m *Member) compareReplicas(opt *replica.Options) {
	opt.ComparePeriod = cmp.Or(m.ports.ComparePeriod, comparePeriod)
	opt.Raft.Release = uint64(m.self.Load().Level)
	opt.Ports.Compares = func() bool { return m.hasLevel(level.Repairs) }
}

// Digest implements replica.Digester.
func (s shardState) Digest(done func(uint64, bool)) { s.node.DigestShard(s.shard, done) }

// Digest implements replica.Digester. The topology is small, and its snapshot has one part.
func (s metaState) Digest(done func(uint64, bool)) {
	s.Cut(func(p replica.Part, _ func()) { done(p.State, p.Err == nil) })
}

// repairs returns the results of the comparisons on this node.
func (l *logs) repairs() findings.Repairs {
	h := l.host.Load()
	if h == nil {
		return findings.Repairs{}
	}
	names := func(groups []raft.Group) string {
		if len(groups) == 0 {
			return ""
		}
		return groupNames(groups, shardOf(slices.Max(groups))+1)
	}
	r := h.Repairs()
	return findings.Repairs{
		Digests: r.Digests, Rebuilt: r.Rebuilt,
		Outvoted: names(r.Odd), Disputed: names(r.Disputed), Recent: names(r.Recent),
	}
}
