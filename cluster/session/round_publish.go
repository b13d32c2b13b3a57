package session

import (
	"slices"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/command/trait"
	"duva/cluster/internal/level"
	"duva/resp"
)

// Where PUBLISH and SPUBLISH count the subscribers of all nodes, they wait for a round trip. So consecutive ones share
// a Node round. Messages bypass the log, so no other command joins them. Only an error may follow, which ends the round.

// Messages returns the number of these commands with which a Node round begins, if they may share it.
func (r *Round) Messages() int { return r.messages }

// MessagesDue reports false.
//
// Deprecated: only a Node round has Messages.
func (r *Round) MessagesDue() bool { return false }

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

// isMessage reports whether cmd may share a round of messages. An SPUBLISH that another node has forwarded may not,
// because it has to wait for the sender's earlier messages: see Past.
func (s *Session) isMessage(cmd *cache.Command) bool {
	return cmd == s.shared.publish || cmd == s.shared.spublish && !s.relay
}

// sharesMessages reports whether further messages may join one. Those of a subscriber must not, because it
// gets each reply beside its message.
func (s *Session) sharesMessages(r *Round) bool {
	return r.routes != nil && r.supplied() && s.shared.LooksStandalone() && !s.PublishesHere() && !s.subscribed
}

// The message of a transaction is one of its effects, so its PUBLISH or SPUBLISH joins the batch of the commands for
// keys. In a cluster it is a write there, which gets a place in the log.

// messageRows are the rows with which these commands run in a batch.
type messageRows struct{ plain, logged cache.Command }

// newMessageRows returns the rows for PUBLISH or SPUBLISH. They count as the command itself in the statistics.
func (sh *Shared) newMessageRows(of *cache.Command) *messageRows {
	if of == nil {
		return nil
	}
	row, shard := *of, of == sh.spublish
	row.Scope, row.Handler, row.Flags = cache.ScopeKeys, nil, row.Flags&^cache.MayReplicate
	row.FirstKey, row.LastKey, row.KeyStep = 0, 0, 0 // a shard channel only selects the slot
	row.Run = func(space *cache.Space, c *cache.Call) {
		switch {
		case space == nil: // another node has sent the message: see exec.countsHere
			sent := cache.Event{Channel: string(c.Args[1]), Message: cache.PlainMessage}
			if shard {
				sent.Message = cache.ShardMessage
			}
			c.Reply.Int(sh.Scripts.Receivers(c, &sent))
			return
		case shard:
			space.ShardMessage(c, string(c.Args[1]), string(c.Args[2]))
		case sh.Unheard != nil && sh.Unheard(c.Args[1]):
			c.Reply.Int(0)
			return
		default:
			space.Message(c, string(c.Args[1]), string(c.Args[2]))
		}
		events := space.Events(c)
		c.Reply.Int(sh.Scripts.Receivers(c, &events[len(events)-1]))
	}
	rows := &messageRows{row, row}
	rows.logged.Flags |= cache.Write
	return rows
}

// batchesMessages reports whether the messages of a transaction join its batch. Otherwise the node sends them after
// the batch, like its other commands.
func (s *Session) batchesMessages(r *Round, t *transaction) bool {
	if t.any&cache.PubSub == 0 || s.shared.Scripts.Receivers == nil {
		return false // it has no message, or the batch could not count the subscribers
	}
	if slices.ContainsFunc(t.queue, s.shared.precedesMessages) {
		return false // the batch runs first, so its messages would overtake that command
	}
	if r.routes == nil {
		return true // no log has the messages of a standalone server
	}
	if !t.fitsEntry() {
		return false // its writes alone may still fit, as when a long value is both stored and published
	}
	// Messages alone must not make a transaction need a majority, and older nodes cannot apply them.
	needsLeader := t.any&cache.Write != 0 || s.watches != nil && !s.readOnly
	return needsLeader && r.exec.shard != nobody && r.routes.Level >= level.Messages
}

// precedesMessages reports whether the messages of a transaction must not overtake one of its commands that the node
// runs: a change of the client's own subscriptions, or a message that the node may refuse.
func (sh *Shared) precedesMessages(q queued) bool {
	if q.cmd != sh.publish && q.cmd != sh.spublish {
		return q.cmd.Flags&cache.PubSub != 0 && q.cmd.Has(trait.Converses)
	}
	return q.cmd == sh.publish && sh.Scripts.Reserved != nil && sh.Scripts.Reserved(q.args[1])
}

