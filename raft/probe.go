package raft

// Heartbeats overtake entries and chunks, so a heartbeat response doesn't prove that any data was lost: the link or the
// disk may just be slow. So when a peer makes no progress, the leader probes it with an empty Append, which follows the
// data on the same connection and refers to the last entry sent. The leader resends the data if the peer rejects that
// Append.

// tip is the end of the data that a leader has sent to a peer.
type tip struct {
	index Index // the last entry sent, or 0 after a rewind or a snapshot chunk
	term  Term
	chain uint64
	round Round // probes from later rounds were sent after the data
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

// probe finds out whether a peer has received all that was sent to it. If there is no tip to ask about, it rewinds.
func (m *Machine) probe(p *peer) {
	p.beats = 0
	switch {
	case p.lost:
	case p.state == restoring && p.file != nil:
		m.sendProbe(p, tip{index: p.file.Index, term: p.file.Term, chain: p.file.Chain})
		if !m.cfg.Volatile { // the probe must not overtake chunks that are still being read from our disk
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

// reconnect probes a peer that has restarted, or whose connection was lost or reopened, because messages in flight may
// have been lost.
func (m *Machine) reconnect(p *peer) {
	p.patience = 0
	if p.state == streaming {
		p.state, p.waits, p.flying = probing, true, 0
	}
	m.probe(p)
}

// lacksTip reports whether a rejection shows that the peer has not received the last data sent to it.
func (p *peer) lacksTip(refusal *Message) bool {
	end := p.tip.index
	if p.file != nil {
		end = p.file.Index
	}
	return refusal.Prev == end && refusal.Round > p.tip.round
}

// rewind treats the messages in flight as lost. The leader resends from p.next, or from the first unacknowledged chunk.
func (p *peer) rewind() {
	p.flying, p.rests, p.tip = 0, false, tip{}
	if p.state != restoring {
		p.waits, p.state = false, probing
		return
	}
	p.waits, p.chunk = true, p.acked
	if p.file != nil { // resend at least one chunk, because the response says how many chunks the peer has
		p.chunk = min(p.acked, p.file.Chunks-1)
	}
}

// storesChunksFor reports whether an Append is probing for a snapshot that this replica is still writing to disk.
// Rejecting it would make the leader resend chunks that have already arrived.
func (m *Machine) storesChunksFor(msg *Message) bool {
	s := &m.snap
	probes := s.incoming != nil && s.incoming.Index == msg.Prev && s.source == msg.Term
	return probes && (s.stored < s.received || s.finishing)
}
