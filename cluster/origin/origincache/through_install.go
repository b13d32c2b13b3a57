package origincache

import (
	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/origin"
	"duva/resp"
)

// With a log, the values that an origin has accepted are installed in the cache by log commands. Each write queue has
// one batch of them in flight while the next one accumulates. Clients get their replies once the batch is applied,
// which proves that this node was the leader throughout.

// maxMessageBytes limits the total size of the pub/sub messages of the changes that share an entry. Further changes
// wait for the next entry. A single change may exceed the limit.
const maxMessageBytes = 1 << 20

// messageBytes returns the length of a change's messages in an entry.
func (c *change) messageBytes() (n int) {
	for _, m := range c.messages {
		n += resp.CommandLen(m.args)
	}
	return n
}

// call returns the cache.Call that publishes the message. If the command is flagged as a write, as it may be in a
// cluster, the log decides whether to accept it. Otherwise the call is marked as accepted in advance.
func (m message) call(now cache.Millis) cache.Call {
	c := cache.Call{Cmd: m.cmd, Args: m.args, Now: now}
	if m.cmd.Flags&cache.Write == 0 {
		c.Verdict = cache.Accepted
	}
	return c
}

// install submits a write queue's next batch of accepted changes to the log, unless one is in flight.
func (ld *loader) install(q *writeQueue) {
	if q.installing != nil || len(q.accepted) == 0 {
		return
	}
	n, length := 1, ld.queues.changes[q.accepted[0]].messageBytes()
	for ; n < len(q.accepted); n++ {
		if length += ld.queues.changes[q.accepted[n]].messageBytes(); length > maxMessageBytes {
			break
		}
	}
	changes := q.accepted[:n:n]
	q.accepted = append([]*origin.Change(nil), q.accepted[n:]...)
	ld.installAll(q, changes)
}

// installAll passes the new values of changes to the log.
func (ld *loader) installAll(q *writeQueue, changes []*origin.Change) {
	e, now := ld.engine, ld.engine.now()
	q.installing = changes
	commands := ld.commandsOf(changes, now)
	var calls []cache.Call
	for _, all := range changes {
		c := ld.queues.changes[all]
		for range c.values {
			calls = append(calls, e.keyCall(commands[len(calls)], now, c.client, cache.Loaded|cache.Unheard))
		}
	}
	values := len(calls)
	var messages []message
	for _, all := range changes {
		messages = append(messages, ld.queues.changes[all].messages...)
	}
	for _, m := range messages {
		calls = append(calls, m.call(now))
	}
	if calls == nil { // nothing changed, but the replies are valid only if this node still leads the log
		calls = []cache.Call{emptyRecord(now)}
	}
	b := e.server.Log(q.log).port.Submit(Proposal{Calls: calls, Atomic: len(calls) > 1})
	ld.shard.afterBatch(b, func() {
		ld.queues.holding(func() {
			if b.applied() {
				answerMessages(messages, b, values)
			} else if b.calls[0].Verdict == cache.Uncertain && !q.abandoned {
				ld.forgetMessages(changes)
			}
			ld.shard.installEnded(q, b.applied())
		})
	})
}

// answerMessages saves the replies to a batch's messages. The argument others is the number of calls that precede the
// messages in the batch.
func answerMessages(messages []message, b *Batch, others int) {
	if len(messages) == 0 {
		return
	}
	replies := b.Reply.AppendTo(nil)
	for i := range b.calls {
		_, n, _ := resp.Decode(replies)
		if i >= others {
			sent := messages[i-others].sent
			sent.Reply, sent.Count = replies[:n], b.calls[i].Count
		}
		replies = replies[n:]
	}
}

// forgetMessages removes the pub/sub messages from changes whose log entry has an unknown outcome, so that the retry
// does not publish them twice. If this node stays the leader, it eventually applies the first entry, which publishes
// them. Otherwise it abandons the changes. The messages' replies report 0 receivers.
func (ld *loader) forgetMessages(changes []*origin.Change) {
	for _, all := range changes {
		c := ld.queues.changes[all]
		for _, m := range c.messages {
			m.sent.Reply = []byte(":0\r\n")
		}
		c.messages = nil
	}
}

// commandsOf returns the commands that cache the new values of changes. Values that do not fit in the log entry are
// deleted from the cache instead, to be loaded when a client needs them.
func (ld *loader) commandsOf(changes []*origin.Change, now cache.Millis) (all [][][]byte) {
	room := cache.MaxReplicated - entry.TxnBytes
	for _, c := range changes {
		room -= ld.queues.changes[c].messageBytes()
		for _, v := range ld.queues.changes[c].values {
			room -= resp.CommandLen(unloadCommand(v.key.Bytes))
		}
	}
	for _, c := range changes {
		values := ld.queues.changes[c].values
		for i := range values {
			v := &values[i]
			command, unload := ld.engine.loaderOf(&v.key).shard.commandOf(v, now), unloadCommand(v.key.Bytes)
			more := resp.CommandLen(command) - resp.CommandLen(unload)
			if more > room {
				command, more, v.kept = unload, 0, false
			}
			room -= more
			all = append(all, command)
		}
	}
	return all
}

// installEnded completes the changes that a write queue was installing. If the log did not apply them, it submits them
// again after a delay. Later changes queue up behind them until writeQueue.Full reports true.
func (s *Shard) installEnded(q *writeQueue, ran bool) {
	changes := q.installing
	if q.abandoned {
		return
	}
	if !ran {
		s.retryQueue(q, storePause, func() { s.loader.installAll(q, changes) })
		return
	}
	q.installing = nil
	for _, all := range changes {
		s.noteInstalled(s.loader.queues.changes[all])
	}
	s.changesEnded(changes)
	s.loader.install(q)
	s.loader.dispatch(q)
}

// commandOf returns the command that caches a value that its origin has accepted. If the write deleted the key, there
// is no memory for the value, or another program may have changed the key since, the command deletes the key from the
// cache instead.
func (s *Shard) commandOf(v *newValue, now cache.Millis) [][]byte {
	key := v.key.Bytes
	if v.Exists && !s.loader.table.Disputed(key) {
		load := loadCommand(key, v.Deadline, valueOf(v.Text, v.Fields)...)
		if v.Payload != nil {
			load = loadCommand(key, v.Deadline, []byte("dump"), v.Payload)
		}
		markFirm(load[3:], v.Firm)
		b := s.loader.build(now, load)
		if v.kept = s.port.HasRoom(b.First); v.kept {
			return load
		}
	}
	v.kept = false
	return unloadCommand(key)
}

// noteInstalled does the bookkeeping after a change's new values have been cached, and publishes its keyspace events.
func (s *Shard) noteInstalled(c *change) {
	for i := range c.values {
		v := &c.values[i]
		if owner := s.engine.loaderOf(&v.key); v.kept {
			load := origin.Load{Line: c.originID, Key: origin.Key{Name: v.key.Bytes}}
			owner.table.Keep(&load, s.engine.now(), v.Deadline)
			if !v.same {
				owner.noteCached(c.originID, &v.key, v.Deadline, false)
			}
			if v.Firm && !v.same {
				owner.maintenance[c.originID].wroteDeadline(v.key.Bytes, v.Deadline, v.partial)
			}
		} else if v.Exists {
			owner.noteMissed(c.originID, v.key.Bytes)
		}
	}
	if len(c.values) > 0 {
		s.engine.loaderOf(&c.values[0].key).shard.space.Publish(&c.values[0].key, c.events)
	}
}
