package raft

// peerState is the way in which a leader sends to a peer.
type peerState uint8

const (
	probing   peerState = iota // the leader looks for the point where the logs part: one message at a time
	streaming                  // up to Window messages are unanswered
	restoring                  // the log has deleted entries that the peer needs: it gets a snapshot
)

// maxWindow is the highest Options.Window.
const maxWindow = 8

// narrowWindow limits the window while a long message is unanswered. So a wider one adds messages, but few bytes.
const narrowWindow = 2

// peer is a leader's knowledge of another member.
type peer struct {
	id    ReplicaID
	node  NodeID
	voter bool
	life  uint64 // the latest that has answered: answers of earlier lives do not count
	lost  bool   // gone for ever, or in Votes doubt: it must be replaced
	doubt DoubtKind
	unfit bool   // it cannot lead now
	full  bool   // its disk is full
	room  uint64 // see toldRoom
	down  bool   // its connection was lost, and it has not answered since
	again bool   // it has restarted, and must acknowledge match again: its disk may have been set back

	state  peerState
	waits  bool             // probing: a message is unanswered; restoring: the leader must learn how many chunks are stored
	loads  Index            // first of the entries that were ordered from the log; 0: none
	match  Index            // last entry that is durable there; 0 while the peer is in doubt
	next   Index            // next entry to send
	flight [maxWindow]Index // last entry of each unanswered message
	flying int              // number of unanswered messages
	long   Index            // last entry of the latest message with more than Options.AppendBytes / maxWindow

	moved     bool // it has acknowledged something since the last heartbeat
	beats     int  // heartbeats without progress although it lacks entries
	patience  Time // until when a long message may be on its way, so that it is not probed
	round     Round
	roundSent Time // when that round was sent

	goal   Index // the end of the log at goalAt: a learner that reaches it within an election timeout has caught up
	goalAt Time
	caught bool

	offered bool // this leader, whose disk is full, has offered it the leadership, but it did not take over

	file  *SnapRef // restoring: the snapshot; nil: there is none to send yet
	chunk uint32   // next one to send
	acked uint32   // chunks below this one are stored there
	rests bool     // the file could not be read: send nothing before the next probe

	restored bool // it has got a snapshot, and has not caught up since

	told Index // the last commit index that Options.Announce or an Append has sent
	lag  lagging

	lease grantedLease
	trial trialReport

	tip tip
	fed Time // when it last acknowledged new entries or chunks, or its stream began

	testimony testimony
	rebuild   rebuild

	// Only a volatile leader keeps these times.
	heard    Time // when it last answered, or became a peer
	streamAt Time // when its stream began or, without one, the earliest time for the next
}

// syncPeers makes a peer of every other member, and keeps the state of those that exist.
func (m *Machine) syncPeers() {
	m.keepLeasesOfRemoved()
	var peers []peer
	for _, v := range m.config().Members {
		if v.Replica == m.self {
			continue
		}
		p := peer{id: v.Replica, node: v.Node, next: m.log.last + 1, goal: m.log.last, goalAt: m.now, moved: true}
		if m.cfg.Volatile {
			p.heard = m.now
		}
		if old := m.peer(v.Replica); old != nil {
			p = *old
		}
		p.voter = v.Voter
		peers = append(peers, p)
	}
	m.lead.peers = peers
}

func (m *Machine) peer(id ReplicaID) *peer {
	for i := range m.lead.peers {
		if m.lead.peers[i].id == id {
			return &m.lead.peers[i]
		}
	}
	return nil
}

// answering returns the peer that has sent the answer msg, or nil if the answer does not count. It records a new life
// and the peer's doubt.
func (m *Machine) answering(msg *Message) *peer {
	if m.role != Leader || msg.Term != m.term {
		return nil
	}
	p := m.peer(msg.From)
	if p == nil || msg.Life < p.life {
		return nil
	}
	if msg.Life > p.life {
		if p.life != 0 {
			p.again = true
			m.reconnect(p)
		}
		p.life = msg.Life
	}
	p.doubt, p.unfit, p.down = msg.Doubt, msg.Unfit, false
	if m.cfg.Volatile {
		p.heard = m.now
	}
	if p.doubt != NoDoubt {
		p.match = 0
	}
	if p.lost {
		return nil
	}
	return p
}

