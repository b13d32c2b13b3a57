package raft

import "slices"

// Machine is one replica of one group. It is a value that holds its own random state: Clone returns a copy, and two
// machines with an equal Hash behave alike from then on. It is not safe for concurrent use.
type Machine struct {
	cfg       Options
	fence     Fence
	node      NodeID
	life      uint64
	now       Time
	rng       uint64
	tombstone ReplicaID // ids up to this one never live here again

	replica // zero while there is none here

	disk       diskState
	ballot     ballot
	lead       leadership
	unanswered unanswered
	reads      readQueue
	transfer   transfer
	trial      trial

	electionAt Time // when a follower starts an election, or a candidate the next one
	contact    Time // when the last message from a leader came
	leaves     Time // the end of the time for which PeerLeaves counts
	stops      bool // see PeerStops
	leaderless Time // since when no leader is known
	voteTook   Time // how long the last vote since then has waited for the disk

	room       uint64 // see SetRoom
	sheds      bool   // see SetShedding
	grace      Time   // see SetGrace
	oldPeers   bool   // see SetOldPeers
	leaderDown bool   // the connection to the leader is lost
	knewLeader bool   // in this life, with Options.Guards

	out *Output // of the current Step
}

// replica is the part of a Machine that is reset when the replica is dropped.
type replica struct {
	self       ReplicaID
	role       Role // Follower stands for Learner too
	term       Term
	vote       ReplicaID
	leader     ReplicaID
	leaderNode NodeID
	led        Term // the last term in which this replica was leader

	log     entryLog
	configs []Configuration // the configuration at log.base or an earlier one, then those in the log
	commit  Index
	handed  Index // entries up to here were handed out in Output.Apply
	applied Index
	checked Index // the log equals that of the current term's leader up to here
	doubt   Doubt
	snap    snapshots
	heal    healing
	replay  replay
	custody custody
	lease   heldLease

	comparison  comparison
	odd         bool // see View.Odd
	asksRebuild bool // it is odd, and has got InRebuild

	discarded Index // a volatile leader has discarded the entries up to here
	goal      Index // see Progress
}

// New returns the machine of the replica that boot describes, or of a place without a replica.
func New(cfg Options, boot Boot) *Machine {
	m := &Machine{
		cfg: cfg.withDefaults(), fence: boot.Fence, node: boot.Node, life: boot.Life, now: boot.Now, rng: boot.Seed, tombstone: boot.Tombstone,
		replica: replica{self: boot.Self, term: boot.Hard.Term, vote: boot.Hard.Vote, doubt: boot.Doubt},
		contact: boot.Now, leaderless: boot.Now,
	}
	m.log.reset(boot.Floor)
	m.configs = append(append(m.configs, boot.Floor.Config), boot.Configs...)
	m.log.runs = append(m.log.runs, boot.Runs...)
	m.log.past = historyOf(boot.History, boot.Floor.Index, boot.Floor.Term)
	m.custody.bootedHalted = boot.Doubt.Kind == Votes
	m.log.last = max(boot.Hard.Last, boot.Floor.Index)
	m.log.first = m.log.last + 1
	if m.log.last > boot.Floor.Index {
		m.log.before = boot.Hard.Chain
	}
	m.commit = min(max(boot.Hard.Commit, boot.Floor.Index), m.log.last)
	if boot.Doubt.Kind == Tail && boot.Synced != 0 {
		m.custody.unsynced = Span{boot.Synced, m.commit}
	}
	m.handed, m.checked = boot.Floor.Index, m.commit
	m.disk.durable, m.disk.tail, m.disk.commit = m.log.last, m.log.last, m.commit
	m.snap.floor, m.snap.file, m.snap.installing = boot.Floor.Index, boot.Snap, boot.Snap != nil || boot.Leans
	m.snap.leans = boot.Leans
	m.unanswered.next = Never
	m.settle()
	return m
}

// settle sets the role of a machine that starts.
func (m *Machine) settle() {
	switch {
	case m.self == 0:
		m.role = Vacant
	case m.doubt.Kind == Votes:
		m.role = Halted
	default:
		m.role = Follower
	}
	m.resetElection()
}

// Step handles one event and fills out with the resulting work. It never blocks, and no input makes it panic.
func (m *Machine) Step(now Time, in *Input, out *Output) {
	out.reset()
	m.now = max(m.now, now)
	m.out = out
	m.trimLog()
	m.handle(in)
	m.emit()
	m.out = nil
}

