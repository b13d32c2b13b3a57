package raft

import "slices"

// Clone returns an independent copy. It shares only memory that never changes: data of entries, members of
// configurations, names of snapshots.
func (m *Machine) Clone() *Machine {
	c := *m
	c.configs = slices.Clone(m.configs)
	c.log.runs = slices.Clone(m.log.runs)
	c.log.ents = slices.Clone(m.log.ents)
	c.log.chains = slices.Clone(m.log.chains)
	c.disk.marks = slices.Clone(m.disk.marks)
	c.ballot.answers = slices.Clone(m.ballot.answers)
	c.lead.peers = slices.Clone(m.lead.peers)
	c.unanswered.list = slices.Clone(m.unanswered.list)
	c.reads.list = slices.Clone(m.reads.list)
	c.transfer.postponed = slices.Clone(m.transfer.postponed)
	return &c
}

// Hash returns a digest of the whole state except the options. Two machines with equal options and an equal Hash
// behave alike from then on, unless the digests of different states collide (2^-64).
func (m *Machine) Hash() uint64 {
	h := digest(startChain)
	h.bytes(m.fence.Repl[:])
	h.add(uint64(m.fence.Group), uint64(m.fence.Branch), m.life, uint64(m.now), m.rng)
	h.bytes(m.node[:])
	h.add(uint64(m.self), uint64(m.tombstone), uint64(m.role), uint64(m.term), uint64(m.vote), uint64(m.leader))
	h.bytes(m.leaderNode[:])
	h.add(uint64(m.led), uint64(m.commit), uint64(m.handed), uint64(m.applied), uint64(m.checked), uint64(m.discarded))
	h.add(uint64(m.goal), m.snap.bytes, uint64(m.grace))
	h.flags(m.leaderDown)
	h.custody(m)
	h.leases(m)
	h.doubt(&m.doubt)
	h.add(uint64(m.electionAt), uint64(m.contact), uint64(m.leaves), uint64(m.leaderless), uint64(m.voteTook), uint64(m.heal.goal), uint64(m.heal.term))
	h.flags(m.stops, m.sheds, m.trial.passed)
	h.add(uint64(m.trial.seq), uint64(m.trial.began), uint64(m.trial.due))
	h.add(m.room)
	h.configs(m.configs)
	h.log(&m.log)
	h.disk(&m.disk)
	h.ballot(&m.ballot)
	h.lead(&m.lead)
	h.requests(m)
	h.snapshots(&m.snap)
	h.comparison(&m.comparison)
	h.flags(m.odd, m.asksRebuild)
	h.add(uint64(m.replay.goal), uint64(m.replay.began))
	h.flags(m.replay.confirmed, m.replay.slow, m.replay.done)
	return uint64(h)
}

type digest uint64

func (h *digest) add(vs ...uint64) {
	for _, v := range vs {
		*h = digest(mix(uint64(*h)+0x9e3779b97f4a7c15, v))
	}
}

func (h *digest) flags(bs ...bool) {
	v := uint64(1)
	for _, b := range bs {
		v <<= 1
		if b {
			v |= 1
		}
	}
	h.add(v)
}

func (h *digest) bytes(b []byte) {
	h.add(uint64(len(b)))
	for ; len(b) >= 8; b = b[8:] {
		h.add(readUint64(b))
	}
	for _, c := range b {
		h.add(uint64(c))
	}
}

func (h *digest) doubt(d *Doubt) {
	h.add(uint64(d.Kind), uint64(d.From), uint64(d.To))
	h.bytes([]byte(d.Cause))
}

func (h *digest) configs(cs []Configuration) {
	h.add(uint64(len(cs)))
	for i := range cs {
		h.config(&cs[i])
	}
}

