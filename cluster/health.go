package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"duva/cluster/findings"
	"duva/cluster/internal/membership"
	"duva/cluster/peer"
	"duva/cluster/placement"
	"duva/cluster/topology"
	"duva/cluster/view"
	"duva/raft"
)

const lostTooLong = 10 * time.Second // a node that knows no leader of any shard for this long is no longer ready

// readiness records whether clients should connect to this node. Once a node is ready, it stays ready while it is a
// member, knows the leader of some shard, and keeps up: see catchUp. If it needed complete groups, one dead node would
// make all others unready.
type readiness struct {
	once bool          // the node has been ready in this run
	led  time.Duration // when this node last knew the leader of a shard

	loaded bool // the replicas with which the node has started have applied their logs

	startEnds time.Duration // at the latest: see awaitsOwnShards
}

// obstacle returns the reason why clients should not connect to this node now, or "".
func (a *memberActor) obstacle() string {
	r, now, self, me := &a.ready, a.now(), a.m.self.Load(), a.topo.Member(a.self())
	for _, s := range a.shown.Present() {
		if _, known := a.leaders.of(group(s), now); known {
			r.led = now
		}
	}
	switch {
	case a.leaving:
		return "the server is stopping"
	case a.removal() != "":
		return a.removal()
	case a.cloneCheck != nil:
		return "this node first checks that no other process has its identity"
	case me == nil && a.join.why != "":
		return "this node is not a member of the cluster yet: " + a.join.why
	case me == nil:
		return "this node is not a member of the cluster yet"
	case a.rivals.superior != "" && len(a.topo.Members) == 1:
		return "this node is a cluster of its own, and " + a.rivals.superior + " in join belongs to another one: " +
			"CLUSTER MEET or an empty dir adds this node to that cluster; to keep it alone, correct join"
	case r.once && now-r.led > lostTooLong:
		return "no shard has a leader"
	case r.once:
		return a.catchUps.fallenBehind(a.m, a.shown.Present(), a.reports)
	case me.Client != self.Client || me.Peer != self.Peer: // if the next node stopped now, it might never find this one again
		return "the cluster does not know the new address of this node yet"
	case a.listening():
		return "the cluster is new, and an earlier one may still look for this address"
	case a.founders > 0:
		return "the cluster is new, and its servers do not have all copies yet"
	}
	for _, s := range a.shown.Present() {
		switch v := &a.reports[group(s)].View; {
		case !a.shown.Shards[s].Wants(self.Node):
		case v.Self == 0:
			return fmt.Sprintf("this node has no copy of shard %d yet", s)
		case v.Role == raft.Halted:
			return fmt.Sprintf("the copy of shard %d is damaged, and the cluster replaces it", s)
		case v.Installing && !a.reports[group(s)].Progress.Shed:
			read := a.reports[group(s)].Installation.Read
			return fmt.Sprintf("this node still reads its copy of shard %d, and has loaded %d bytes", s, read)
		case v.Leader == 0:
			return fmt.Sprintf("shard %d has no leader", s)
		case !a.catchUps[s].current || v.Loading:
			return a.reports.lack(s)
		}
	}
	if why := a.unplaced(me); why != "" {
		return why
	}
	r.once = true
	return ""
}

// removal returns the reason why this node serves no keys since it has left its cluster, or "".
func (a *memberActor) removal() string {
	switch {
	case a.forgotten:
		return "the cluster has removed this node"
	case a.reuseGuard.Vacated && len(a.topo.Members) <= 1: // with more, publish ends that state
		return "this node was removed from its cluster and reset, or has lost its directory: " +
			"CLUSTER MEET adds it to a cluster, and CLUSTER ADDSLOTSRANGE 0 16383 lets it serve alone"
	}
	return ""
}

