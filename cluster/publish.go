package cluster

import (
	"crypto/sha1"
	"slices"
	"time"

	"duva/cluster/peer"
	"duva/cluster/session"
	"duva/cluster/view"
	"duva/raft"
)

// silentTime is the time without a pulse after which commands for all nodes leave a node out, so that they do not wait for it.
const silentTime = time.Second

// publish makes the present knowledge available to clients: the replies about the cluster, and the node that runs the
// commands for each shard.
func (a *memberActor) publish() {
	v := view.New(a.state())
	a.m.view.Store(v)
	a.sentinels.show(a.m, v)
	a.showAudience()
	if a.topo.Member(a.self()) != nil && !a.leaving {
		a.logSuccessors()
		a.history.compare(v, a.now(), a.m.Node.Note)
		a.m.failed.Store(a.history.failed)
	}
	a.awaitCopies()
	if len(a.topo.Members) > 1 {
		a.unvacate()
	}
	obstacle := a.obstacle()
	a.m.obstacle.Store(&obstacle)
	r := session.Routes{
		Member: a.topo.Member(a.self()) != nil && !a.abandoned, Replica: v.Replica() && !v.Replicated,
		Level: a.topo.Level, Databases: a.databasesOnDisk.inForce(a.m.self.Load().Repl, a.topo.Databases),
		Shards: make([]session.Route, len(a.shown.Shards)),
	}
	r.Loading = a.loading()
	if l := a.shown.Layout(); l.Numbers() > l.Shards {
		r.Layout = a.routedLayout()
	}
	for _, s := range a.shown.Present() {
		if a.founders > 0 || a.reuseGuard.Vacated || a.listening() || a.cloneCheck != nil {
			continue // commands wait as if the shard had no leader
		}
		loads := r.Loading && !a.serves[s].leads && a.reports[group(s)].View.Loading
		r.Shards[s] = session.Route{Led: a.serves[s].leads, Held: a.usable(s) && !loads}
		if a.bypasses(s) {
			r.Shards[s].Held = false
		}
		if !r.Shards[s].Led {
			r.Shards[s].Address = v.Address(s)
			if leader := v.Topology.Member(v.Shards[s].Leader); leader != nil {
				r.Shards[s].Peer = leader.Peer
			}
		}
	}
	r.ShowsReplica = v.ShowsReplica()
	a.markFlushScope(r.Shards)
	for _, m := range a.topo.Members {
		if m.ID != a.self() && a.neighbour(m.ID).linked && a.neighbour(m.ID).silence(a.now()) < a.m.silentTime() {
			r.Peers = append(r.Peers, m.Peer)
		} else if m.ID != a.self() {
			r.Absent++
		}
	}
	if r.ShowsReplica != a.routes.ShowsReplica || r.Absent != a.routes.Absent || r.Layout != a.routes.Layout ||
		r.Loading != a.routes.Loading ||
		!slices.Equal(r.Peers, a.routes.Peers) || r.Member != a.routes.Member || r.Replica != a.routes.Replica || r.Level != a.routes.Level || r.Databases != a.routes.Databases || !slices.Equal(r.Shards, a.routes.Shards) {
		a.abandonSilent(r.Peers)
		a.routes = r
		a.m.Node.SetRoutes(&r)
	}
	starting := a.cloneCheck != nil || a.listening() || a.takesOver || a.restore.mark.Running()
	if r.Member && !a.joined && !starting && a.m.ports.Node.Loaded != nil && !a.awaitsOwnShards(&r) {
		a.joined = true
		a.m.ports.Node.Loaded(nil)
	}
	a.arrive(r.Member)
	a.keep()
}

// state returns the present knowledge about the cluster.
func (a *memberActor) state() view.State {
	now, topo := a.now(), a.shown
	s := view.State{
		Topology: &topo, Self: a.member(), Repl: a.shownID(), TTL: a.effectiveTTL().Milliseconds(),
		Shards: make([]view.Shard, len(topo.Shards)), Nodes: make(map[raft.NodeID]view.Node, len(topo.Members)), Replicas: map[int]raft.View{}, Have: map[int][]raft.Member{},
		Replicated: a.looksStandalone(), MasterName: a.m.cfg.SentinelMasterName,
		FollowerIsReplica: a.m.Node.Config().FollowerRole == "slave",
		LongLeaderless:    a.sentinels.longLeaderless(now),
		CatchUp:           a.catchUps.facts(a.m, a.shown.Present(), a.reports),
		Splits:            a.sealing.describe(&a.topo, &a.shown), Pinned: a.pinned.at(a.now()),
		Removed: a.removal(),
	}
	if topo.Member(a.self()) == nil && !a.forgotten {
		s.Waiting = a.join.why
	}
	if a.m.links != nil { // they open after the first publish
		s.Sent, s.Received = a.m.links.sent.Load(), a.m.received.Load()
		connections := a.m.links.Connections()
		s.Links = slices.Grow(s.Links, len(connections))
		for _, c := range connections {
			s.Links = append(s.Links, view.Link{To: c.To, Node: c.Node, Since: c.Since.UnixMilli(), Allocated: c.Allocated, Used: c.Used})
		}
	}
	for i := range s.Shards {
		g := group(i)
		s.Shards[i].Leader, s.Shards[i].Led = a.leaders.of(g, now)
		if !topo.Has(i) {
			s.Shards[i].Led = false
			continue
		}
		s.Have[i] = a.have(g)
		if own := &a.reports[g].View; own.Self != 0 {
			s.Replicas[i] = *own
			s.Offset += int64(own.Applied)
		}
	}
	if id, known := a.leaders.of(metaGroup, now); known {
		s.Meta = id
	}
	for i := range topo.Members {
		id := topo.Members[i].ID
		if id == a.self() {
			continue
		}
		n, fault := a.neighbour(id), ""
		if !n.linked && a.m.links != nil {
			fault = a.m.links.Fault(id)
		}
		s.Nodes[id] = view.Node{
			Health: a.health(id), Linked: n.linked, Fault: fault, Heard: a.m.sys.NowMillis() - (now - n.heard).Milliseconds(), Offset: n.offset,
			SentinelPort: n.sentinelPort,
		}
	}
	return s
}

// abandonSilent ends the commands of a replicated server's clients that wait for a node which has just fallen silent.
func (a *memberActor) abandonSilent(heard []string) {
	for _, address := range a.routes.Peers {
		if links, ok := a.m.links.Links.(peer.Abandoner); ok && a.m.cfg.Replicated && !slices.Contains(heard, address) {
			links.Abandon(address)
		}
	}
}

// shownID returns the id of the cluster for clients. The real one is the key of the hash that orders scans, with which
// they could choose colliding names.
func (a *memberActor) shownID() [20]byte {
	if a.homeless() {
		return [20]byte{}
	}
	return sha1.Sum(a.m.self.Load().Repl[:])
}
