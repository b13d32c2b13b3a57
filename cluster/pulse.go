package cluster

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"duva/raft"
)

// pulse is the news that a node sends to every other one up to 20 times a second, and at once after a change of a
// leader.
type pulse struct {
	repl    [20]byte   // id of the sender's cluster. A node that has just moved to another cluster still gets old pulses
	clock   int64      // the sender's wall clock, in Unix milliseconds
	topo    raft.Index // the version of the sender's topology
	offset  int64      // the sum of the applied indexes of the sender's replicas
	origins uint32     // see hashOrigins
	rows    []pulseRow // one for each group that the sender leads
	slow    bool       // the next one may come only after slowPeriod
}

// slowBit is set in the encoded version of the topology if a pulse is slow.
const slowBit raft.Index = 1 << 63

// slack returns the time by which the next pulse may be later than a beat.
func (p *pulse) slack() time.Duration {
	if p.slow {
		return slowPeriod
	}
	return 0
}

// pulseRow says that the sender leads a group. Highest and yours are 0 while a change of the group's members is under
// way.
type pulseRow struct {
	group   raft.Group
	term    raft.Term
	highest raft.ReplicaID // the highest id ever given in the group
	yours   raft.ReplicaID // the receiver's replica; 0: it has none
	members []raft.Member  // of the group; the leader of the meta group always gets them, the others once a second
}

const (
	pulseHead   = 20 + 8 + 8 + 8 + 4
	rowHead     = 4 + 8 + 8 + 8 + 1
	memberBytes = 8 + 20 + 1
)

func (p *pulse) encode() []byte {
	le := binary.LittleEndian
	size := pulseHead
	for i := range p.rows {
		size += rowHead + len(p.rows[i].members)*memberBytes
	}
	topo := p.topo
	if p.slow {
		topo |= slowBit
	}
	b := make([]byte, 0, size)
	b = append(b, p.repl[:]...)
	b = le.AppendUint64(le.AppendUint64(le.AppendUint64(b, uint64(p.clock)), uint64(topo)), uint64(p.offset))
	b = le.AppendUint32(b, p.origins)
	for i := range p.rows {
		r := &p.rows[i]
		b = le.AppendUint64(le.AppendUint32(b, uint32(r.group)), uint64(r.term))
		b = le.AppendUint64(le.AppendUint64(b, uint64(r.highest)), uint64(r.yours))
		b = append(b, byte(len(r.members)))
		for _, m := range r.members {
			b = append(le.AppendUint64(b, uint64(m.Replica)), m.Node[:]...)
			if m.Voter {
				b = append(b, 1)
			} else {
				b = append(b, 0)
			}
		}
	}
	return b
}

var errPulse = errors.New("a pulse has a wrong length")

func parsePulse(b []byte) (pulse, error) {
	le := binary.LittleEndian
	if len(b) < pulseHead {
		return pulse{}, errPulse
	}
	p := pulse{repl: [20]byte(b), clock: int64(le.Uint64(b[20:])), topo: raft.Index(le.Uint64(b[28:])), offset: int64(le.Uint64(b[36:])), origins: le.Uint32(b[44:])}
	p.topo, p.slow = p.topo&^slowBit, p.topo&slowBit != 0
	for b = b[pulseHead:]; len(b) > 0; {
		if len(b) < rowHead || len(b) < rowHead+int(b[rowHead-1])*memberBytes {
			return pulse{}, errPulse
		}
		r := pulseRow{group: raft.Group(le.Uint32(b)), term: raft.Term(le.Uint64(b[4:])), highest: raft.ReplicaID(le.Uint64(b[12:])), yours: raft.ReplicaID(le.Uint64(b[20:]))}
		count := int(b[rowHead-1])
		b, r.members = b[rowHead:], slices.Grow(r.members, count)
		for range count {
			r.members = append(r.members, raft.Member{Replica: raft.ReplicaID(le.Uint64(b)), Node: raft.NodeID(b[8:28]), Voter: b[28] == 1})
			b = b[memberBytes:]
		}
		p.rows = append(p.rows, r)
	}
	return p, nil
}

// leaders knows which node leads each group, from pulses and from this node's own replicas. It belongs to the member
// actor.
type leaders []lead // by group

// lead is the leader of a group in the highest term that this node knows. An older term never replaces it, so two nodes
// do not redirect a client back and forth.
type lead struct {
	term  raft.Term
	node  raft.NodeID
	until time.Duration // the end of the time for which this is certain, by actor.System.Elapsed
}

// leadTerm is the time for which a row of a pulse is valid.
const leadTerm = 300 * time.Millisecond

// heard notes that a node leads a group in a term, and reports whether this is news.
func (l leaders) heard(g raft.Group, term raft.Term, node raft.NodeID, now time.Duration) (news bool) {
	if int(g) >= len(l) || term < l[g].term {
		return false
	}
	news = l[g].node != node || l[g].term != term || now >= l[g].until
	l[g] = lead{term, node, now + leadTerm}
	return news
}

// prolong extends a lead that a slow pulse has just named.
func (l leaders) prolong(g raft.Group, term raft.Term, slack time.Duration) {
	if l[g].term == term {
		l[g].until += slack
	}
}

// resigned notes that a node has ceased to lead a group, and reports whether this is news.
func (l leaders) resigned(g raft.Group, node raft.NodeID) (news bool) {
	if l[g].node != node || l[g].until == 0 {
		return false
	}
	l[g].until = 0
	return true
}

// lost notes that a node cannot be reached any more, and reports whether this is news. If the node is alive, its next
// pulse names the groups that it leads.
func (l leaders) lost(node raft.NodeID) (news bool) {
	for g := range l {
		news = l.resigned(raft.Group(g), node) || news
	}
	return news
}

// of returns the leader of a group, or false if none is known at the time now.
func (l leaders) of(g raft.Group, now time.Duration) (raft.NodeID, bool) {
	return l[g].node, now < l[g].until
}
