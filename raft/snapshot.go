package raft

// snapshots is the state of two snapshots: the replica's own newest one, and one that it receives. The caller owns the
// files; the machine handles only their names (SnapRef) and chunk numbers.
type snapshots struct {
	floor  Index    // index of the newest own snapshot: the log up to here may be deleted
	file   *SnapRef // that snapshot; nil: there is none yet
	cut    Cut      // see noteCut
	grown  int      // cost of the entries since the last snapshot was ordered
	taking bool
	leans  bool // the state at floor is in no file of this replica, but comes from its parent

	incoming   *SnapRef // the snapshot being received; nil: none
	history    []Run    // up to that snapshot
	source     Term     // of the leader that sends it
	received   uint32   // chunks below this one were handed out to be stored
	bytes      uint64   // of those chunks
	stored     uint32   // chunks below this one are stored
	finishing  bool     // all chunks are stored, and the file is being verified
	installing bool     // the log begins after it already, but the state machine has not loaded it yet
	shed       Index    // the state is dropped, and the next one must include this entry; 0: it is not
}

// believable reports whether r, which comes from outside, can be the name of a snapshot.
func believable(r *SnapRef) bool {
	return r != nil && r.Index > 0 && r.Index < maxIndex && r.Term > 0 && r.Term < maxTerm && r.Chunks > 0 &&
		len(r.Config.Members) <= MaxMembers && r.Config.Version <= r.Index
}

// maybeCut orders a snapshot when the log has grown enough. It contains the effects of all entries handed out so far,
// and of none that follow.
func (m *Machine) maybeCut() {
	least := uint64(m.cfg.SnapshotBytes)
	if m.snap.file != nil {
		least = max(least, m.snap.file.Bytes)
	}
	if uint64(m.snap.grown) >= least || m.whim(WhimEarlyCut) {
		m.orderCut()
	}
}

func (m *Machine) orderCut() {
	if m.snap.taking || m.snap.installing || m.snap.covers(m.handed) || m.handed > m.beforeSeal(m.handed) {
		return
	}
	if m.receivesCut() || m.halting() {
		return
	}
	i := m.handed
	term, ok := m.log.term(i)
	chain, known := m.log.chain(i)
	config := m.configAt(i)
	if !ok || !known || config.Version > i {
		return
	}
	ref := SnapRef{Index: i, Term: term, Chain: chain, Config: *config}
	m.snap.taking, m.snap.grown = true, 0
	m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapTake, Ref: ref})
}

func (m *Machine) onSnap(e *SnapEvent) {
	in := m.snap.incoming
	mine := in != nil && in.same(&e.Ref)
	switch {
	case m.role == Vacant || m.role == Halted:
	case e.Kind == SnapWanted && m.cfg.Volatile:
		m.beginStream(e.Ref.Sum)
	case e.Kind == SnapWanted:
		m.orderCut()
	case e.Kind == SnapDigested:
		m.onDigested(&e.Ref)
	case e.Kind == SnapSetAside:
		m.onSetAside(e.Ref.Index)
	case e.Kind == SnapTaken:
		m.onTaken(&e.Ref)
	case e.Kind == SnapStored && mine && e.Chunk == m.snap.stored && e.Chunk < m.snap.received:
		m.onStored(e.Last)
	case e.Kind == SnapComplete && mine && m.snap.finishing:
		m.install()
	case e.Kind == SnapInstalled && m.snap.installing && !m.snap.leans && m.snap.file.same(&e.Ref):
		m.onInstalled()
	case e.Kind == SnapFailed && e.Peer != 0:
		if p := m.peer(e.Peer); m.role == Leader && p != nil {
			p.rests = p.file != nil && p.file == m.snap.file
			if !p.rests {
				p.file = nil // send the newer snapshot instead
			}
		}
	case e.Kind == SnapFailed && mine:
		m.snap.incoming, m.snap.finishing = nil, false
	case e.Kind == SnapFailed:
		m.onCutFailed()
	}
}

// onCutFailed lets the peers that wait for the first snapshot of a child rest. Otherwise each failure would order the
// next attempt at once.
func (m *Machine) onCutFailed() {
	m.snap.taking = false
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		p.rests = p.rests || m.snap.leans && p.state == restoring
		if p.file == nil {
			p.endRebuild()
		}
	}
}

