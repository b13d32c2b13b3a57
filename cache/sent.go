package cache

// Some origins have to accept the new values of a key before the cache has them. A call that writes such a key does not run
// here: Origins.Store computes its reply and the new values in a Draft, and the batch stops at the call. When the origin has
// answered, the owner of the key stores the values and sets Sent.Ended. Then the batch continues after the call.

// Sent is the state of a call whose new values an origin has to accept. It belongs to the owner of the keys.
type Sent struct {
	Ended bool   // the origin has answered
	Reply []byte // of the call; nil: it has no keys, and runs when the origin has answered
	Count *int64 // see Call.Count
	Fault string // the error if the origin has not accepted the values
	Again bool   // the values depend on others that the origin has refused: the call begins again
}

// Answered reports whether the origin has accepted or refused the new values of a call. The call must not run then.
func (c *Call) Answered() bool { return c.Sent != nil && c.Sent.Ended }

// Complete appends the reply of an Answered call.
func (c *Call) Complete() {
	c.From = c.Reply.Mark()
	c.Reply.Vital = c.vital()
	if c.Sent.Fault != "" {
		c.Reply.Error(c.Sent.Fault)
	} else {
		c.Reply.Raw(c.Sent.Reply)
	}
	c.To = c.Reply.End(c.From)
	c.Reply.Vital = false
	c.Sent, c.Count = nil, c.Sent.Count
}

// completeWhole is complete for a call of a transaction. If the origin has refused the transaction, the reply to EXEC is the
// error. Commands without keys, such as DBSIZE, run now.
func (s *Space) completeWhole(c *Call) {
	switch {
	case c.Sent.Fault != "":
		c.Verdict = Unloaded
		s.run(c)
	case len(c.Keys) == 0 && c.Sent.Reply == nil:
		c.Sent = nil
		s.run(c)
	default:
		c.Complete()
	}
}

// send passes the new values of a call to their origin. The result is Unknown if they have none.
func (s *Space) send(c *Call) (next Absence, fault string) {
	if !c.Cmd.demand.writes {
		return Unknown, ""
	}
	if c.Verdict == Unjudged {
		if v := s.Judge(c); v == Lasting { // Run would not judge a call that needs no memory
			return Failed, v.Fault(c)
		} else if v > Accepted {
			return Unknown, ""
		}
	}
	return s.store(&c.Keys[0]).origins.Store(s, c, false)
}

// sendAhead sends the new values of the next calls, too, so that a pipeline of writes does not wait for one after the other.
func (s *Space) sendAhead(b *Batch, c *Call) {
	for ; c != nil && c.Cmd.demand.writes && c.Marks&Loaded == 0 && c.Verdict <= Accepted; c = c.Next {
		if c.Answered() {
			continue
		}
		if c.Reply == nil {
			c.Reply = &b.Reply
		}
		if next, _ := s.lacks(c); next != Unknown {
			break
		}
		if next, _ := s.send(c); next != Awaited || c.Sent == nil {
			break
		}
	}
	s.lookAhead(c)
}

// sendWhole is send for a transaction. It reports whether the transaction can run now.
func (s *Space) sendWhole(b *Batch) (ready bool) {
	for c := b.First; c != nil; c = c.Next {
		if c.Verdict > Accepted {
			return true
		}
		if c.Reply == nil {
			c.Reply = &b.Reply
		}
	}
	keyed := b.First
	for len(keyed.Keys) == 0 {
		if keyed = keyed.Next; keyed == nil {
			return true
		}
	}
	next, fault := s.store(&keyed.Keys[0]).origins.Store(s, b.First, true)
	if next == Failed {
		for c := b.First; c != nil; c = c.Next {
			c.Sent = &Sent{Ended: true, Fault: fault}
		}
	}
	if next == Awaited {
		b.waits(b.First)
	}
	return next != Awaited
}

// Alters reports whether a call may change its i-th key.
func (c *Call) Alters(i int) bool {
	a := &c.Cmd.demand
	return a.writes && a.alters>>c.Cmd.UseOf(i, int(a.lists))&1 != 0
}
