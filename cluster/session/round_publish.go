package session

import "duva/cache"

// Where PUBLISH counts the subscribers of all nodes, it waits for a round trip. So consecutive ones share a Node round.
// Messages bypass the log, so no other command joins them. Only an error may follow, which ends the round.

// Messages returns the number of PUBLISH commands with which a Node round begins, if they may share it.
func (r *Round) Messages() int { return r.messages }

// Message returns one of these commands.
func (r *Round) Message(i int) *cache.Call { return &r.calls[i].Call }

// RecheckMessage is Recheck for each of these commands.
func (s *Session) RecheckMessage(c *cache.Call) (text string) {
	if text = s.Recheck(c.Cmd, c.Args); text != "" {
		return text
	}
	return s.recheck(s.db, c.Cmd, c.Args, false) // an earlier message may have noticed the change
}

// AnswerMessages replaces FinishNode for these commands. It calls reply for each, in their order.
func (r *Round) AnswerMessages(reply func(i int)) {
	fault := r.mine.AppendTo(nil)
	r.mine.Truncate(r.calls[0].From)
	for i := range r.calls {
		c := &r.calls[i]
		c.From = r.mine.Mark()
		if i < r.messages {
			reply(i)
		} else {
			r.mine.Raw(fault)
		}
		c.To = r.mine.Mark()
	}
}

// sharesMessages reports whether further PUBLISH commands may join one. Those of a subscriber must not, because it
// gets each reply beside its message.
func (s *Session) sharesMessages(r *Round) bool {
	return r.routes != nil && r.supplied() && s.shared.LooksStandalone() && !s.PublishesHere() && !s.subscribed
}