// feedAll sends each peer the entries or chunks it lacks, as far as the windows allow.
func (m *Machine) feedAll() {
	if m.role != Leader {
		return
	}
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		for !p.lost && p.state != restoring && !m.withholds(p) && m.feed(p) {
		}
		m.repeatRound(p)
		if p.state == restoring && !p.lost {
			m.feedFile(p)
		}
		if commit := min(m.commit, p.match); commit > p.told && !p.lost && m.announcesTo(p) {
			p.told, p.lag.told = commit, m.now
			m.send(p.id, p.node, &Message{Kind: MsgHeartbeat, Round: m.lead.round, Commit: commit, Match: m.advertised(), Granted: true}, 0)
		}
	}
	m.nudgeTarget(false)
}

// feed sends one Append if there is something to send. It reports whether there may be more.
func (m *Machine) feed(p *peer) bool {
	if p.loads != 0 || p.state == probing && p.waits {
		return false
	}
	if m.holdsForRebuild(p) {
		return false
	}
	if p.state == streaming && (p.flying >= m.window(p) || p.next > m.log.last) {
		return false
	}
	prev := p.next - 1
	if _, ok := m.log.term(prev); !ok {
		p.state = restoring
		return false
	}
	chain, known := m.log.chain(prev)
	if !known || p.next <= m.log.last && p.next < m.log.first {
		p.loads = p.next
		m.out.Load = append(m.out.Load, LoadOrder{prev, m.cfg.AppendBytes})
		return false
	}
	m.sendAppend(p, chain, m.fitting(m.log.slice(prev, m.log.last)))
	return p.state == streaming
}

// window returns the most messages that a peer may leave unanswered.
func (m *Machine) window(p *peer) int {
	if p.long > p.match {
		return min(m.cfg.Window, narrowWindow)
	}
	return min(m.cfg.Window, maxWindow)
}

// fitting returns the first entries of ents that fit into one message, at least one.
func (m *Machine) fitting(ents []Entry) []Entry {
	bytes := 0
	for i := range ents {
		bytes += ents[i].cost()
		if i > 0 && (bytes > m.cfg.AppendBytes || m.whim(WhimShortAppend)) {
			return ents[:i]
		}
	}
	return ents
}

// beatBytes is the length of entries that a busy network and disk handle between two heartbeats. A longer message is probed later,
// which limits the repetitions for a peer that has no room for it.
const beatBytes = 512 << 10

func (m *Machine) sendAppend(p *peer, chain uint64, ents []Entry) {
	prev := p.next - 1
	term, _ := m.log.term(prev)
	msg := Message{
		Kind: MsgAppend, Round: m.lead.round, Prev: prev, PrevTerm: term, Chain: chain, Commit: m.commit, Entries: ents,
		Match: m.advertised(),
	}
	m.send(p.id, p.node, &msg, 0)
	p.tip = m.tipOf(&msg)
	if beats := costOf(ents) / beatBytes; beats > 0 {
		p.patience = max(p.patience, m.now+Time(beats)*m.cfg.Heartbeat)
	}
	if p.state == probing {
		p.waits = true
		return
	}
	if p.lag.fed = m.now; p.flying == 0 {
		p.lag.asked = m.now
	}
	p.next += Index(len(ents))
	p.told = min(m.commit, p.next-1)
	p.flight[p.flying] = p.next - 1
	p.flying++
	if costOf(ents) > m.cfg.AppendBytes/maxWindow {
		p.long = p.next - 1
	}
}

// onLoaded sends entries that were ordered from the log.
func (m *Machine) onLoaded(l *Loaded) {
	if m.role != Leader {
		return
	}
	good := m.genuine(l)
	for i := range m.lead.peers {
		p := &m.lead.peers[i]
		if p.loads != l.After+1 {
			continue
		}
		p.loads = 0
		switch {
		case p.next != l.After+1 || p.lost || p.state == restoring || p.state == probing && p.waits:
		case !good && l.After < m.snap.floor:
			p.state = restoring
		case good:
			m.sendAppend(p, l.Chain, m.fitting(l.Entries))
		}
	}
}

