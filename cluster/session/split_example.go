package session

// noteKeys reports two keys of some commands that are in different slots, if there are any. With spread-keys it prefers
// a key of the home and a named one, because named keys alone may be divided.
func (s *Session) noteKeys(commands ...queued) {
	if s.shared.HazardKeys == nil {
		return
	}
	l, divisible := s.shared.Layout, s.shared.divisibleKeys()
	var first, other []byte
	for _, q := range commands {
		keys, _ := q.cmd.CountKeys(q.args)
		for i := range keys {
			switch key := q.args[q.cmd.KeyAt(q.args, i)]; {
			case first == nil:
				first = key
			case l.Slot(key) == l.Slot(first):
			case !divisible(l, first) || !divisible(l, key):
				s.shared.HazardKeys(0, first, key)
				return
			default:
				other = key
			}
		}
	}
	if other != nil {
		s.shared.HazardKeys(0, first, other)
	}
}
