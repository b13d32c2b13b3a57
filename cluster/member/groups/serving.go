package groups

import "duva/raft"

// Serving tracks when this node may start serving a shard as its leader.
type Serving struct {
	term  raft.Term  // the term in which this node leads; 0 if it doesn't
	from  raft.Index // all earlier leaders' entries are at or before this index
	leads bool       // the result of Leads
}

// Leads reports whether the server may serve the shard: it is the leader, has applied all earlier leaders' entries, and
// knows the cluster time.
func (s *Serving) Leads() bool { return s.leads }

// Note records a replica's view, and reports whether the result of Leads has changed. The timed argument says whether
// the node knows the cluster time, which it needs to expire keys.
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
