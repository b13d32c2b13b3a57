package raft

// A leader doesn't need its own disk for a while: it commits and applies the entries that a majority of the voters has
// stored, even if it isn't one of them. Once its disk counts as stalled, it refuses proposals, but still answers reads.
// An election would interrupt those until a majority has synced its votes and the new leader's first entry. So the
// leader only hands over if the other voters include a majority whose disks work. When the nodes share their storage,
// they usually don't.
//
// A follower doesn't know the state of its disk: it may be idle, or acknowledge entries without a sync. So it tries the
// disk with a synced Save as soon as its leader reports itself unfit. If that trial isn't over quickly, the follower
// reports itself unfit too, until a trial has taken less than DiskStall. Earlier releases run no trials, so their word
// is less reliable.

// trial is a follower's test of its disk. It is zero unless the leader is unfit.
type trial struct {
	seq    Seq  // of the latest Save
	began  Time // when that Save was ordered
	due    Time // the replica reports itself unfit from this time until it has passed
	passed bool
}

// trialReport is a stalled leader's knowledge of a peer's trial.
type trialReport struct {
	begun  Time // when the peer first answered during the stall, so that its trial had begun
	passed bool
}

// applyLimit returns the last entry that this replica's disk allows it to apply, once that entry is committed.
//
// A leader may run ahead of its disk, because its reads must see every committed entry, and would otherwise wait for
// the disk. Its log on disk is then merely shorter: it was durable before the election, and a leader never truncates.
// A follower's disk may still hold overwritten entries, which the caller could load and apply. A seal has to be durable
// too: see ChildStart.
func (m *Machine) applyLimit() Index {
	if m.role == Leader {
		return max(m.disk.durable, m.beforeSeal(m.log.last))
	}
	return m.disk.durable
}

// trialTime is how long a trial can run before the follower's messages reflect it. The delay keeps a healthy follower
// from looking unfit to a leader that hands over for another reason, such as a shutdown.
func (m *Machine) trialTime() Time { return m.cfg.Heartbeat / 2 }

// tryDisk starts a trial after a message from the leader, if one is needed. A result is valid for DiskStall.
func (m *Machine) tryDisk(leaderUnfit bool) {
	switch t := &m.trial; {
	case !leaderUnfit || m.cfg.Volatile || m.disk.full || !m.config().voter(m.self):
		*t = trial{}
	case t.seq > m.disk.saved || t.passed && m.now < t.began+m.cfg.DiskStall:
	default:
		if t.seq == 0 || t.passed {
			t.due = m.now + m.trialTime()
		}
		m.save().Sync = true
		t.seq, t.began, t.passed = m.disk.seq, m.now, false
	}
}

// endTrial records the result of a trial, if the Saves up to seq include it. It must run before disk.saved rises.
func (m *Machine) endTrial(seq Seq) {
	if t := &m.trial; m.disk.saved < t.seq && t.seq <= seq {
		t.passed = m.now < t.began+m.cfg.DiskStall
	}
}

// failsTrial reports whether this follower's disk has yet to pass a trial that is due.
func (m *Machine) failsTrial() bool {
	return m.trial.seq != 0 && !m.trial.passed && m.now >= m.trial.due
}

// followStall records when a leader's stall began. It runs at the end of each Step.
func (m *Machine) followStall() {
	l := &m.lead
	if !m.stalled() {
		l.stalledAt = 0
		return
	}
	if l.stalledAt == 0 {
		l.stalledAt, l.nextBeat = m.now, m.now // the heartbeat starts the trials
	}
	l.lenientUntil = m.now + stallMemory*m.cfg.DiskStall
}

// stallMemory is how long a leader stays lenient after a stall, in units of DiskStall. A slow disk seems to recover
// whenever a sync ends.
const stallMemory = 3

// leniency returns how much longer than ElectionMax a leader waits for a silent majority. If a stalled leader resigned
// after a brief pause, there might be no disks to elect the next one.
func (m *Machine) leniency() Time {
	if m.stalled() || m.now < m.lead.lenientUntil {
		return m.grace + m.cfg.DiskStall
	}
	return m.grace
}

// noteTrial learns the state of a peer's trial from a HeartbeatResp. An AppendResp would not do, because it waits for
// the disk, and so its Unfit flag may be old. Writes are waiting, so the leader asks again as soon as the trial is due.
func (m *Machine) noteTrial(p *peer, msg *Message) {
	switch since := m.lead.stalledAt; {
	case since == 0 || msg.Round != p.round || p.roundSent < since:
		return
	case p.trial.begun < since:
		p.trial = trialReport{begun: m.now}
	default:
		p.trial.passed = !msg.Unfit && p.roundSent >= p.trial.begun+m.trialTime()
	}
	if due := p.trial.begun + m.trialTime(); p.roundSent < due {
		m.lead.nextBeat = min(m.lead.nextBeat, due)
	}
}

// outdone reports whether this leader's disk is stalled, and a majority has passed a trial since the stall began.
func (m *Machine) outdone() bool {
	since := m.lead.stalledAt
	if since == 0 {
		return false
	}
	able := 0
	for i := range m.lead.peers {
		if p := &m.lead.peers[i]; m.couldLead(p) && p.trial.passed && p.trial.begun >= since {
			able++
		}
	}
	return able > m.config().voters()/2
}