// genuine reports whether loaded entries are still part of this log, and the term before them is known. The log may
// have been truncated, or a snapshot taken, since they were ordered.
func (m *Machine) genuine(l *Loaded) bool {
	if _, ok := m.log.term(l.After); !ok {
		return false
	}
	for i := range l.Entries {
		e := &l.Entries[i]
		if t, ok := m.log.term(e.Index); !ok || e.Term != t || e.Index != l.After+1+Index(i) {
			return false
		}
	}
	return len(l.Entries) > 0
}

// onAppendResp updates a leader's knowledge of a follower's log.
func (m *Machine) onAppendResp(msg *Message) {
	p := m.answering(msg)
	if p == nil {
		return
	}
	m.roundAnswered(p, msg.Round)
	m.compareCut(msg)
	if m.role != Leader || msg.Match > m.log.last {
		return
	}
	if !msg.Granted {
		m.onRefused(p, msg)
		return
	}
	p.moved, p.again = true, p.again && msg.Match < p.match
	if p.land(msg.Match) {
		p.lag.asked = m.now
	}
	if msg.Match > p.match {
		p.fed = m.now
	}
	if msg.Match == m.log.last {
		p.patience = 0
	}
	if p.doubt == NoDoubt && msg.Match > p.match {
		p.match = msg.Match
		m.noteProgress(p)
	}
	p.next = max(p.next, msg.Match+1)
	if p.state == probing && msg.Match+1 >= p.next {
		p.stream()
	}
	if p.rebuilding() && p.file != nil && msg.Match == p.file.Index && msg.Unfit { // it had that entry before
		p.rewind()
		return
	}
	if p.file != nil && msg.Match >= p.file.Index {
		p.resumeAfter(msg.Match)
	}
}

// land removes the messages up to an acknowledged entry from those in flight, and reports whether there were any.
func (p *peer) land(match Index) bool {
	before := p.flying
	p.flying = 0
	for _, last := range p.flight[:before] {
		if last > match {
			p.flight[p.flying] = last
			p.flying++
		}
	}
	return p.flying < before
}

// stream ends the probing. If the peer has answered an earlier message, the last one is still in flight.
func (p *peer) stream() {
	p.state, p.waits = streaming, false
	if p.tip.index >= p.next {
		p.flight[0], p.flying, p.next = p.tip.index, 1, p.tip.index+1
	}
}

// onRefused finds the point where the logs part from the follower's runs, usually in a single exchange (an extension of
// the optimisation in Raft, section 5.3).
func (m *Machine) onRefused(p *peer, msg *Message) {
	if m.cfg.Volatile && msg.Commit > p.match {
		m.onShed(p, msg.Commit)
	}
	if p.state == restoring && p.lacksTip(msg) {
		p.rewind()
	}
	if p.again && len(msg.Runs) > 0 && msg.Prev <= p.match && msg.Match == msg.Prev {
		// It lacks an entry that it has acknowledged before its restart, so its disk was set back. It cannot notice
		// that by itself if its old log is just as long: see onHeartbeat.
		m.markLost(p.id)
		return
	}
	awaited := p.state == streaming || p.state == probing && (msg.Prev == p.next-1 || p.lacksTip(msg))
	if len(msg.Runs) == 0 || msg.Prev <= p.match || !awaited {
		return // a late answer to an earlier message
	}
	p.next = max(m.log.fork(msg.Runs, msg.Match), p.match) + 1
	p.rewind()
	p.moved = true
}

// noteProgress updates whether a learner keeps up: it must reach the current end of the log within an election timeout.
func (m *Machine) noteProgress(p *peer) {
	late := m.now-p.goalAt > m.cfg.ElectionMax
	if p.match >= p.goal {
		p.caught = !late
		p.restored = p.restored && late
		p.goal, p.goalAt = m.log.last, m.now
	} else if late {
		p.caught = false
	}
}