// onTaken records a new snapshot of this replica. It keeps the terms back to the snapshot before, so that the log can
// still serve a peer that lags a little.
func (m *Machine) onTaken(ref *SnapRef) {
	m.snap.taking = false
	term, ok := m.log.term(ref.Index)
	if !believable(ref) || !ok || term != ref.Term || m.snap.covers(ref.Index) || ref.Index > m.handed {
		return
	}
	m.log.past = m.historyUpTo(ref.Index)
	if old := m.snap.file; old != nil {
		m.log.rebase(old.point(m.self))
	}
	m.keepFile(*ref)
	s := m.save()
	s.snap = *ref
	s.Snap, s.History = &s.snap, m.log.past
}

func (m *Machine) keepFile(ref SnapRef) {
	m.snap.file, m.snap.floor = &ref, ref.Index
	m.noteCut(&ref)
	m.snap.leans = false
}

// feedFile sends snapshot chunks to a peer that needs entries which the log has deleted.
func (m *Machine) feedFile(p *peer) {
	if m.odd {
		return
	}
	if p.rests || p.file == nil && m.cfg.Volatile {
		return
	}
	if p.file == nil {
		if m.snap.file == nil || m.snap.file.Index < p.rebuild.index && p.rebuild.index <= m.handed {
			m.orderCut()
			return
		}
		if m.snap.taking { // the new file would replace this one during the transfer
			return
		}
		p.fed = m.now
		p.file = m.snap.file
		p.chunk = 0
		p.acked = 0
		p.waits = true
	}
	for p.chunk < min(p.file.Chunks, p.acked+uint32(m.cfg.ChunkWindow)) {
		chunk := Message{Kind: MsgSnapChunk, Snap: p.file, Chunk: p.chunk, Runs: m.historyUpTo(p.file.Index)}
		m.send(p.id, p.node, &chunk, 0)
		m.sendWithChunks(p, p.chunk)
		p.tip = tip{round: m.lead.round}
		p.chunk++
	}
}

// sendWithChunks turns the last message of the Output into a SnapSend.
func (m *Machine) sendWithChunks(p *peer, chunk uint32) {
	n := len(m.out.Send) - 1
	m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapSend, Ref: *p.file, Chunk: chunk, Out: m.out.Send[n]})
	m.out.Send = m.out.Send[:n]
}

// resumeAfter ends the transfer of a snapshot, and returns to sending entries.
func (p *peer) resumeAfter(match Index) {
	p.restored = p.file != nil
	p.state, p.file, p.next = probing, nil, match+1
	p.rebuild = rebuild{}
	p.rewind()
}

// onSnapChunk stores the next chunk of a leader's snapshot. If this log contains the snapshot's last entry already,
// only the commit index changes, and the entries after it stay.
func (m *Machine) onSnapChunk(msg *Message) {
	ref, s := msg.Snap, &m.snap
	if !believable(ref) || msg.Chunk >= ref.Chunks || ref.Term > msg.Term || !m.acceptLeader(msg) {
		return
	}
	if ref.Index < s.shed {
		m.refuse(msg)
		return
	}
	if ref.Index <= m.commit && !m.agrees(msg, ref.Index, ref.Term) {
		return
	}
	if m.canDoWithout(ref) {
		m.learnCommit(ref.Index)
		at := max(ref.Index, m.checked)
		m.checked = at
		m.reply(msg, &Message{Kind: MsgSnapResp, Granted: true, Match: at, Snap: ref}, m.durableAt(at))
		return
	}
	if s.installing || s.finishing && !s.incoming.same(ref) || !m.mayDelete(msg) {
		return
	}
	if s.incoming == nil || !s.incoming.same(ref) && (ref.Index > s.incoming.Index || s.source != msg.Term || ref.supersedes(s.incoming)) {
		mine := *ref
		s.incoming, s.received, s.stored, s.bytes = &mine, 0, 0, 0
		m.shedFor(ref)
	}
	if s.incoming.same(ref) {
		s.source, s.history = msg.Term, historyOf(msg.Runs, ref.Index, ref.Term)
	}
	if s.incoming.same(ref) && msg.Chunk == s.received {
		s.received++
		s.bytes += uint64(len(msg.Data))
		m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapStore, Ref: *s.incoming, Chunk: msg.Chunk, Data: msg.Data})
		return
	}
	m.reply(msg, &Message{Kind: MsgSnapResp, Snap: s.incoming, Chunk: s.stored}, 0)
}

