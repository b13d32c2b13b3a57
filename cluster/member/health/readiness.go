package health

import (
	"fmt"
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/neighbours"
	"duva/cluster/member/placement"
	"duva/cluster/topology"
	"duva/raft"
)

const (
	leaderlessTime = 10 * time.Second // a node that knows no leader of any shard for this long is no longer ready
	copyTime       = 10 * time.Second // time allowed, after replace-after, for replacing a dead member's replicas
	dnsTime        = 45 * time.Second // how long after startup DNS may be stale; CoreDNS caches addresses for 30 s
)

// Readiness decides whether clients should connect to this node, and which of its replicas they may use.
type Readiness struct {
	Replicated bool // the replicated setting
	InMemory   bool // the storage setting is memory

	wasReady  bool          // the node has been ready at some point in this run
	led       time.Duration // when this node last knew the leader of any shard
	loaded    bool          // the replicas that the node started with have applied their logs
	startEnds time.Duration // the deadline for AwaitsOwnShards
	catchUps  []catchUp     // by shard
}

// Facts holds the inputs to readiness.
type Facts struct {
	groups.Facts
	Neighbours *neighbours.Table
	Dead       func(raft.NodeID) bool // the failure detector's verdict

	Client, Peer string        // this node's current addresses
	DiskWait     time.Duration // how long the current flush has been running
	Entered      time.Duration // when the node entered its cluster
	ReplaceAfter time.Duration // the replace-after setting

	Waiting string // why the cluster has not accepted the node yet; may be empty
	Rival   string // see RivalSearch.Superior

	Restarted   bool // the node started with a log, or an earlier process at its address was a member
	ChecksClone bool // it is checking that no other process has its ID; see clusterjoin.CloneCheck
	Listening   bool // it is waiting in case an earlier cluster contacts it; see clusterjoin.ReuseGuard
	Vacated     bool // it was removed and reset, or has lost its disk; see clusterjoin.ReuseGuard
	Founding    bool // it created the cluster, and is waiting for the first replicas
	Forgotten   bool // the cluster has removed it
	Stopping    bool
}

// Obstacle returns the reason why clients should not connect to this node now, or "".
func (r *Readiness) Obstacle(f *Facts) string {
	if slices.ContainsFunc(f.Shown.Present(), func(shard int) bool { return f.Led(groups.Of(shard)) }) {
		r.led = f.Now
	}
	if why := f.outside(); why != "" {
		return why
	}
	if !r.wasReady {
		why := r.unprepared(f)
		r.wasReady = why == ""
		return why
	}
	if f.Now-r.led > leaderlessTime {
		return "no shard has a leader"
	}
	return r.fallenBehind(f)
}

// outside returns the reason why this node cannot act as a member of the right cluster now, or "".
func (f *Facts) outside() string {
	switch {
	case f.Stopping:
		return "the server is stopping"
	case f.Removal() != "":
		return f.Removal()
	case f.ChecksClone:
		return "this node first checks that no other process has its identity"
	case !f.IsMember() && f.Waiting != "":
		return "this node is not a member of the cluster yet: " + f.Waiting
	case !f.IsMember():
		return "this node is not a member of the cluster yet"
	case f.Rival != "" && len(f.Topology.Members) == 1:
		return "this node is a cluster of its own, and " + f.Rival + " in join belongs to another one: " +
			"CLUSTER MEET or an empty dir adds this node to that cluster; to keep it alone, correct join"
	}
	return ""
}

// unprepared returns the reason why a member cannot become ready yet, or "".
func (r *Readiness) unprepared(f *Facts) string {
	me := f.Topology.Member(f.Self)
	switch {
	case me.Client != f.Client || me.Peer != f.Peer: // a node that restarted now might never find this one again
		return "the cluster does not know the new address of this node yet"
	case f.Listening:
		return "the cluster is new, and an earlier one may still look for this address"
	case f.Founding:
		return "the cluster is new, and its servers do not have all copies yet"
	}
	for _, s := range f.Shown.Present() {
		report := &f.Reports[groups.Of(s)]
		switch v := &report.View; {
		case !f.Shown.Shards[s].Wants(f.Self):
		case v.Self == 0:
			return fmt.Sprintf("this node has no copy of shard %d yet", s)
		case v.Role == raft.Halted:
			return fmt.Sprintf("the copy of shard %d is damaged, and the cluster replaces it", s)
		case v.Installing && !report.Progress.Shed:
			read := report.Installation.Read
			return fmt.Sprintf("this node still reads its copy of shard %d, and has loaded %d bytes", s, read)
		case v.Leader == 0:
			return fmt.Sprintf("shard %d has no leader", s)
		case !r.of(s).current || v.Loading:
			return describeLag(f.Reports, s)
		}
	}
	if why := r.unconnected(f); why != "" {
		return why
	}
	return r.unplaced(f, me)
}

