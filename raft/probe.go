package raft

// Heartbeats overtake entries and chunks, so their answers do not show that any data was lost: the link or the disk may
// just be slow. A leader therefore probes a peer that makes no progress, with an empty Append that follows the data on
// its connection and names the last entry in it. It repeats data only if the peer refuses that Append.

// tip is the end of the data that a leader has sent to a peer.
type tip struct {
	index Index // of the last entry; 0: no Append is in flight
	term  Term
	chain uint64
	round Round // the probes of later rounds have left after the data
}

// tipOf returns the tip after an Append.
func (m *Machine) tipOf(msg *Message) tip {
	t := tip{index: msg.Prev, term: msg.PrevTerm, chain: msg.Chain, round: m.lead.round}
	for i := range msg.Entries {
		e := &msg.Entries[i]
		t.index, t.term, t.chain = e.Index, e.Term, NextChain(t.chain, e)
	}
	return t
}

// probe finds out whether a peer has received all that was sent to it.
func (m *Machine) probe(p *peer) {
	p.beats = 0
	switch {
	case p.lost:
	case p.state == restoring && p.file != nil:
		m.sendProbe(p, tip{index: p.file.Index, term: p.file.Term, chain: p.file.Chain})
		if !m.cfg.Volatile { // it must not overtake chunks that wait for this replica's disk
			m.sendWithChunks(p, 0)
		}
	case p.state != restoring && p.tip.index != 0 && p.tip.index+1 >= p.next:
		p.lag.late = m.now + lateFor
		m.sendProbe(p, p.tip)
	default:
		p.rewind()
	}
}

func (m *Machine) sendProbe(p *peer, t tip) {
	m.send(p.id, p.node, &Message{
		Kind: MsgAppend, Round: m.lead.round, Prev: t.index, PrevTerm: t.term, Chain: t.chain, Commit: m.commit,
	}, 0)
}

// reconnect handles a new life or connection of a peer. Messages in flight may be lost, acknowledged entries are not.
func (m *Machine) reconnect(p *peer) {
	p.patience = 0
	if p.state == streaming {
		p.state, p.waits, p.flying = probing, true, 0
	}
	m.probe(p)
}

// lacksTip reports whether a refusal shows that the peer has not received the data that was last sent to it.
func (p *peer) lacksTip(refusal *Message) bool {
	end := p.tip.index
	if p.file != nil {
		end = p.file.Index
	}
	return refusal.Prev == end && refusal.Round > p.tip.round
}

// rewind gives up the messages in flight. The leader sends again from next, or from the first unacknowledged chunk.
func (p *peer) rewind() {
	p.flying, p.rests, p.tip = 0, false, tip{}
	if p.state != restoring {
		p.waits, p.state = false, probing
		return
	}
	p.waits, p.chunk = true, p.acked
	if p.file != nil { // the answer to any chunk tells how many of them the peer has
		p.chunk = min(p.acked, p.file.Chunks-1)
	}
}

// storesChunksFor reports whether an Append probes a snapshot that waits for this replica's disk. A refusal would make
// the leader repeat chunks that have arrived.
func (m *Machine) storesChunksFor(msg *Message) bool {
	s := &m.snap
	probes := s.incoming != nil && s.incoming.Index == msg.Prev && s.source == msg.Term
	return probes && (s.stored < s.received || s.finishing)
}
