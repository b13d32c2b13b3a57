package health

import (
	"cmp"
	"slices"
	"time"

	"duva/cluster/member/groups"
	"duva/cluster/session"
)

// Loading reports whether this node still has to load a snapshot, or apply the log that follows it. After startup, two
// kinds of replica don't count: the learner of a shard that is moving here, and a child shard, which already has its
// parent's keys.
func (r *Readiness) Loading(f *Facts) bool {
	if f.ChecksClone && f.Reports[groups.Meta].View.Self == 0 { // the replicas have not reported yet
		return true
	}
	starts := f.Restarted && !r.loaded
	for i := range f.Reports {
		report := &f.Reports[i]
		shard := groups.Shard(report.Group)
		if !report.View.Loading || report.Group == groups.Meta || f.Shown.HasSplit(shard) {
			continue
		}
		needed := groups.Votes(report) || r.servesAll(shard)
		if starts || needed && !report.View.Leans {
			return true
		}
	}
	r.loaded = true
	return false
}

// ownShardsTime is the timeout for AwaitsOwnShards. After it, startup is considered complete, and commands wait for
// their shards.
const ownShardsTime = 3 * time.Second

// AwaitsOwnShards reports whether a cluster's only member should delay the end of startup because it is about to serve
// its shards. That way, a client that connects immediately isn't told to wait.
func (r *Readiness) AwaitsOwnShards(f *Facts, routes *session.Routes) bool {
	restartsAlone := f.Restarted && len(f.Topology.Members) <= 1 && !f.Vacated
	unserved := func(shard int) bool { return !routes.Shards[shard].Led }
	serves := !routes.Loading && !slices.ContainsFunc(f.Shown.Present(), unserved)
	if !restartsAlone || serves {
		return false
	}
	r.startEnds = cmp.Or(r.startEnds, f.Now+ownShardsTime)
	return f.Now < r.startEnds
}
