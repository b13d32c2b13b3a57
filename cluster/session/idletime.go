package session

import "duva/cache"

// IdleTimeCalls returns the calls of OBJECT IDLETIME in a round, also those of a transaction. It returns none for the
// session of another node, which asks for the idle time at this one.
func (s *Session) IdleTimeCalls(r *Round) (calls []*cache.Call) {
	for i := 0; s.asksIdle && !s.relay && i < len(r.calls); i++ {
		if c := &r.calls[i]; c.Cmd == s.shared.idleTime && c.by != own && len(c.Keys) == 1 {
			calls = append(calls, &c.Call)
		}
	}
	return calls
}