// unconnected returns the reason why this node and a running member are connected in only one direction, or "". That
// happens while one of them still resolves the other's name to an old address. If the leader stopped then, the two
// could not elect a new one. A member that is down has no connection in either direction, so it causes no delay.
// Facts.Dead is no help here: a member that answers probes at the old address looks dead too.
func (r *Readiness) unconnected(f *Facts) string {
	if f.Now >= dnsTime || r.InMemory { // for an in-memory node, Readiness.uncopied waits for every voter instead
		return ""
	}
	for _, m := range f.Topology.Members {
		if m.ID == f.Self {
			continue
		}
		switch n := f.Neighbours.Of(m.ID); {
		case n.Linked && n.Heard == 0: // heartbeats arrive only on a connection that the sender has opened
			return "node " + m.Client + " has not connected to this node yet"
		case !n.Linked && n.Heard != 0 && n.Silence(f.Now) < neighbours.CallAfter:
			return "this node has not connected to node " + m.Client + " yet"
		}
	}
	return ""
}

// Removal returns the reason why this node serves no keys after leaving its cluster, or "".
func (f *Facts) Removal() string {
	switch {
	case f.Forgotten:
		return "the cluster has removed this node"
	case f.Vacated && len(f.Topology.Members) <= 1: // with more members, Vacated is about to be cleared
		return "this node was removed from its cluster and reset, or has lost its directory: " +
			"CLUSTER MEET adds it to a cluster, and CLUSTER ADDSLOTSRANGE 0 16383 lets it serve alone"
	}
	return ""
}

// unplaced returns the reason why a new member is not yet a voter wherever it should be, or "". An operator who
// replaces one disk after another relies on this check before moving on to the next. If another member is dead, the new
// member's replicas may never be promoted, so it doesn't wait for their promotion, apart from the limited wait in
// Readiness.uncopied.
func (r *Readiness) unplaced(f *Facts, me *topology.Member) string {
	t := f.Shown
	if me.Life > 1 {
		return ""
	}
	if slices.ContainsFunc(t.Members, func(m topology.Member) bool { return m.Peer == me.Peer && m.ID != me.ID }) {
		return "the cluster has yet to remove the earlier id of this server"
	}
	if why := r.uncopied(f); why != "" {
		return why
	}
	for _, m := range t.Members {
		if m.ID != me.ID && f.Dead(m.ID) {
			return ""
		}
	}
	staying, pairs := placement.Servers(t, r.InMemory), placement.Pairs(t, r.InMemory)
	for _, s := range t.Present() {
		want := t.Shards[s].Want
		if len(want) < min(t.Factor, staying) || votersIn(want) < placement.Voters(len(want), pairs) {
			return fmt.Sprintf("the cluster has yet to choose the nodes for shard %d", s)
		}
		if slices.Contains(want, topology.Want{Node: me.ID, Voter: true}) && !groups.Votes(&f.Reports[groups.Of(s)]) {
			return fmt.Sprintf("the copy of shard %d does not vote yet", s)
		}
	}
	remains := func(m raft.Member) bool { return m.Voter && t.Member(m.Node) != nil }
	if sliceutil.Count(f.Reports[groups.Meta].Config.Members, remains) < placement.MetaVoters(staying, pairs) {
		return "the meta group does not have all its voters yet"
	}
	return ""
}

// uncopied returns the reason why losing one more node could empty a shard, or "". A new in-memory node is not ready
// while that is the case, so that a rolling restart loses nothing. If a member stays dead, the node waits only as long
// as the cluster needs to replace that member.
func (r *Readiness) uncopied(f *Facts) string {
	dead := slices.ContainsFunc(f.Topology.Members, func(m topology.Member) bool { return f.Dead(m.ID) })
	if !r.InMemory || dead && f.Now > f.Entered+f.ReplaceAfter+copyTime {
		return ""
	}
	for _, g := range f.Shown.Groups() {
		have, wanted := f.Members(g), 1
		if g != groups.Meta {
			wanted = votersIn(f.Shown.Shards[groups.Shard(g)].Want)
		}
		if sliceutil.Count(have, f.isLiveVoter) < max(wanted, groups.Voters(have)) || !f.Settled(g) {
			return placement.Name(g) + " does not have all its copies yet"
		}
	}
	return ""
}

func votersIn(want []topology.Want) int {
	return sliceutil.Count(want, func(w topology.Want) bool { return w.Voter })
}

func (f *Facts) isLiveVoter(m raft.Member) bool {
	if !m.Voter || f.Topology.Member(m.Node) == nil {
		return false
	}
	return m.Node == f.Self || f.Neighbours.Of(m.Node).Silence(f.Now) < neighbours.CallAfter
}