func (m *Machine) onStored(last bool) {
	s := &m.snap
	s.stored++
	if s.stored == s.incoming.Chunks || last {
		s.finishing = true
		m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapFinish, Ref: *s.incoming})
	}
	m.sendToLeader(&Message{Kind: MsgSnapResp, Snap: s.incoming, Chunk: s.stored}, 0)
}

// sendToLeader sends a message to the leader, if this replica follows one.
func (m *Machine) sendToLeader(msg *Message, after Seq) {
	if m.leader != 0 && m.role == Follower {
		m.send(m.leader, m.leaderNode, msg, after)
	}
}

// install begins an empty log after the received snapshot, unless the log contains the snapshot's last entry.
func (m *Machine) install() {
	ref := m.snap.incoming
	m.snap.incoming, m.snap.finishing = nil, false
	if m.canDoWithout(ref) || m.role == Leader {
		return
	}
	m.role = Follower // a candidacy claims the log that is replaced here
	s := m.save()
	s.snap, s.Snap = *ref, &s.snap
	m.beginLogAt(ref.point(m.self))
	m.log.past, s.History = m.snap.history, m.snap.history
	m.custody = custody{}
	m.keepFile(*ref)
	m.snap.taking, m.snap.grown, m.snap.installing = false, 0, true
	m.snap.shed = 0
	m.replay = replay{}
	m.odd, m.asksRebuild, m.comparison.own = false, false, testimony{}
	m.out.Snap = append(m.out.Snap, SnapOrder{Kind: SnapInstall, Ref: *ref, After: m.disk.seq})
}

// beginLogAt replaces the log by an empty one after a committed point.
func (m *Machine) beginLogAt(p Point) {
	s := m.save()
	s.reset, s.Reset = p, &s.reset
	m.log.reset(p)
	m.configs = append(m.configs[:0], p.Config)
	m.commit, m.handed, m.checked = p.Index, p.Index, p.Index
	m.disk.restart(p.Index)
	m.markLast()
}

func (m *Machine) onInstalled() {
	m.snap.installing = false
	m.applied = m.snap.floor
	m.unanswered.settle(m)
	m.reads.look = true
	m.healed()
	m.sendToLeader(&Message{Kind: MsgSnapResp, Granted: true, Match: m.snap.floor, Snap: m.snap.file}, m.durableAt(m.snap.floor))
}

// onSnapResp continues a snapshot transfer, or returns to sending entries when the snapshot is installed.
func (m *Machine) onSnapResp(msg *Message) {
	p := m.answering(msg)
	if p == nil || p.state != restoring || msg.Match > m.log.last {
		return
	}
	switch {
	case msg.Granted:
		p.moved = true
		if p.doubt == NoDoubt && msg.Match > p.match {
			p.match = msg.Match
			m.noteProgress(p)
		}
		p.fed = m.now
		p.resumeAfter(msg.Match)
	case p.file == nil || msg.Snap == nil || !p.file.same(msg.Snap) || msg.Chunk > p.file.Chunks:
	case msg.Chunk > p.acked:
		p.fed, p.tip.round = m.now, m.lead.round
		p.acked = msg.Chunk
		p.chunk = max(p.chunk, msg.Chunk)
		p.waits = false
		p.moved = true
	case p.waits:
		p.acked, p.chunk, p.waits = msg.Chunk, msg.Chunk, false
	}
}

// onEvidence checks a contradiction that another replica has found, and halts if this replica can confirm it.
func (m *Machine) onEvidence(msg *Message) {
	if msg.Cut.Index != 0 {
		m.compareCut(msg)
		return
	}
	term, ok := m.log.term(msg.Prev)
	chain, known := m.log.chain(msg.Prev)
	if ok && known && term == msg.PrevTerm && chain != msg.Chain {
		m.halt(Evidence{Kind: ChainDiffers, Index: msg.Prev, Term: term, Peer: msg.From, Ours: chain, Theirs: msg.Chain})
	}
}
