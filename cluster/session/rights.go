package session

import (
	"duva/cache"
	"duva/cluster/acl"
)

// errChanged is the reply of EXEC to a command that was allowed when the client sent it. The reason follows.
const errChanged = "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
	"This command is no longer allowed for the following reason: "

// allows reports whether the user may run a command in the selected database.
func (s *Session) allows(cmd *cache.Command, args [][]byte) bool { return s.allowsIn(s.db, cmd, args) }

// allowsIn reports whether the user may run a command in a database.
func (s *Session) allowsIn(db int, cmd *cache.Command, args [][]byte) bool {
	return !s.bound || s.user.CheckIn(db, cmd, args).Reason == acl.Allowed
}

// mistakesForSentinel reports whether the command is an INFO server whose refusal would make a replicated node look
// like a Sentinel. StackExchange.Redis believes that of a server that answers SENTINEL MASTERS, unless INFO corrects
// it. The node cannot refuse SENTINEL MASTERS instead, because redis-py finds its master with it.
func (s *Session) mistakesForSentinel(cmd *cache.Command, args [][]byte) bool {
	if cmd != s.shared.info || len(args) != 2 || !cache.Is(args[1], "server") {
		return false
	}
	if s.multi != nil || s.subscribed || s.Locked() || !s.shared.LooksStandalone() || s.allows(cmd, args) {
		return false
	}
	masters := [][]byte{[]byte("sentinel"), []byte("masters")}
	return s.allows(s.shared.Table.Find(masters), masters)
}

// addMode answers such an INFO with the two fields that HELLO shows to each user.
func (s *Session) addMode(r *Round, cmd *cache.Command, args [][]byte) {
	c := s.addOwn(r)
	r.mine.Verbatim("txt", "# Server\r\nredis_version:"+s.shared.RedisVersion()+"\r\nredis_mode:"+s.shared.Mode()+"\r\n")
	c.Cmd, c.Args, c.To = cmd, args, r.mine.End(c.From)
	s.last = cmd
}

// nextDatabase returns the database in which the next command will run. A transaction may have a SELECT that has not run yet.
func (s *Session) nextDatabase() int {
	if s.multi != nil {
		return s.multi.db
	}
	return s.db
}

// TakeDenials returns the wrong passwords and the commands that the user may not run, since the last call.
func (s *Session) TakeDenials() (list []acl.Denial) {
	if s.denials != nil {
		list, s.denials = *s.denials, nil
	}
	return list
}

// deny notes that the user may not run a command. queued means that it is part of a transaction.
func (s *Session) deny(refusal acl.Refusal, cmd *cache.Command, args [][]byte, queued bool) {
	s.note(refusal.Reason, refusal.Object(cmd, args), s.user.Name(), queued)
}

func (s *Session) note(reason acl.Reason, object []byte, user string, queued bool) {
	s.noteDenial(acl.NewDenial(reason, queued, object, user))
}

func (s *Session) noteDenial(d acl.Denial) {
	if s.denials == nil {
		s.denials = new([]acl.Denial)
	}
	*s.denials = append(*s.denials, d)
	s.revision++
}

// Recheck returns the error for a command if the rights of the user have changed since the session has checked it, and the user may
// not run it any longer. Otherwise it returns "".
func (s *Session) Recheck(cmd *cache.Command, args [][]byte) (text string) {
	users := s.shared.users.Load()
	if users == s.users {
		return ""
	}
	s.follow(users)
	return s.recheck(s.db, cmd, args, false)
}

// recheck returns the error for a command that the user may not run in a database, or "". queued means that it is part of a transaction.
func (s *Session) recheck(db int, cmd *cache.Command, args [][]byte, queued bool) (text string) {
	if !s.bound || s.division != nil {
		return ""
	}
	refusal := s.user.CheckIn(db, cmd, args)
	if refusal.Reason == acl.Allowed {
		return ""
	}
	s.deny(refusal, cmd, args, queued)
	if queued {
		return errChanged + refusal.Change()
	}
	return refusal.Error(cmd)
}

// recheckStep is recheck for a command of a transaction that the session or the node runs. Earlier commands of the transaction may have
// changed the rights.
func (s *Session) recheckStep(c *call) (text string) {
	if users := s.shared.users.Load(); users != s.users {
		s.follow(users)
	}
	return s.recheck(s.db, c.Cmd, c.Args, true)
}

// RecheckBatch checks the rest of batch n again, which its shard has not run. Commands that the user may not run any longer become
// errors.
func (s *Session) RecheckBatch(r *Round, n int) {
	users := s.shared.users.Load()
	if users == s.users {
		return
	}
	s.follow(users)
	r.denyRest(n, func(c *call) string { return s.recheck(c.DB, c.Cmd, c.Args, r.batches[c.by].Whole) })
}

// RefuseBatch turns the commands of batch n that have not begun into an error.
func (r *Round) RefuseBatch(n int, text string) { r.denyRest(n, func(*call) string { return text }) }

// denyRest replaces each command of batch n that has not begun by its error, if refusal returns one.
func (r *Round) denyRest(n int, refusal func(*call) string) {
	waits := false
	for i := r.emitted; i < len(r.calls); i++ {
		c := &r.calls[i]
		waits = waits || &c.Call == r.batches[n].First
		follows := c.by == n || r.txns.on && c.by != own
		if !waits || !follows || c.refused || c.Job != nil || c.Answered() || c.Cmd.Name == "exec" {
			continue
		}
		text := refusal(c)
		if text != "" {
			c.Cmd, c.Keys, c.refused = denied(c.Cmd, text), nil, true
		}
	}
}

// denied returns a command that does nothing but reply with an error. It takes the place of cmd in a batch, so that the replies keep
// their order, and counts as cmd in the statistics.
func denied(cmd *cache.Command, text string) *cache.Command {
	return &cache.Command{Name: cmd.Name, ID: cmd.ID, Flags: cache.ReadOnly, Run: func(_ *cache.Space, c *cache.Call) { c.Reply.Error(text) }}
}

// isDenied reports whether denied has made a command. All others belong to a group.
func isDenied(cmd *cache.Command) bool { return cmd.Group == "" }
