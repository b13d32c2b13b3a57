package commit

import (
	"slices"

	"duva/cluster/internal/commit/entry"
)

// With Ports.Submits, the Pipeline of each node closes entries with the writes of its own clients. A follower submits its entries to the
// leader, which appends them as guests. The follower recognizes them when they are applied, and answers its clients. So no reply travels, and
// a client's pipeline stays one.
//
//	follower: Pipeline --Log.Propose--> leader: Receive --Cluster.Append--> the log
//	replies <-- follower: Apply <----------------------------------------------+
//
// An entry may only be appended in the term in which it was submitted. Terms never fall in a log. So when a node applies an entry of a later
// term, it knows that its older entries under way will never be applied, and submits their writes again. No write takes effect twice, and
// the log has to remember nothing for that.

// MostGuests limits the entries of other nodes that a leader holds. Each node has UnderWay at most. Further ones are declined.
const MostGuests = 64

// Submission is an entry that another node has submitted in a term. Data has at least a header.
type Submission struct {
	From [20]byte
	Term uint64
	Data []byte
}

// Receive takes an entry of another node, and changes its time. The entry waits while a transaction with watched keys needs a log without
// entries under way.
func (p *Pipeline) Receive(s Submission) {
	if len(p.guests)+len(p.lobby) >= MostGuests {
		p.Cluster.Decline(s.From, entry.ID(s.Data), Busy)
		return
	}
	p.lobby = append(p.lobby, s)
	if first := p.writes.first; first == nil || first.Sender.Watches() == 0 {
		p.admitGuests()
	}
}

// admitGuests passes the waiting entries of other nodes to the log.
func (p *Pipeline) admitGuests() {
	if len(p.lobby) == 0 || p.awaitsRewind() {
		return
	}
	taken := 0
	for ; taken < len(p.lobby) && !p.awaitsLong(); taken++ {
		s := p.lobby[taken]
		id := entry.ID(s.Data)
		p.retime(s.Data)
		if !p.leads || p.Env.Paused() || !p.Cluster.Append(s.Term, id, s.Data) {
			p.Cluster.Decline(s.From, id, Busy)
			continue
		}
		if p.guests == nil {
			p.guests = map[uint64][20]byte{}
		}
		p.guests[id] = s.From
	}
	p.lobby = slices.Delete(p.lobby, 0, taken)
}

// GiveUp ends the submitted entries whose outcome has not become known in time, for example because the connection to the leader has lost
// them. It reports whether any submitted entry was under way.
func (p *Pipeline) GiveUp() bool {
	submitted, now := p.Submits && p.proposing(), p.Env.Elapsed()
	p.endSubmitted(Unclear, func(e *proposal) bool { return e.until < now })
	return submitted
}

// Reset notes that a snapshot replaces the keys. It may contain the submitted entries.
func (p *Pipeline) Reset() {
	p.endSubmitted(Unclear, func(*proposal) bool { return true })
	p.back.add(&p.sliced) // their confirmation was for the former keys
	p.index = 0
	p.Texts = entry.Texts{}
	p.forgetClock()
}

// fence ends the submitted entries from terms before that of an entry which is being applied.
func (p *Pipeline) fence(term uint64) {
	p.endSubmitted(Busy, func(e *proposal) bool { return e.term < term })
}

func (p *Pipeline) endSubmitted(end End, chosen func(*proposal) bool) {
	for i := 0; p.Submits && i < UnderWay; i++ {
		if e := &p.entries[i]; e.parts.first != nil && chosen(e) {
			p.abort(e.id, end)
		}
	}
}