func (m *Machine) handle(in *Input) {
	switch in.Kind {
	case InWake:
		m.wake()
	case InReceive:
		m.receive(&in.Receive)
	case InPropose:
		m.propose(in.Propose, in.Frees)
	case InRead:
		m.readAll(in.Read)
	case InChange:
		m.change(&in.Change)
	case InTransfer:
		m.transferTo(&in.Transfer)
	case InSaved:
		m.onSaved(in.Saved)
	case InApplied:
		m.onApplied(in.Applied)
	case InLoaded:
		m.onLoaded(&in.Loaded)
	case InSnap:
		m.onSnap(&in.Snap)
	case InPeer:
		m.onPeer(&in.Peer)
	case InDisk:
		m.onDisk(in.Disk)
	case InLease:
		m.lease.wanted = m.now + wantedFor
	default:
		m.handleLifeCycle(in)
	}
}

// handleLifeCycle handles the inputs that create, repair or drop the replica.
func (m *Machine) handleLifeCycle(in *Input) {
	switch in.Kind {
	case InRestart:
		m.restart(in.Restart)
	case InBirth:
		m.beBorn(in.Birth)
	case InInherit:
		m.inherit(in.Campaigns, in.History)
	case InCompare:
		m.beginComparison()
	case InRebuild:
		m.asksRebuild = m.odd
	case InDrop, InSupersede:
		m.drop(in)
	}
}

func (m *Machine) drop(in *Input) {
	if m.self != 0 && (in.Kind == InDrop || m.mayDelete(&in.Receive)) {
		m.vacate()
	}
}

// trimLog removes entries from memory, as far as the options ask for that.
func (m *Machine) trimLog() {
	if m.cfg.Volatile {
		m.discard()
	} else {
		m.trim(m.disk.tail, m.cfg.CacheBytes)
	}
	if m.cfg.Frugal {
		m.trim(m.unneeded(), 0)
	}
}

// unneeded returns the index up to which the entries are applied here, and are on all peers that answer. A peer whose connection is
// lost gets its entries from the log, if there is one.
func (m *Machine) unneeded() Index {
	to := min(m.disk.tail, m.applied)
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; m.answers(p) && p.state != restoring && (!p.down || m.cfg.Volatile) {
			to = min(to, p.match)
		}
	}
	return to
}

// wake handles all deadlines that have passed.
func (m *Machine) wake() {
	m.unanswered.expire(m)
	m.expireReads()
	if m.now >= m.transfer.deadline() {
		m.endTransfer()
	}
	if m.role == Leader {
		m.wakeLeader()
	} else if m.now >= m.electionAt {
		m.wakeFollower()
	}
}

// emit collects the work that follows from the new state.
func (m *Machine) emit() {
	if m.cfg.Volatile && m.role == Candidate { // no InSaved follows its own vote
		m.countVotes()
	}
	m.advanceCommit()
	m.followReplay()
	m.leaveIfRemoved()
	m.watchTransfer()
	m.sealWhenComplete()
	if m.role == Leader {
		m.followStall()
		m.advanceRebuilds()
		m.chooseSpares()
	}
	m.serveReads()
	m.feedAll()
	if m.role != Vacant && m.role != Halted && !m.snap.stateless() {
		if to := min(m.lastToApply(), m.applyLimit()); to > m.handed {
			m.out.Apply = Span{m.handed, to}
			m.handed = to
			m.pruneConfigs()
		}
		m.maybeCut()
	}
	m.advanceHalt()
	m.tendLease()
	m.saveCommit()
	m.finishSave()
	m.out.Wake = m.nextWake()
	m.out.View = m.View()
}

// send adds a copy of a message to the Output. It may leave when the Saves up to after, and the current term, vote and
// doubt, are durable. send completes msg first.
//
// Messages are long, so they are passed by reference: otherwise the frames of all callers had room for two, and each new
// goroutine that runs a Step had to enlarge its stack once more.
func (m *Machine) send(to ReplicaID, node NodeID, msg *Message, after Seq) {
	msg.Fence, msg.From, msg.To, msg.Node, msg.Life, msg.Term = m.fence, m.self, to, m.node, m.life, m.term
	msg.Doubt, msg.Unfit = m.doubt.Kind, m.unfit() || m.stops || m.failsTrial()
	after = max(after, m.disk.promised)
	if after <= m.disk.saved {
		after = 0
	}
	n := len(m.out.Send)
	m.out.Send = slices.Grow(m.out.Send, 1)[:n+1]
	o := &m.out.Send[n]
	o.To, o.Node, o.After, o.Message = to, node, after, *msg
}

