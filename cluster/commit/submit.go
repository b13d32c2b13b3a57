package commit

import (
	"slices"

	"duva/cluster/commit/entry"
)

// With Ports.Submits, every node's Pipeline builds entries from its own clients' writes. A follower submits its entries
// to the leader, which appends them to the log. The follower recognizes them when it applies them, and answers its
// clients. So replies never cross the network, and a client's pipeline is not split up.
//
//	follower: Pipeline --Log.Propose--> leader: Receive --Cluster.Append--> the log
//	replies <-- follower: Apply <----------------------------------------------+
//
// An entry may only be appended in the term in which it was submitted, and terms never decrease in a log. So when a
// node applies an entry from a later term, it knows that its older in-flight entries will never be applied, and it
// resubmits their writes. No write takes effect twice, and the log needs no deduplication state.

// MostGuests is the maximum number of forwarded entries ("guests") that a leader holds for other nodes. Any more are
// declined. Each node has at most UnderWay entries in flight.
const MostGuests = 64

// Submission is an entry that another node submitted in a given term. Data contains at least the entry's prefix.
type Submission struct {
	From [20]byte
	Term uint64
	Data []byte
}

// Receive accepts another node's entry. The entry's timestamp will be replaced with this leader's. The entry is queued
// while a transaction with watched keys is waiting for the log to drain.
func (p *Pipeline) Receive(s Submission) {
	if len(p.forwarded)+len(p.forwardQueue) >= MostGuests {
		p.Cluster.Decline(s.From, entry.ID(s.Data), Busy)
		return
	}
	p.forwardQueue = append(p.forwardQueue, s)
	if first := p.writes.first; first == nil || first.Sender.Watches() == 0 {
		p.appendForwarded()
	}
}

// appendForwarded passes the queued entries from other nodes to the log.
func (p *Pipeline) appendForwarded() {
	if len(p.forwardQueue) == 0 || p.awaitsRewind() {
		return
	}
	taken := 0
	for ; taken < len(p.forwardQueue) && !p.awaitsLong(); taken++ {
		s := p.forwardQueue[taken]
		id := entry.ID(s.Data)
		p.retime(s.Data)
		if !p.leads || p.Env.Paused() || !p.Cluster.Append(s.Term, id, s.Data) {
			p.Cluster.Decline(s.From, id, Busy)
			continue
		}
		if p.forwarded == nil {
			p.forwarded = map[uint64][20]byte{}
		}
		p.forwarded[id] = s.From
	}
	p.forwardQueue = slices.Delete(p.forwardQueue, 0, taken)
}

// GiveUp times out the submitted entries whose outcome is still unknown, for example because they were lost on the way
// to the leader. It reports whether any submitted entry was in flight.
func (p *Pipeline) GiveUp() bool {
	submitted, now := p.Submits && p.proposing(), p.Env.Elapsed()
	p.endSubmitted(Unclear, func(e *proposal) bool { return e.deadline < now })
	return submitted
}

// Reset tells the Pipeline that a snapshot is replacing the keyspace. The snapshot may or may not include the submitted
// entries, so their outcome is unknown.
func (p *Pipeline) Reset() {
	p.endSubmitted(Unclear, func(*proposal) bool { return true })
	p.back.add(&p.sliced) // these paused reads were confirmed for the old keyspace, so they must start over
	p.index = 0
	p.Texts = entry.Texts{}
	p.forgetClock()
}

// fence aborts the entries that were submitted before term, which is the term of the entry being applied.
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
