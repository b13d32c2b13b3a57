package session

import "duva/cache"

// open returns the row and the arguments with which a command runs whose options may have patterns of keys, or the error. Such
// patterns are not possible in a cluster, because the keys are in many shards.
func (s *Session) open(db int, cmd *cache.Command, args [][]byte, routes *Routes) (row *cache.Command, fault string) {
	option := cmd.Patterns(args)
	switch {
	case option == "":
		return cmd, ""
	case s.sharded(routes):
		return nil, cache.ErrorOfPatterns(option)
	case s.bound && !s.user.AllowsAllKeysIn(db, cmd):
		return nil, "ERR " + option + " option of SORT denied due to insufficient ACL permissions."
	}
	return cmd.Open, ""
}

// admitPatterns adds such a command to the round, or returns false if it has to wait for the next round.
func (s *Session) admitPatterns(r *Round, cmd *cache.Command, args [][]byte, seed uint64) bool {
	row, fault := s.open(s.db, cmd, args, r.routes)
	if fault != "" {
		s.refuse(r, cmd, fault)
		return true
	}
	return s.admitData(r, row, args, seed)
}

// refusesPatterns refuses a command for another node if the user may not use its patterns, and reports whether it has.
// That node does not know the user.
func (s *Session) refusesPatterns(r *Round, cmd *cache.Command, args [][]byte) bool {
	if cmd.Scope != cache.ScopePatterns {
		return false
	}
	_, fault := s.open(s.db, cmd, args, r.routes)
	if fault != "" {
		s.refuse(r, cmd, fault)
	}
	return fault != ""
}