// unplaced returns the reason why a new member does not have its votes yet, or "". An operator who replaces one disk after the other
// waits for that. If another member is dead, the votes may never come, so the new one does not wait for them.
func (a *memberActor) unplaced(me *topology.Member) string {
	t, staying := &a.shown, 0
	if me.Life > 1 {
		return ""
	}
	if slices.ContainsFunc(t.Members, func(m topology.Member) bool { return m.Peer == me.Peer && m.ID != me.ID }) {
		return "the cluster has yet to remove the earlier id of this server"
	}
	if why := a.uncopied(); why != "" {
		return why
	}
	for _, m := range t.Members {
		if m.ID != me.ID && a.health(m.ID) == view.Dead {
			return ""
		}
		if !m.Draining {
			staying++
		}
	}
	for _, s := range t.Present() {
		want := t.Shards[s].Want
		if len(want) < min(t.Factor, staying) {
			return fmt.Sprintf("the cluster has yet to choose the nodes for shard %d", s)
		}
		if slices.Contains(want, topology.Want{Node: me.ID, Voter: true}) && !votes(&a.reports[group(s)]) {
			return fmt.Sprintf("the copy of shard %d does not vote yet", s)
		}
	}
	meta := slices.DeleteFunc(slices.Clone(a.reports[metaGroup].Config.Members), func(m raft.Member) bool { return t.Member(m.Node) == nil })
	if voters(meta) < placement.MetaVoters(staying) {
		return "the meta group does not have all its voters yet"
	}
	return ""
}

// The times between two rounds of a rivalSearch.
const (
	eagerSearch = 5 * time.Second // in the first minute, and while there is a rival
	calmSearch  = time.Minute
)

// rivalSearch asks the addresses in join which cluster they belong to. A node with a log does not join another cluster,
// so nothing else would notice that the servers of a deployment have formed several: see membership.Rivalry.
type rivalSearch struct {
	next     time.Duration
	fellows  []string // the addresses in join that have answered for this cluster; they are not asked again
	superior string   // the address of a node that clients should use instead of this one; "": there is none
}

// search begins a round if one is due.
func (s *rivalSearch) search(a *memberActor) {
	if a.now() < s.next || a.topo.Member(a.self()) == nil {
		return
	}
	s.next = a.now() + calmSearch
	var nodes []peer.Address
	for _, address := range a.joinAddresses() {
		isMember := slices.ContainsFunc(a.topo.Members, func(m topology.Member) bool { return m.Peer == address })
		if !isMember && !slices.Contains(s.fellows, address) && !a.reuseGuard.Vacated {
			nodes = append(nodes, peer.Address{Peer: address})
		}
	}
	gather(a.ask, nodes, question{Kind: askWho}, func(all []response) { s.judge(a, all) })
}

// judge takes the answers of a round.
func (s *rivalSearch) judge(a *memberActor, all []response) {
	found := findings.Rivals{Alone: len(a.topo.Members) == 1}
	f, join := a.facts(), a.joinAddresses()
	s.superior = ""
	for _, r := range all {
		switch f.Rivalry(join, contactOf(r.to.Peer, r.from, &r.answer, r.err)) {
		case membership.Stranger:
			found.Strangers = append(found.Strangers, r.from.Client)
		case membership.Superior:
			s.superior = r.from.Client
			fallthrough
		case membership.Separate:
			found.Separate = append(found.Separate, r.from.Client)
		}
		if refusal, ok := errors.AsType[*peer.Refusal](r.err); ok && refusal.Reason != peer.Busy {
			if i := slices.Index(join, r.to.Peer); i >= 0 {
				refusing := findings.Node{Address: a.discovery.Targets[i], Fault: refusal.Text}
				found.Refusing = append(found.Refusing, refusing)
			}
		}
		if r.err == nil && r.from.Repl == a.m.self.Load().Repl {
			s.fellows = append(s.fellows, r.to.Peer)
		}
	}
	if a.now() < calmSearch || len(found.Separate)+len(found.Strangers)+len(found.Refusing) > 0 {
		s.next = a.now() + eagerSearch
	}
	a.m.rivals.Store(&found)
}

// Facts implements node.Cluster. A server that is not a member, or is leaving, has no opinion about the others.
func (m *Member) Facts() *findings.Cluster {
	v := m.view.Load()
	if v == nil { // the server is just starting
		return new(findings.Cluster)
	}
	f := v.Facts()
	f.Ahead, f.Disk, f.Elections = m.clock.ahead(m.sys.Clocks()), m.logs.disk(), m.failed.Load()
	f.Door, f.Emptied = m.doorFacts(v.Topology), m.emptied.lately(m.sys)
	f.Cramped = m.copiesWaiting()
	f.Repairs = m.logs.repairs()
	if differences := m.differences.Load(); differences != nil {
		f.Differences = *differences
	}
	if rivals := m.rivals.Load(); rivals != nil {
		f.Rivals = *rivals
	}
	f.Zones.Ignored = v.Topology.Version != 0 && v.Topology.Level < topology.TraitsLevel && m.Node.Config().AvailabilityZone != ""
	return f
}

// Obstacle implements node.Cluster.
func (m *Member) Obstacle() string { return *m.obstacle.Load() }
