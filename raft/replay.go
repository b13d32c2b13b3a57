package raft

// After a restart or a snapshot installation, a replica may need minutes to apply its log. It votes and stores entries
// in the meantime, but as a leader it could not serve anyone. So while the replay is slow, it counts as unfit: it
// campaigns later than the others, and offers them the leadership if it wins. It never refuses to lead, because it may
// have the only complete log.

// promptLap is the longest that a lap (see replay) may take for the replica to count as caught up.
const promptLap = 500 * Millisecond

// replay tracks a newly loaded state until it has caught up with the log. Because clients keep writing, it proceeds in
// laps, each of which applies the entries that were committed when the lap started. It is reset when a snapshot is
// installed.
type replay struct {
	goal      Index // the last entry of the current lap
	began     Time  // when the current lap started
	confirmed bool  // a leader had committed an entry in its term by then, so goal covers all acknowledged writes
	slow      bool  // this lap or the previous one took longer than promptLap
	done      bool
}

// followReplay ends a lap once its entries have been applied, and starts another if necessary.
func (m *Machine) followReplay() {
	r := &m.replay
	if r.done || m.role == Vacant {
		return
	}
	late := m.now > r.began+promptLap
	if m.applied < r.goal {
		r.slow = r.slow || late
		return
	}
	term, _ := m.log.term(m.commit)
	goal, confirmed := m.replayGoal(), m.leader != 0 && term == m.term
	switch {
	case r.confirmed && !late:
		*r = replay{done: true}
	case m.applied >= goal:
		*r = replay{done: confirmed}
	default:
		*r = replay{goal: goal, began: m.now, confirmed: confirmed, slow: r.slow && late}
	}
}

// replayGoal returns the last entry that is known to be committed. A volatile replica only counts the entries that it
// has, because its leader throttles writes for as long as it is unfit; see loadsStream.
func (m *Machine) replayGoal() Index {
	if m.cfg.Volatile {
		return m.beforeSeal(m.commit)
	}
	return m.beforeSeal(max(m.commit, m.goal))
}

// loading returns View.Loading. Only a leader can tell whether a log's last entries are committed. After Options.Unsure
// without a leader, it is enough to have applied the entries that are known to be committed.
func (m *Machine) loading() bool {
	switch {
	case m.role == Vacant || m.role == Halted:
		return false
	case m.snap.stateless():
		return true
	case m.replay.done:
		return false
	case m.leader == 0 && m.now >= m.leaderless+m.cfg.Unsure:
		return m.applied < m.beforeSeal(m.commit)
	}
	return m.applied < max(m.replayGoal(), m.beforeSeal(m.log.last))
}
