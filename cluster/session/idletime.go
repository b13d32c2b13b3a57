package session

import "duva/cache"

// IdleTimeCalls returns the OBJECT IDLETIME calls in a round, including those in a transaction. It returns none if the
// client is another node, because that node wants only this node's local idle time.
func (s *Session) IdleTimeCalls(r *Round) (calls []*cache.Call) {
	for i := 0; s.asksIdle && !s.relay && i < len(r.calls); i++ {
		if c := &r.calls[i]; c.Cmd == s.shared.idleTime && c.by != own && len(c.Keys) == 1 {
			calls = append(calls, &c.Call)
		}
	}
	return calls
}
