package node

import (
	"encoding/binary"
	"time"
)

// With --replicated there is one shard, and the front of each node closes entries with the writes of its own clients. A follower submits
// its entries to the leader, which gives them its time and appends them. Each node recognizes its own entries when it applies them, as a
// leader does, and its clients get the replies from its own copy. So no reply travels, and pipelines stay pipelines.
//
//	follower: front --Submit--> leader: guests --Append--> the log
//	replies <-- follower's shard actor <--Apply-------------+
//
// An entry may only be appended in the term in which it was submitted. Terms never fall in a log. So when a node applies an entry of a later
// term, it knows that its older entries under way will never be applied, and submits their writes again. No write takes effect twice, and
// the log has to remember nothing for that.

// Submitter is the port of a replicated server, beside Cluster. Shard actors call it in their turns.
type Submitter interface {
	// Submit is Cluster.Propose on any node. leads reports whether this node leads the shard. The entry may only be appended in the term
	// that Submit returns. It ends as a proposal does, by Node.Declined, or without any news.
	Submit(id uint64, entry []byte, leads bool) (term uint64, ok bool)

	// Append is Cluster.Propose for the entry that another node has submitted in a term.
	Append(term, id uint64, entry []byte) bool

	// Decline tells that node that its entry will never be applied. end is Busy or DiskFull.
	Decline(to [20]byte, id uint64, end End)

	// Committed returns the commit index as far as this node knows it. Any goroutine may call it.
	Committed() uint64
}

const (
	// mostGuests limits the entries of other nodes that wait for the leader's shard actor, and those that it has passed on to its log. Each
	// node has two under way at most. Further ones are declined.
	mostGuests = 64

	// submitPatience is the time for which writes wait for a leader, and for the outcome of their entry. Then they fail.
	submitPatience = 5 * time.Second
)

// submission is an entry that another node has submitted.
type submission struct {
	from  [20]byte
	term  uint64
	entry []byte
}

// declined is the leader's refusal of an entry of this node.
type declined proposalEnded

func (submission) toShard() {}
func (declined) toShard()   {}

func (g *submission) id() uint64 { return binary.LittleEndian.Uint64(g.entry[8:]) }

// Replicated reports whether the node is part of a replicated server, which has all keys in one shard and looks like a server alone.
func (n *Node) Replicated() bool { return n.ports.Submitter != nil }

// Submitted passes on an entry that another node has given to Submitter.Submit. The node keeps the entry, and changes it. Any goroutine may
// call Submitted.
func (n *Node) Submitted(from [20]byte, term uint64, entry []byte) {
	if g := (submission{from, term, entry}); len(entry) >= entryHeader && !n.tellFromPeer(g) {
		n.ports.Submitter.Decline(from, g.id(), Busy)
	}
}

// Declined passes on a call of Submitter.Decline on the leader. Any goroutine may call it.
func (n *Node) Declined(id uint64, end End) { n.tellFromPeer(declined{id: id, end: end}) }

// tellFromPeer sends a message to the only shard actor, unless mostGuests wait for it.
func (n *Node) tellFromPeer(m shardMessage) bool {
	if n.fromPeers.Add(1) > mostGuests || !n.shardRefs[0].Tell(m) {
		n.fromPeers.Add(-1)
		return false
	}
	return true
}

// proposes reports whether the front closes entries.
func (f *front) proposes() bool { return f.leads || f.submits }

// sharded reports whether the node is a member of a cluster whose clients know that.
func (n *Node) sharded() bool { return n.ports.Cluster != nil && !n.Replicated() }

// proposeEntry passes an entry that the front has closed to the log, and reports whether it is on its way.
func (a *shardActor) proposeEntry(s *replicated, id uint64, entry []byte) bool {
	if !s.submits {
		return a.node.ports.Cluster.Propose(s.number, id, entry)
	}
	term, ok := a.node.ports.Submitter.Submit(id, entry, s.leads)
	for i := range s.entries {
		if e := &s.entries[i]; e.seed == id {
			e.term, e.until = term, a.node.sys.Elapsed()+submitPatience*time.Duration(1+len(entry)/(16*entryBytes))
		}
	}
	return ok
}

// receiveGuest handles an entry of another node. It waits while a transaction with watched keys needs a log without entries under way.
func (a *shardActor) receiveGuest(s *replicated, g submission) {
	a.node.fromPeers.Add(-1)
	if len(s.guests)+len(s.lobby) >= mostGuests {
		a.node.ports.Submitter.Decline(g.from, g.id(), Busy)
		return
	}
	s.lobby = append(s.lobby, g)
	if first := s.writes.first; first == nil || len(first.watches) == 0 {
		a.admitGuests(s)
	}
}

// admitGuests passes the waiting entries of other nodes to the log.
func (a *shardActor) admitGuests(s *replicated) {
	port, routes := a.node.ports.Submitter, a.node.shared.Routes()
	open := s.leads && routes != nil && routes.Shards[0].Led // a new cluster serves no client until its nodes have their copies
	for _, g := range s.lobby {
		s.clock = max(s.clock, a.node.now())
		binary.LittleEndian.PutUint64(g.entry, uint64(s.clock)) // so the times of entries never fall
		if !open || a.node.pauses.still() || !port.Append(g.term, g.id(), g.entry) {
			port.Decline(g.from, g.id(), Busy)
			continue
		}
		if s.guests == nil {
			s.guests = map[uint64][20]byte{}
		}
		s.guests[g.id()] = g.from
	}
	clear(s.lobby)
	s.lobby = s.lobby[:0]
}

// entryEnded handles the end of an entry that the log has not applied, whichever node has submitted it.
func (a *shardActor) entryEnded(s *replicated, id uint64, end End) {
	if s.submits && end == Elsewhere {
		end = Busy // the node submits the writes to the next leader
	}
	from, foreign := s.guests[id]
	delete(s.guests, id)
	switch {
	case end == Unclear && (foreign || s.submits): // a later term will tell
	case foreign:
		a.node.ports.Submitter.Decline(from, id, end)
	default:
		s.ended(id, end)
	}
}

// fence ends the entries under way from terms before that of an entry which is being applied.
func (f *front) fence(term uint64) {
	f.endSubmitted(Busy, func(e *proposal) bool { return e.term < term })
}

// endSubmitted ends some of the entries that the front has submitted.
func (f *front) endSubmitted(end End, chosen func(*proposal) bool) {
	for i := range f.entries {
		if e := &f.entries[i]; f.submits && e.parts.first != nil && chosen(e) {
			f.ended(e.seed, end)
		}
	}
}

// returnUnheld returns the batches that wait in the front of a follower which has lost its copy. Their sessions forward them to the leader.
func (a *shardActor) returnUnheld(s *replicated) {
	if routes := a.node.shared.Routes(); s.submits && !s.leads && routes != nil && !routes.Shards[0].Held {
		s.back.add(&s.writes)
		s.back.add(&s.reads)
	}
}

// giveUp ends the entries whose outcome has not become known in time, for example because the connection to the leader has lost them.
func (a *shardActor) giveUp(s *replicated) {
	if now := a.node.sys.Elapsed(); s.submits && s.front.writing() {
		s.endSubmitted(Unclear, func(e *proposal) bool { return e.until < now })
		a.advance(s)
		s.settled()
	}
}
