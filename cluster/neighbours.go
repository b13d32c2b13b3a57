package cluster

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"duva/cluster/internal/crossnode/broadcast"
	"duva/cluster/peer"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

// pulse sends a pulse to the connected nodes for which one is due: see pulseRate. If there is no news, the pulse leaves
// together with the next message of a replica, which is usually the answer to a heartbeat, or at the next beat.
func (a *memberActor) pulse(news bool) {
	meta, _ := a.leaders.of(metaGroup, a.now())
	rows := make([]pulseRow, 0, 16) // on the stack, if that is enough
	led, offset := make([]*replica.Report, 0, 16), int64(0)
	for i := range a.reports {
		r := &a.reports[i]
		if r.Group != metaGroup {
			offset += int64(r.View.Applied)
		}
		if leads(&r.View) {
			led = append(led, r)
		}
	}
	a.pulseRate.beginRound(a.m, &a.topo, &a.neighbours, a.reports)
	for _, p := range a.kept {
		due, slow, full := a.pulseRate.dueFor(a.neighbour(p.Node), a.beats)
		if !due {
			a.m.links.Flush(p.Node)
			continue
		}
		out := pulse{repl: a.m.self.Load().Repl, clock: a.m.sys.NowMillis(), topo: a.topo.Version, origins: a.m.origins, rows: rows}
		out.offset, out.slow = offset, slow
		for _, r := range led {
			row := pulseRow{group: r.Group, term: r.View.Term}
			if r.View.Version == r.View.Committed {
				row.highest = r.Config.Highest
				for _, m := range r.Config.Members {
					if m.Node == p.Node {
						row.yours = m.Replica
					}
				}
			}
			if p.Node == meta || full { // the other nodes need them for CLUSTER MOVES only
				row.members = a.pulseRate.shownMembers(r.Group, r.Config.Members)
			}
			out.rows = append(out.rows, row)
		}
		rows = out.rows[:0]
		if news || slow {
			a.m.links.Send(p.Node, peer.Pulse, out.encode())
			continue
		}
		a.m.links.Flush(p.Node) // if nothing has left since the last pulse
		a.m.links.Queue(p.Node, peer.Pulse, out.encode())
	}
}

// partTime is the time for which a node that is no longer a member is still informed about its removal.
const partTime = 5 * time.Second

// neighbours are the other nodes.
type neighbours struct {
	known map[raft.NodeID]*neighbour
	kept  []peer.Address // the nodes to which this node keeps connections

	pulseRate pulseRate
	search    search
	audience  broadcast.Audience // as the server knows it
}

// neighbour is another node that is or was a member.
type neighbour struct {
	address string        // for other nodes; "": not known yet
	life    uint64        // the run of the node that told this one its address; 0: the address is from the topology
	until   time.Duration // the end of the connections, unless the node is still needed
	heard   time.Duration // when its last pulse came; 0: none has come
	offset  int64         // the sum of the applied indexes of its replicas
	clock   int64         // its wall clock minus this node's Elapsed, in nanoseconds
	linked  bool          // there is a connection to it
	links   uint64        // number of connections to it so far
	led     []raft.Group  // the shards that it led when it sent its last pulse
	origins uint32        // see hashOrigins

	neighbourRate
	sentinelPort int // see hearSentinelPort

	settings heardSettings
}

// neighbour returns the record of another node, and creates it if there is none.
func (n *neighbours) neighbour(id raft.NodeID) *neighbour {
	if n.known[id] == nil {
		n.known[id] = new(neighbour)
	}
	return n.known[id]
}

// keep keeps connections to all members. A removed node stays connected while a group on this node still names it, and
// a few seconds longer, so that it learns of its removal.
func (a *memberActor) keep() {
	if a.cloneCheck != nil {
		return
	}
	until := a.now() + partTime
	if a.topo.Version == 0 { // a node that joins keeps its first connections until the topology arrives
		for _, p := range a.kept {
			a.neighbour(p.Node).until = until
		}
	}
	for i := range a.topo.Members {
		m := &a.topo.Members[i]
		n := a.neighbour(m.ID)
		if n.until = until; n.life <= m.Life {
			n.address, n.life = m.Peer, 0
		}
	}
	for i := range a.reports {
		for _, m := range a.reports[i].Config.Members {
			if n := a.known[m.Node]; n != nil && n.address != "" {
				n.until = until
			}
		}
	}
	all := make([]peer.Address, 0, len(a.known))
	for id, n := range a.known {
		if n.until <= a.now() {
			delete(a.known, id)
			a.m.admission.use(func(g *admission) { g.Forget(id) })
		} else if id != a.self() {
			all = append(all, peer.Address{Node: id, Peer: n.address})
		}
	}
	slices.SortFunc(all, func(x, y peer.Address) int { return topology.Compare(x.Node, y.Node) })
	a.connect(all)
	if w := a.m.watch.Load(); w != nil && a.watched != a.topo.Version {
		a.watched = a.topo.Version
		t := a.topo
		w.SetTopology(&t)
	}
}

// introduce connects a node without a topology to the members that another node has named.
func (a *memberActor) introduce(members []peer.Address) {
	for _, p := range members {
		n := a.neighbour(p.Node)
		n.until = a.now() + partTime
		if n.life == 0 { // if the node has sent its address itself, that one is newer
			n.address = p.Peer
		}
	}
	a.keep()
}

