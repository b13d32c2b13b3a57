package session

import (
	"duva/cache"
)

// rename gives a command its name in the table. If clients must not use the name, it replies as for any unknown
// command, and returns false.
func (s *Session) rename(r *Round, args [][]byte) bool {
	if name := s.shared.Names.Resolve(args[0]); name != nil {
		args[0] = name
		return true
	}
	c := s.addOwn(r)
	cache.AppendUnknownCommand(&r.mine, args)
	c.To, c.refused = r.mine.Mark(), true
	s.last = nil
	if s.multi != nil {
		s.multi.aborted = true
	}
	return false
}
