package session

import (
	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/resp"
)

// In a cluster, a PUBLISH behind a write joins the round of that write, so that SET and PUBLISH in turns share a
// commit. Such a message trails: it is in no batch, and the driver sends it when all commands before it have their
// outcome. So it needs neither a majority nor the disk. Some later commands may run before it leaves.

// trailing has the trailing messages of a round.
type trailing struct {
	calls    []int // their positions in Round.calls
	answered int   // so many have a reply
	due      int   // so many further ones are the round's Messages
	replies  resp.Reply
}

// trails reports whether a PUBLISH may join a round of commands on keys. A subscriber gets each reply beside its
// message, and the keyspace events of later writes must not overtake it.
func (s *Session) trails(r *Round) bool {
	if !r.mayLengthen() || s.relay || s.division != nil || s.subscribed || s.shared.Trails == nil {
		return false
	}
	return r.trailing != nil || r.writes() && s.shared.Trails()
}

// joinsTrailing reports whether a command may join a round with trailing messages, and so run before these leave.
func (s *Session) joinsTrailing(cmd *cache.Command) bool {
	switch {
	case cmd.Scope == cache.ScopeSession: // the messages must leave with the rights of the present user
		return cmd.Has(trait.Readmittable) || cmd == s.shared.exec
	case cmd.Scope == cache.ScopeScript: // it may publish, or remove something
		return false
	}
	switch cmd.Name {
	case "set", "setex", "psetex", "mset", "hset", "hmset", "json.set", "expire", "pexpire":
		// The last command of a pipeline has no message to share a commit with, and may tell others that all is done.
		return s.Pending()
	}
	// Other writes may hand work to another client, whose message could then come first: they queue a job, count down,
	// or release a lock. Or they acknowledge a job, whose message nobody would repeat if this node died.
	return cmd.Flags&cache.Write == 0
}

// addTrailing adds a trailing PUBLISH.
func (s *Session) addTrailing(r *Round, args [][]byte) {
	if r.trailing == nil {
		r.trailing = new(trailing)
	}
	r.trailing.calls = append(r.trailing.calls, len(r.calls))
	c := s.add(r)
	c.by, c.trails, c.Cmd, c.Args, c.DB, c.Reply = own, true, s.shared.publish, args, s.db, &r.trailing.replies
	s.last, r.silence = c.Cmd, true // the replies cannot leave as one piece
}

// MessagesDue reports whether trailing messages have become the round's Messages. The driver then sends them, and calls
// AnswerMessages. With Shared.Trails it asks before each Count and Emit.
func (r *Round) MessagesDue() bool { return r.trailing != nil && r.trailing.findDue(r) }

func (t *trailing) findDue(r *Round) bool {
	t.due = 0
	for i := r.emitted; i < len(r.calls) && t.answered+t.due < len(t.calls); i++ {
		if i == t.calls[t.answered+t.due] {
			t.due++
		} else if _, ran := r.ran(&r.calls[i]); !ran {
			break
		}
	}
	return t.due > 0
}

func (t *trailing) message(r *Round, i int) *cache.Call { return &r.calls[t.calls[t.answered+i]].Call }

// answer is Round.AnswerMessages.
func (t *trailing) answer(r *Round, reply func(i int)) {
	for i := range t.due {
		c := t.message(r, i)
		c.From = t.replies.Mark()
		reply(i)
		c.To = t.replies.Mark()
	}
	t.answered, t.due = t.answered+t.due, 0
}
