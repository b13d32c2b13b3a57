package cluster

import (
	"math"

	"duva/cluster/findings"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/memberstate/health"
	"duva/cluster/topology"
	"duva/cluster/view"
	"duva/raft"
)

// Package health decides whether this node is ready. This file gives it the facts, and asks the replicas and other
// nodes for it.

// healthFacts returns the present state of this node.
func (a *memberActor) healthFacts() *health.Facts {
	self := a.m.self.Load()
	return &health.Facts{
		Facts: a.known(), Neighbours: &a.neighbours, Dead: a.m.dead,
		Client: self.Client, Peer: self.Peer, DiskWait: a.m.logs.disk().Flush,
		Entered: a.quorumLoss.Entered, ReplaceAfter: a.m.Node.Config().ReplaceAfter,
		Waiting: a.join.why, Rival: a.rivals.Superior(),
		Restarted: a.life.restarted, ChecksClone: a.cloneCheck != nil, Founding: a.firstCopies.Pending(),
		Listening: a.reuseGuard.Listening(len(a.topo.Members), a.now()), Vacated: a.reuseGuard.Vacated,
		Forgotten: a.life.forgotten, Stopping: a.life.leaving,
	}
}

// catchUpRead is the id of the reads that show whether a replica has caught up. The reads of clients have random ids.
const catchUpRead = math.MaxUint64

// watchReplicas follows the replicas of the present shards, and asks for a read index for those that are not current.
func (a *memberActor) watchReplicas() {
	f, host := a.known(), a.m.logs.host.Load()
	for _, shard := range f.Shown.Present() {
		received, read := a.readiness.Watch(f, shard)
		// A large snapshot strains the nodes too, and a new leader would begin it again.
		a.m.noteLength(int(min(received, largeValueBytes)))
		if read && host.Read(groups.Of(shard), raft.Read{ID: catchUpRead}) {
			a.readiness.ReadBegun(shard)
		}
	}
}

// endCatchUpRead passes the outcome of a catchUpRead to the member actor.
func (m *Member) endCatchUpRead(g raft.Group, result raft.Result) {
	m.certainly(answered{func(a *memberActor) { a.readiness.ReadEnded(groups.Shard(g), result == raft.Committed) }})
}

// searchRivals asks the addresses in join which cluster they belong to, if a round is due.
func (a *memberActor) searchRivals() {
	nodes, due := a.rivals.Begin(a.known(), a.discovery.Targets, a.reuseGuard.Vacated)
	if !due {
		return
	}
	gather(a.ask, nodes, question{Kind: askWho}, func(all []response) {
		a.m.rivals.Store(a.rivals.Judge(a.facts(), a.discovery.Targets, contactsOf(all)))
	})
}

// recordEvents tells the operator about the changes of members and leaders that a new view shows.
func (a *memberActor) recordEvents(v *view.View) {
	for _, s := range a.neighbours.Successions(a.known()) {
		a.log.Info("other nodes lead the shards of a lost node now",
			"node", idText(s.Lost.ID), "address", s.Lost.Client, "shards", s.Leaders)
	}
	a.chronicle.Compare(v, a.now(), a.m.Node.Note)
	a.m.failed.Store(a.chronicle.Failovers())
}

// Facts implements node.Cluster. A server that is not a member, or is leaving, has no opinion about the others.
func (m *Member) Facts() *findings.Cluster {
	v := m.view.Load()
	if v == nil { // the server is just starting
		return new(findings.Cluster)
	}
	f := v.Facts()
	f.Ahead, f.Disk, f.Elections = m.clock.Ahead(m.sys.Clocks()), m.logs.disk(), m.failed.Load()
	f.Door = m.peerAuth.Findings(m.authCluster(v.Topology))
	f.Emptied = m.emptied.Load().Lately(m.sys.Elapsed())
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
func (m *Member) Obstacle() string {
	if obstacle := m.obstacle.Load(); obstacle != nil {
		return *obstacle
	}
	return "the server is starting" // the node's actors run before Start has published anything
}
