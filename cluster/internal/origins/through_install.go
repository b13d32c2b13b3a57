package origins

import (
	"duva/cache"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/origin"
	"duva/resp"
)

// With a log, the values that an origin has accepted are installed by commands in the log. Each outlet has one batch of them under way, and the
// next one grows meanwhile. The clients have their replies when it has been applied: then this node has led the log all the time.

// install begins the next installation of an outlet, if there is something to install.
func (l *fetches) install(out *outlet) {
	if out.installing != nil || len(out.accepted) == 0 {
		return
	}
	changes := out.accepted
	out.accepted = nil
	l.installAll(out, changes)
}

// installAll passes the new values of changes to the log.
func (l *fetches) installAll(out *outlet, changes []*origin.Change) {
	n, now := l.actor.node, l.actor.node.now()
	out.installing = changes
	commands := l.commandsOf(changes, now)
	var calls []cache.Call
	for _, all := range changes {
		c := l.outboxes.changes[all]
		for range c.values {
			calls = append(calls, n.keyCall(commands[len(calls)], now, c.client, cache.Loaded|cache.Unheard))
		}
	}
	if calls == nil { // nothing has changed, but the clients need to know that this node leads the log
		calls = []cache.Call{{Cmd: backlogRow, Now: now, Args: noReport, Marks: cache.Loaded}}
	}
	b := newSystemBatch(out.log, calls...)
	b.batch.Whole = len(calls) > 1
	n.logOf(out.log).port.Submit(&b.batch, &b.join, nil, false, false)
	l.actor.afterBatch(b, func() { l.outboxes.holding(func() { l.actor.installEnded(out, b.ran()) }) })
}

// commandsOf returns the commands for the new values of changes. If these are too long for an entry of the log, the cache forgets some
// of the keys, and clients that need them load them.
func (l *fetches) commandsOf(changes []*origin.Change, now cache.Millis) (all [][][]byte) {
	room := cache.MaxReplicated - entry.TxnBytes
	for _, c := range changes {
		for _, v := range l.outboxes.changes[c].values {
			room -= resp.CommandLen(unloadCommand(v.key.Bytes))
		}
	}
	for _, c := range changes {
		values := l.outboxes.changes[c].values
		for i := range values {
			v := &values[i]
			command, unload := l.actor.node.fetchesOf(&v.key).actor.commandOf(v, now), unloadCommand(v.key.Bytes)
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

// noReport is a command that changes nothing.
var noReport = [][]byte{[]byte(backlogRow.Name), []byte("arrived"), {}, []byte("0"), []byte("0"), []byte("0")}

// installEnded completes the changes that an outlet installs, or installs them again after a while. The later changes wait meanwhile: then the
// origin gets no further ones, see fetches.dispatch, and their number is limited by the Outbox.
func (a *Shard) installEnded(out *outlet, ran bool) {
	changes := out.installing
	if out.abandoned {
		return
	}
	if !ran {
		a.retryOutlet(out, storePause, func() { a.fetches.installAll(out, changes) })
		return
	}
	out.installing = nil
	for _, all := range changes {
		a.keepStored(a.fetches.outboxes.changes[all])
	}
	a.changesEnded(changes)
	a.fetches.install(out)
	a.fetches.dispatch(out)
}

// commandOf returns the command by which the cache stores a value that its origin has accepted. If there is no memory for it, or
// others may have changed the key meanwhile, the cache forgets the key.
func (a *Shard) commandOf(v *newValue, now cache.Millis) [][]byte {
	key := v.key.Bytes
	if v.Exists && !a.fetches.table.Disputed(key) {
		load := loadCommand(key, v.Deadline, valueOf(v.Text, v.Fields)...)
		if v.Payload != nil {
			load = loadCommand(key, v.Deadline, []byte("dump"), v.Payload)
		}
		markFirm(load[3:], v.Firm && a.node.marksFirm())
		b := a.fetches.build(now, load)
		if v.kept = a.port.HasRoom(b.First); v.kept {
			return load
		}
	}
	v.kept = false
	return unloadCommand(key)
}

// keepStored notes that the cache has the new values of a change.
func (a *Shard) keepStored(c *change) {
	for i := range c.values {
		v := &c.values[i]
		if owner := a.node.fetchesOf(&v.key); v.kept {
			owner.table.Keep(&origin.Load{Line: c.line, Key: origin.Key{Name: v.key.Bytes}}, a.node.now(), v.Deadline)
			if !v.same {
				owner.cached(c.line, &v.key, v.Deadline, v.Firm && !a.node.marksFirm())
			}
			if v.Firm && !v.same {
				owner.upkeeps[c.line].wroteDeadline(v.key.Bytes, v.Deadline, v.partial)
			}
		} else if v.Exists {
			owner.miss(c.line, v.key.Bytes)
		}
	}
	if len(c.values) > 0 {
		a.node.fetchesOf(&c.values[0].key).actor.space.Publish(&c.values[0].key, c.events)
	}
}
