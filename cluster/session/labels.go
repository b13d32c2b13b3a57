package session

import "duva/cache"

// A label query, such as TS.MRANGE, reads all shards. On a standalone server and in a replicated cluster it is an
// ordinary read, like DBSIZE. In a sharded cluster, the node scatters it to the leaders, like a search.

const errLabelsQueued = errNoMulti + ": a label query needs all shards of the cluster; use a pipeline without MULTI"

// admitLabelQuery adds a label query to the round, or returns false if it has to wait for the next round.
func (s *Session) admitLabelQuery(r *Round, cmd *cache.Command, args [][]byte, seed uint64) bool {
	if s.sharded(r.routes) {
		return s.admitForNode(r, cmd, args, seed)
	}
	row, args := s.labelRow(s.db, cmd, args)
	if !s.admitData(r, row, args, seed) {
		return false
	}
	s.last = cmd
	return true
}

// labelRow returns the command and arguments that run a label query in a batch, with the user's key permissions.
func (s *Session) labelRow(db int, cmd *cache.Command, args [][]byte) (*cache.Command, [][]byte) {
	switch {
	case s.trusted():
		permissions, args := cutPermissions(args)
		if permissions == "" {
			return cmd, args
		}
		return cmd.LimitedTo(s.shared.Scripts.Rights(permissions).Readable(db, cmd, args)), args
	case s.bound:
		return cmd.LimitedTo(s.user.KeyFilterIn(db, cmd, args)), args
	}
	return cmd, args
}

// LabelPermissions returns the ACL rules that restrict a label query, or "" if there are none. It also returns the
// arguments as the client sent them, because another node may have forwarded the query.
func (s *Session) LabelPermissions(args [][]byte) (string, [][]byte) {
	switch {
	case s.trusted():
		return cutPermissions(args)
	case s.bound:
		return s.user.Permissions(), args
	}
	return "", args
}
