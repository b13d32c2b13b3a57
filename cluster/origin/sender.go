package origin

import "errors"

// Sender passes the writes of a Backlog to the origin. The leader of the log has one, and forgets it when it ceases to lead. Next
// returns a store, and End takes its result. The log then changes the Backlog: see Report.
type Sender struct {
	of   *Backlog
	has  uint64 // number of the last write that the origin has
	name Name   // of the writes in the store under way
	to   uint64 // the last one of them
	sent int    // number of its writes
	busy bool
	most int

	closing *closing

	// After several failures in a row a store has one command, and twice as many writes after each success. So if a single write makes
	// the origin fail, all those before it arrive.
	failures int
	window   int // writes beyond which a store gets no further command

	// The origin has refused the store with these writes as a whole.
	alone uint64 // it did not say which write is wrong, so each command up to this number is sent alone
	bad   uint64 // number of the first write of the wrong command
}

// Report is the change of a Backlog that follows from the end of a store. The leader writes it to the log.
type Report struct {
	Kind     ReportKind
	From, To uint64 // the numbers of the refused writes. Otherwise only To has a meaning
	Reason   string // for Refuses
}

// ReportKind says which method of a Backlog carries out a Report.
type ReportKind uint8

const (
	Fails     ReportKind = iota // none: the origin does not work. Call Again after a while
	Continues                   // none: call Next
	Arrives                     // Arrived
	Refuses                     // Refuse. Next returns nothing before the log has changed the Backlog
)

// NewSender returns a Sender for an origin that accepts so many writes in one store.
func NewSender(of *Backlog, most int) *Sender {
	return &Sender{of: of, has: of.Stored, most: min(most, MostWrites), window: MostWrites,
		closing: &closing{open: of.former}}
}

// Next returns the next store, with the arguments for Origin.Store. ok is false if there is none, or if one is under way.
func (s *Sender) Next(now int64) (name, from, to uint64, writes []Write, ok bool) {
	if !s.busy && len(s.closing.open) > 0 {
		c := s.closing
		s.busy = true
		return c.open[len(c.open)-1].Name.Name, c.position, closed + c.position, nil, true
	}
	waiting := s.waiting()
	if s.busy || len(waiting) == 0 {
		return 0, 0, 0, nil, false
	}
	var last uint64
	s.name, last = s.of.nameOf(waiting[0].Number)
	waiting = waiting[:s.choose(waiting, last)]
	writes = make([]Write, len(waiting))
	for i, u := range waiting {
		writes[i] = u.writeAt(now)
	}
	s.busy, s.to, s.sent = true, waiting[len(waiting)-1].Number, len(waiting)
	return s.name.Name, max(s.has, s.name.After) - s.name.After, s.to - s.name.After, writes, true
}

// waiting returns the writes that the origin does not have.
func (s *Sender) waiting() []*Owed { return s.of.unsent[s.of.Until(max(s.has, s.closing.reached)):] }

// choose returns the number of writes in the next store. It divides a command only if the origin does not accept so many writes at a
// time. last is the last write that may be among them.
func (s *Sender) choose(waiting []*Owed, last uint64) (n int) {
	bytes := int64(0)
	for i, u := range waiting {
		if u.Number > last {
			return i
		}
		if i > 0 && !u.Joined {
			n = i
		}
		bytes += u.size()
		full := i == s.most || i >= s.window || bytes > storeBytes || waiting[0].Number <= s.alone || u.Number == s.bad
		if full && n > 0 {
			return n
		}
		if i == s.most {
			return i
		}
	}
	return len(waiting)
}

// End handles the result of the store under way.
func (s *Sender) End(refused int, err error) (r Report) {
	var elsewhere Elsewhere
	var refusal Refused
	switch {
	case len(s.closing.open) > 0:
		return s.endClosing(err)
	case err == nil:
		s.has, s.busy = s.to, false
		s.failures, s.window = 0, min(2*s.window, MostWrites)
		return Report{Kind: Arrives, To: s.to}
	case errors.As(err, &elsewhere):
		// An earlier store has arrived, perhaps one of another leader.
		_, last := s.of.nameOf(s.name.After + 1)
		s.has, s.busy = min(s.name.After+elsewhere.Last, last), false
		if s.has <= s.of.Stored {
			return Report{Kind: Continues}
		}
		return Report{Kind: Arrives, To: s.has}
	case errors.As(err, &refusal):
		return s.refuse(refused, refusal)
	}
	if s.failures++; s.failures >= shrinkAfter {
		s.window = 1
	}
	return Report{Kind: Fails}
}

const shrinkAfter = 2 // failures in a row

// Busy reports whether a store is under way, or the Sender waits for Again.
func (s *Sender) Busy() bool { return s.busy }

// refuse finds the command with the refused write. If other writes come before it, they are sent first.
func (s *Sender) refuse(refused int, refusal Refused) Report {
	all := s.waiting()[:s.sent]
	end := 1 // of the first command
	for end < len(all) && all[end].Joined {
		end++
	}
	if end < len(all) && (refused < 0 || refused >= end) {
		s.busy = false
		if refused < 0 {
			s.alone = s.to
			return Report{Kind: Continues}
		}
		for all[refused].Joined {
			refused--
		}
		s.bad = all[refused].Number
		return Report{Kind: Continues}
	}
	return Report{Kind: Refuses, From: all[0].Number, To: all[end-1].Number, Reason: refusal.Reason}
}

// Again allows the next store after a failure, and after the log has changed the Backlog.
func (s *Sender) Again() { s.busy = false }