// greet records the address of a node that has connected to this one or has answered it. The topology may lack this
// address if it is old or empty. But the node may lead a group with a replica here, and this replica cannot answer
// without a connection. If all nodes have new addresses, no group can elect a leader before the nodes have learned the
// addresses in this way. A node that was forgotten while it was down learns of its removal from the answers.
func (a *memberActor) greet(who *peer.Identity) {
	m, none := a.topo.Member(who.Node), [20]byte{}
	if who.Repl == none || who.Repl != a.m.self.Load().Repl || who.Node == a.self() {
		return
	}
	if m != nil && m.Life >= who.Life {
		if n := a.known[who.Node]; n != nil && m.Life == who.Life {
			n.life = 0 // a copy may have answered while this process could not
		}
		return
	}
	n := a.neighbour(who.Node)
	n.address, n.life, n.until = who.Peer, who.Life, a.now()+partTime
	if !slices.Contains(a.kept, peer.Address{Node: who.Node, Peer: who.Peer}) {
		a.keep()
	}
}

// tellRemoved informs a replica of this node that the leader of its group has removed it, or that its addition was never
// committed. A learner would not notice, because it sends nothing to which the group could answer. A replica whose
// group has split without it learns in the same way which node it can ask about its entries.
func (a *memberActor) tellRemoved(from raft.NodeID, r *pulseRow) {
	if r.highest == 0 {
		return
	}
	self := a.reports[r.group].View.Self
	overwritten := raft.Term(self>>16) < r.term // a leader of a later term has committed without it
	if self == 0 && !a.outlives(r.group) || self != 0 && (self == r.yours || self > r.highest && !overwritten) {
		return
	}
	fence := raft.Fence{Repl: a.m.self.Load().Repl, Group: r.group}
	if a.m.cfg.InMemory() {
		if fence.Branch = raft.BranchOf(r.term); fence.Branch != a.reports[r.group].Standing.Branch {
			return // each branch gives the same ids again
		}
	}
	gone := raft.Message{Kind: raft.MsgGone, Fence: fence, To: self, Node: from, Term: r.term, Subject: self}
	a.m.logs.host.Load().Receive(&gone)
}

// connect keeps connections to some nodes. One may greet this node before Start has set the links. Then the next
// publish connects to it.
func (a *memberActor) connect(all []peer.Address) {
	if a.m.linked.Load() && !slices.Equal(all, a.kept) {
		a.kept = all
		a.m.links.Keep(all)
	}
}

// addresses returns the addresses of all members for other nodes.
func (a *memberActor) addresses() []peer.Address {
	all := make([]peer.Address, len(a.topo.Members))
	for i := range all {
		m := &a.topo.Members[i]
		all[i] = peer.Address{Node: m.ID, Peer: a.latest(m)}
	}
	return all
}

// latest returns the address of a member for other nodes. If the member has a new address that the topology lacks, it returns that.
func (n *neighbours) latest(m *topology.Member) string {
	return cmp.Or(n.neighbour(m.ID).address, m.Peer)
}

// metaLeader returns the address of the meta group's leader, if another node leads it.
func (a *memberActor) metaLeader() string {
	id, known := a.leaders.of(metaGroup, a.now())
	if m := a.topo.Member(id); known && m != nil && id != a.self() {
		return a.latest(m)
	}
	return ""
}

// countedLinks count the messages that this node sends, for CLUSTER INFO.
type countedLinks struct {
	peer.Links
	sent atomic.Int64
}

// Send implements peer.Links.
func (l *countedLinks) Send(to raft.NodeID, kind peer.Kind, body []byte) {
	l.sent.Add(1)
	l.Links.Send(to, kind, body)
}

// Queue implements peer.Links.
func (l *countedLinks) Queue(to raft.NodeID, kind peer.Kind, body []byte) {
	l.sent.Add(1)
	l.Links.Queue(to, kind, body)
}

// QueueCopy implements peer.Copier.
func (l *countedLinks) QueueCopy(to raft.NodeID, kind peer.Kind, begin, end []byte) {
	if c, ok := l.Links.(peer.Copier); ok {
		l.sent.Add(1)
		c.QueueCopy(to, kind, begin, end)
		return
	}
	if len(begin) >= peer.Shared {
		begin = slices.Clone(begin)
	}
	l.QueueJoined(to, kind, begin, end)
}

// QueueParts implements peer.Lender.
func (l *countedLinks) QueueParts(to raft.NodeID, kind peer.Kind, parts [][]byte) {
	if lender, ok := l.Links.(peer.Lender); ok {
		l.sent.Add(1)
		lender.QueueParts(to, kind, parts)
		return
	}
	l.Queue(to, kind, slices.Concat(parts...))
}

// QueueWithHead is QueueParts for a caller that has the result of peer.HeadOfParts.
func (l *countedLinks) QueueWithHead(to raft.NodeID, head [peer.HeadBytes]byte, parts [][]byte) {
	type headLender interface {
		QueueWithHead(raft.NodeID, [peer.HeadBytes]byte, [][]byte)
	}
	if lender, ok := l.Links.(headLender); ok {
		l.sent.Add(1)
		lender.QueueWithHead(to, head, parts)
		return
	}
	l.QueueParts(to, peer.Kind(head[peer.HeadBytes-1]), parts)
}

// Congested implements peer.Gauge.
func (l *countedLinks) Congested(to raft.NodeID) bool { return peer.Congested(l.Links, to) }

// QueueJoined implements peer.Joiner.
func (l *countedLinks) QueueJoined(to raft.NodeID, kind peer.Kind, begin, end []byte) {
	l.sent.Add(1)
	peer.QueueJoined(l.Links, to, kind, begin, end)
}
