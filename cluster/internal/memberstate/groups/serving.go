package groups

import "duva/raft"

// Serving records from which entry on this node may serve a shard as its leader.
type Serving struct {
	term  raft.Term  // in which this node leads; 0: it does not lead
	from  raft.Index // all entries of earlier leaders are among those up to here
	leads bool       // these entries have been applied, so the server may serve the shard
}

// Leads reports whether the server may serve the shard.
func (s *Serving) Leads() bool { return s.leads }

// Note records the view of a replica, and reports whether the result of Leads has changed. timed reports whether
// the node knows the time by which keys expire.
func (s *Serving) Note(v *raft.View, timed bool) (changed bool) {
	if !Leads(v) {
		s.term = 0
	} else if s.term != v.Term {
		s.term, s.from = v.Term, v.Commit
	}
	before := s.leads
	s.leads = s.term != 0 && v.Applied >= s.from && timed
	return s.leads != before
}