func (h *digest) config(c *Configuration) {
	h.add(uint64(c.Version), uint64(c.Highest), uint64(len(c.Members)))
	h.flags(c.Sealed)
	for i := range c.Members {
		v := &c.Members[i]
		h.add(uint64(v.Replica))
		h.bytes(v.Node[:])
		h.flags(v.Voter)
	}
}

func (h *digest) log(l *entryLog) {
	h.add(uint64(len(l.runs)), uint64(l.base.Index), uint64(l.base.Term), l.base.Chain, uint64(l.last), uint64(l.first), l.before, uint64(l.bytes))
	for _, r := range l.runs {
		h.add(uint64(r.Term), uint64(r.First))
	}
	for i := l.head; i < len(l.ents); i++ {
		e := &l.ents[i]
		h.add(uint64(e.Index), uint64(e.Term), uint64(e.Sum), uint64(e.Kind), uint64(len(e.Data)), l.chains[i])
	}
}

func (h *digest) disk(d *diskState) {
	h.add(uint64(d.seq), uint64(d.saved), uint64(d.promised), uint64(d.durable), uint64(d.waiting), uint64(d.tail), uint64(d.tailBytes), uint64(len(d.marks)))
	for _, mk := range d.marks {
		h.add(uint64(mk.seq), uint64(mk.last))
	}
	h.flags(d.stalled, d.full)
}

func (h *digest) ballot(b *ballot) {
	h.add(uint64(b.number), uint64(len(b.answers)))
	for _, a := range b.answers {
		h.add(uint64(a.from), a.life, uint64(a.word))
	}
	h.add(uint64(len(b.unsure)))
	for _, a := range b.unsure {
		h.add(uint64(a.Replica), a.Life)
	}
	h.flags(b.newer, b.refused)
}

func (h *digest) lead(l *leadership) {
	h.add(uint64(l.noop), uint64(l.since), uint64(l.nextBeat), uint64(l.round), uint64(l.quorum), uint64(l.quorumSent), uint64(l.reached), uint64(l.progress), uint64(l.offerAt), uint64(len(l.peers)))
	h.add(uint64(l.catchUpAt), uint64(l.caughtUp), uint64(l.compareAt), uint64(l.oddSince), uint64(l.stalledAt))
	h.add(uint64(l.lenientUntil))
	h.flags(l.noLease)
	for _, t := range l.sent {
		h.add(uint64(t))
	}
	for i := range l.peers {
		h.peer(&l.peers[i])
	}
}

func (h *digest) peer(p *peer) {
	h.add(uint64(p.id), p.life, uint64(p.doubt), uint64(p.state), uint64(p.loads), uint64(p.match), uint64(p.next), uint64(p.flying),
		uint64(p.beats), uint64(p.patience), uint64(p.told), uint64(p.round), uint64(p.roundSent), uint64(p.goal), uint64(p.goalAt), uint64(p.chunk), uint64(p.acked))
	h.add(uint64(p.heard), uint64(p.fed), uint64(p.streamAt))
	h.add(uint64(p.tip.index), uint64(p.tip.term), p.tip.chain, uint64(p.tip.round))
	h.bytes(p.node[:])
	for _, i := range p.flight[:p.flying] {
		h.add(uint64(i))
	}
	h.add(p.room, uint64(p.long), uint64(p.trial.begun))
	h.flags(p.voter, p.lost, p.waits, p.moved, p.caught, p.offered, p.rests, p.unfit, p.again, p.full)
	h.add(uint64(p.lag.fed), uint64(p.lag.told), uint64(p.lag.asked), uint64(p.lag.round), uint64(p.lag.late), uint64(p.lag.waited))
	h.flags(p.lag.spare, p.down, p.restored, p.trial.passed)
	h.file(p.file)
	h.testimony(&p.testimony)
	h.add(uint64(p.rebuild.asked), uint64(p.rebuild.index), uint64(p.rebuild.holdUntil))
}

