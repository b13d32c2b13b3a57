package raft

// Progress describes how far a replica is behind its leader. View.Commit can't show that, because it never exceeds the
// replica's own log.
type Progress struct {
	Goal Index // the highest commit index that a leader has reported

	// The progress of the snapshot being received. Both are 0 if there is none, and Bytes is 0 for a stream.
	Received, Bytes uint64

	Shed bool // View.Installing is only true because the replica has dropped its state and is waiting for a stream
}

// Progress returns this replica's current progress.
func (m *Machine) Progress() Progress {
	p := Progress{Goal: max(m.goal, m.commit), Shed: m.snap.shed != 0}
	in := m.snap.incoming
	if in != nil && in.Index > m.commit {
		p.Goal, p.Received, p.Bytes = max(p.Goal, in.Index), m.snap.bytes, in.Bytes
	}
	return p
}

// noteGoal records the commit index in a leader's message. Safety does not depend on it.
func (m *Machine) noteGoal(msg *Message) {
	m.goal = max(m.goal, msg.Commit)
	if msg.Kind == MsgHeartbeat {
		m.goal = max(m.goal, msg.Prev)
	}
}

// goalFor returns Message.Prev for a heartbeat: the commit index if the peer is missing committed entries, and
// otherwise 0.
func (m *Machine) goalFor(p *peer) Index {
	if p.match >= m.commit {
		return 0
	}
	return m.commit
}
