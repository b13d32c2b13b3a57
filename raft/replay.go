package raft

// A replica that has started, or has got a snapshot, may need minutes to apply its log. It votes and stores entries
// meanwhile, but as a leader it would serve nobody. So it is unfit, campaigns after the others, and offers the
// leadership to them if it wins. It never refuses to lead, because it may have the only complete log.

// promptLap is the longest lap of a replica that has caught up.
const promptLap = 500 * Millisecond

// replay follows a new state until it has caught up. Clients keep writing, so it proceeds in laps: each lap applies
// the entries that were committed at its beginning. A new state begins with the zero value.
type replay struct {
	goal      Index // the last entry of the present lap
	began     Time  // of that lap
	confirmed bool  // a leader had committed an entry of its term by then, so goal covers all acknowledged writes
	slow      bool  // this lap or the one before has taken longer than promptLap
	done      bool
}

// followReplay ends a lap whose entries are applied, and begins the next one if necessary.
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

// replayGoal returns the last entry that is known to be committed. A volatile replica counts only those that it has,
// because its leader slows the writes for as long as it is unfit: see loadsStream.
func (m *Machine) replayGoal() Index {
	if m.cfg.Volatile {
		return m.beforeSeal(m.commit)
	}
	return m.beforeSeal(max(m.commit, m.goal))
}

// loading returns View.Loading. Only a leader can tell whether the last entries of a log are committed. After
// Options.Unsure without one, the state is as complete as it can get.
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