func (h *digest) leases(m *Machine) {
	own, l := &m.lease, &m.lead.leases
	h.add(uint64(own.until), uint64(own.term), uint64(own.commit), uint64(own.returned), uint64(own.wanted))
	h.add(uint64(own.askAt), uint64(l.since), uint64(l.until), uint64(l.ofRemoved), uint64(l.wake))
	h.stopwatch(&l.commits)
	for i := range m.lead.peers {
		g := &m.lead.peers[i].lease
		h.add(uint64(g.until), uint64(g.asked), g.life, uint64(g.trip), uint64(g.asksUntil))
		h.add(uint64(g.rest), uint64(g.restUntil), uint64(g.farther))
		h.stopwatch(&g.delay)
	}
}

func (h *digest) stopwatch(s *stopwatch) {
	h.add(uint64(s.index), uint64(s.began), uint64(s.mean), uint64(s.sampled))
}

// custody adds the state that has an effect only with Options.Guards.
func (h *digest) custody(m *Machine) {
	c := &m.custody
	h.add(uint64(c.unsynced.From), uint64(c.unsynced.To), uint64(c.orderedAt), uint64(c.retryAt))
	h.add(uint64(c.halt.Kind), uint64(c.halt.Index), uint64(c.halt.Term), uint64(c.halt.Peer))
	h.add(c.halt.Ours, c.halt.Theirs, uint64(m.disk.commit))
	h.flags(c.bootedHalted, c.ordered, c.failed, m.knewLeader, m.oldPeers, m.ballot.forgetful)
	for _, runs := range [][]Run{m.log.past, m.snap.history} {
		h.add(uint64(len(runs)))
		for _, r := range runs {
			h.add(uint64(r.Term), uint64(r.First))
		}
	}
}

func (h *digest) comparison(c *comparison) {
	h.add(uint64(c.term), uint64(c.number), uint64(c.index), c.order)
	h.flags(c.disputed)
	h.testimony(&c.own)
}

func (h *digest) testimony(t *testimony) { h.add(uint64(t.stage), t.digest, uint64(t.until)) }

func (h *digest) file(r *SnapRef) {
	if r == nil {
		h.add(0)
		return
	}
	h.add(uint64(r.Index), uint64(r.Term), r.Chain, r.Bytes, uint64(r.Chunks), r.Sum, r.State)
	h.config(&r.Config)
}

// requests adds the open requests of clients: proposals, reads, a transfer.
func (h *digest) requests(m *Machine) {
	h.add(uint64(m.unanswered.next), uint64(len(m.unanswered.list)))
	for _, p := range m.unanswered.list {
		h.add(p.id, uint64(p.of), uint64(p.index), uint64(p.term), uint64(p.until), uint64(p.replica))
	}
	q := &m.reads
	h.add(uint64(q.number), uint64(q.asked), uint64(q.open), uint64(q.want), uint64(len(q.list)))
	h.flags(q.look)
	for i := range q.list {
		r := &q.list[i]
		h.add(r.id, uint64(r.until), uint64(r.from), uint64(r.ask), r.life, uint64(r.need), uint64(r.index))
		h.bytes(r.node[:])
		h.flags(r.known)
	}
	t := &m.transfer
	h.flags(t.active, t.asked, t.sent, t.seals)
	h.add(t.id, uint64(t.to), uint64(t.term), uint64(t.until), uint64(t.holdAt), uint64(t.bytes), uint64(len(t.postponed)))
	for _, p := range t.postponed {
		h.add(p.ID, uint64(p.Sum), uint64(p.Term), uint64(len(p.Data)))
	}
}

func (h *digest) snapshots(s *snapshots) {
	h.add(uint64(s.floor), uint64(s.grown), uint64(s.source), uint64(s.received), uint64(s.stored))
	h.add(uint64(s.shed), uint64(s.cut.Index), s.cut.State)
	h.flags(s.taking, s.finishing, s.installing, s.leans)
	h.file(s.file)
	h.file(s.incoming)
}