func (m *Machine) reply(to *Message, msg *Message, after Seq) { m.send(to.From, to.Node, msg, after) }

// config returns the configuration in force, which is the last one in the log.
func (m *Machine) config() *Configuration { return &m.configs[len(m.configs)-1] }

// settledConfig returns the newest committed configuration.
func (m *Machine) settledConfig() *Configuration { return m.configAt(m.commit) }

// configAt returns the configuration that is in force at entry i, or the oldest known one if that is later.
func (m *Machine) configAt(i Index) *Configuration {
	k := len(m.configs) - 1
	for k > 0 && m.configs[k].Version > i {
		k--
	}
	return &m.configs[k]
}

func (m *Machine) nextWake() Time {
	at := min(m.unanswered.next, m.nextReadWake(), m.nextLeaseWake(), m.transfer.deadline())
	switch {
	case m.role == Leader && m.lead.catchUpAt != 0:
		at = min(at, m.lead.nextBeat, m.lead.catchUpAt)
	case m.role == Leader:
		at = min(at, m.lead.nextBeat)
	case m.role != Vacant && m.role != Halted:
		at = min(at, m.electionAt)
	}
	return max(at, m.now)
}

// View returns the state of the machine as others see it. Output.View holds the one after a Step.
func (m *Machine) View() View {
	v := View{
		Self: m.self, Role: m.role, Term: m.term, Leader: m.leader, Node: m.leaderNode, Vote: m.vote,
		Commit: m.commit, Applied: m.applied, Last: m.log.last, Durable: m.disk.durable, Floor: m.snap.floor,
		Version: m.config().Version, Committed: m.settledConfig().Version, Doubt: m.doubt.Kind,
		Refuses: m.disk.full || m.stalled(), Installing: m.snap.stateless(), Taking: m.snap.taking,
		Sealed: m.config().Sealed, Leans: m.snap.leans && m.role != Halted,
		Comparing: m.lead.compareAt != 0, Odd: m.odd, Disputed: m.comparison.disputed, Loading: m.loading(),
		Held: m.custody.failed, FollowerLease: m.lease.until,
	}
	if m.role == Follower && !m.config().voter(m.self) {
		v.Role = Learner
	}
	if m.halting() {
		v.Role = Halted
	}
	if m.role == Leader {
		v.Settled = m.settled()
		if !v.Sealed {
			v.Lease = m.leaseUntil()
		}
		v.Cramped = m.cramped()
		v.Taking = v.Taking || m.cfg.Volatile && m.streams()
	}
	return v
}

// Configuration returns the configuration in force.
func (m *Machine) Configuration() Configuration { return *m.config() }

// Bytes returns the size of the entries that the machine keeps in memory.
func (m *Machine) Bytes() int { return m.log.bytes }

// Entries returns the entries of s, and false if they are not all in memory. Entries that are not yet committed and
// durable always are. The slice belongs to the machine and is valid until the next Step.
func (m *Machine) Entries(s Span) ([]Entry, bool) {
	ents := m.log.slice(s.From, s.To)
	return ents, ents != nil
}

// random returns the next number of the machine's own generator (splitmix64).
func (m *Machine) random() uint64 {
	m.rng += 0x9e3779b97f4a7c15
	z := m.rng
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// whim reports whether the simulation's whim w strikes now.
func (m *Machine) whim(w Whims) bool { return m.cfg.Whims&w != 0 && m.random()%4 == 0 }

// leavesFor is the time for which a PeerLeaves event counts.
const leavesFor = 1000 * Millisecond

// resetElection starts a new election timeout of random length. A replica that would hand over the leadership at once waits
// until the others have had their turn. It still leads if none of them can.
//
// Candidates split the votes if they start while the request of the first one still waits for its disk. So the timeouts
// spread further on a slow disk.
func (m *Machine) resetElection() {
	m.electionAt = m.now + m.cfg.ElectionMin
	if (m.now < m.leaves || m.disk.full || m.odd || m.replay.slow) && !m.alone() {
		m.electionAt += m.cfg.ElectionMax
	}
	if span := max(m.cfg.ElectionMax-m.cfg.ElectionMin, 4*m.voteTook); span > 0 {
		m.electionAt += Time(m.random() % uint64(span))
	}
}
