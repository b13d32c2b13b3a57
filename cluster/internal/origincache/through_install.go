package origincache

import (
	"duva/cache"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/origin"
	"duva/resp"
)

// With a log, the values that an origin has accepted are installed by commands in the log. Each write queue has one
// batch of them in flight, and the next one grows meanwhile. The clients have their replies when it has been applied:
// then this node has led the log all the time.

// mostMessageBytes limits the messages of the changes that share an entry. Further changes wait for the next one.
const mostMessageBytes = 1 << 20

// messageBytes returns the length of a change's messages in an entry.
func (c *change) messageBytes() (n int) {
	for _, m := range c.messages {
		n += resp.CommandLen(m.args)
	}
	return n
}

// call returns the call that sends a message. Only in a cluster is that a write, which the log judges.
func (m message) call(now cache.Millis) cache.Call {
	c := cache.Call{Cmd: m.cmd, Args: m.args, Now: now}
	if m.cmd.Flags&cache.Write == 0 {
		c.Verdict = cache.Accepted
	}
	return c
}

// install begins the next installation of a write queue, if there is something to install.
func (ld *loader) install(q *writeQueue) {
	if q.installing != nil || len(q.accepted) == 0 {
		return
	}
	n, length := 1, ld.queues.changes[q.accepted[0]].messageBytes()
	for ; n < len(q.accepted); n++ {
		if length += ld.queues.changes[q.accepted[n]].messageBytes(); length > mostMessageBytes {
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
	if calls == nil { // nothing has changed, but the clients need to know that this node leads the log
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

// answerMessages keeps the replies to the messages of a batch, which follow so many other calls.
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

// forgetMessages keeps the messages of changes out of a further entry. The first entry is in the log of a leader, which
// will apply it, or else lose the lead and abandon the changes.
func (ld *loader) forgetMessages(changes []*origin.Change) {
	for _, all := range changes {
		c := ld.queues.changes[all]
		for _, m := range c.messages {
			m.sent.Reply = []byte(":0\r\n")
		}
		c.messages = nil
	}
}

// commandsOf returns the commands for the new values of changes. If these are too long for an entry of the log, the
// cache forgets some of the keys, and clients that need them load them.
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

// installEnded completes the changes that a write queue installs, or installs them again after a while. The later
// changes wait meanwhile: then the origin gets no further ones, see loader.dispatch, and their number is limited by the
// Outbox.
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
		s.keepStored(s.loader.queues.changes[all])
	}
	s.changesEnded(changes)
	s.loader.install(q)
	s.loader.dispatch(q)
}

// commandOf returns the command by which the cache stores a value that its origin has accepted. If there is no memory
// for it, or others may have changed the key meanwhile, the cache forgets the key.
func (s *Shard) commandOf(v *newValue, now cache.Millis) [][]byte {
	key := v.key.Bytes
	if v.Exists && !s.loader.table.Disputed(key) {
		load := loadCommand(key, v.Deadline, valueOf(v.Text, v.Fields)...)
		if v.Payload != nil {
			load = loadCommand(key, v.Deadline, []byte("dump"), v.Payload)
		}
		markFirm(load[3:], v.Firm && s.engine.MarksFirm())
		b := s.loader.build(now, load)
		if v.kept = s.port.HasRoom(b.First); v.kept {
			return load
		}
	}
	v.kept = false
	return unloadCommand(key)
}

// keepStored notes that the cache has the new values of a change.
func (s *Shard) keepStored(c *change) {
	for i := range c.values {
		v := &c.values[i]
		if owner := s.engine.loaderOf(&v.key); v.kept {
			load := origin.Load{Line: c.originID, Key: origin.Key{Name: v.key.Bytes}}
			owner.table.Keep(&load, s.engine.now(), v.Deadline)
			if !v.same {
				owner.noteCached(c.originID, &v.key, v.Deadline, v.Firm && !s.engine.MarksFirm())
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