// fitsEntry reports whether a log entry has room for all commands of a transaction.
func (t *transaction) fitsEntry() bool {
	length := 64 << 10 // for the entry's own records
	for i := range t.queue {
		length += resp.CommandLen(t.queue[i].args)
	}
	return length <= cache.MaxReplicated
}

// messageRow returns the row with which a queued command runs if the messages of its transaction join the batch.
func (s *Session) messageRow(r *Round, cmd *cache.Command) *cache.Command {
	rows := s.shared.publishRows
	if cmd == s.shared.spublish {
		rows = s.shared.spublishRows
	} else if cmd != s.shared.publish {
		return cmd
	}
	r.publishes = true
	if r.routes != nil {
		r.exec.countsHere = s.shared.mode == sharded
		return &rows.logged
	}
	r.need(0) // the first owner keeps the messages of calls without keys
	return &rows.plain
}

// Publishes reports whether the round has a transaction or a script that may send messages with its batch.
func (r *Round) Publishes() bool { return r.publishes }

// AwaitsCounts reports whether a reply is the number of subscribers at all nodes: see cache.Call.Count. Emit must then
// wait until the messages have been sent.
func (r *Round) AwaitsCounts() bool {
	for i := r.emitted; i < len(r.calls); i++ {
		if r.calls[i].Count != nil {
			r.silence = true // the replies cannot leave as one piece
			return true
		}
	}
	return false
}

// Withhold makes the round emit no further replies. Close the connection.
func (r *Round) Withhold() {
	r.silence = true
	for i := r.emitted; i < len(r.calls); i++ {
		r.calls[i].silent = true
	}
}

// Subscribes reports whether the round is a transaction with SUBSCRIBE or PSUBSCRIBE.
func (r *Round) Subscribes() bool { return r.exec.subscribes }

// Subscription is a channel or a pattern to which a transaction subscribes.
type Subscription struct {
	Name       string
	Pattern    bool
	AfterWrite bool // an earlier command of the transaction may cause keyspace events
}

// EarlySubscriptions returns the subscriptions of a transaction that may begin before it, because its own commands
// cannot tell the difference.
func (s *Session) EarlySubscriptions(r *Round) (all []Subscription) {
	var published [][]byte
	sh, calls, wrote, shows := s.shared, r.execCalls(), false, false
	for i := range calls {
		switch c := &calls[i]; {
		case c.Cmd == sh.subscribe, c.Cmd == sh.psubscribe:
			pattern := c.Cmd == sh.psubscribe
			for _, name := range c.Args[1:] {
				matches := func(channel []byte) bool {
					return string(channel) == string(name) || pattern && cache.Match(name, channel, false)
				}
				if !shows && !slices.ContainsFunc(published, matches) {
					all = append(all, Subscription{string(name), pattern, wrote})
				}
			}
		case c.Cmd == sh.hello, c.Cmd.Flags&cache.PubSub != 0 && c.Cmd.Has(trait.Converses): // such as UNSUBSCRIBE
			return nil
		case c.Cmd == sh.publish:
			published = append(published, c.Args[1])
		default:
			wrote = wrote || c.Cmd.Flags&cache.ReadOnly == 0
			shows = shows || c.Cmd.Flags&cache.PubSub != 0 || script.MayPublish(c.Cmd, c.Args)
		}
	}
	return all
}

// pastWord precedes the forwarded commands that may publish, from level.Messages on: PAST messages. It has no reply.
const pastWord = "past"

// AppendPast appends pastWord and its argument.
func AppendPast(to, text []byte) []byte { return resp.AppendCommand(to, []byte(pastWord), text) }

// statesPast takes each command of another node, and reports whether it is pastWord.
func (s *Session) statesPast(args [][]byte) bool {
	if len(args) != 2 || string(args[0]) != pastWord {
		return false
	}
	if s.chain == nil {
		s.chain = &chain{left: -1}
	}
	s.chain.past, s.chain.newPast = append(s.chain.past[:0], args[1]...), true
	return true
}

// Past returns the argument of the last AppendPast of the node that forwards its commands, or nil.
func (s *Session) Past() []byte {
	if s.chain == nil {
		return nil
	}
	return s.chain.past
}

// TakeNewPast reports whether Past has changed since the last call.
func (s *Session) TakeNewPast() (changed bool) {
	if s.chain != nil {
		changed, s.chain.newPast = s.chain.newPast, false
	}
	return changed
}
