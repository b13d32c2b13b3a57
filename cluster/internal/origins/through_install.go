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
func (l *loader) install(out *writeQueue) {
	if out.installing != nil || len(out.accepted) == 0 {
		return
	}
	changes := out.accepted
	out.accepted = nil
	l.installAll(out, changes)
}

// installAll passes the new values of changes to the log.
func (l *loader) installAll(out *writeQueue, changes []*origin.Change) {
	n, now := l.shard.engine, l.shard.engine.now()
	out.installing = changes
	commands := l.commandsOf(changes, now)
	var calls []cache.Call
	for _, all := range changes {
		c := l.queues.changes[all]
		for range c.values {
			calls = append(calls, n.keyCall(commands[len(calls)], now, c.client, cache.Loaded|cache.Unheard))
		}
	}
	if calls == nil { // nothing has changed, but the clients need to know that this node leads the log
		calls = []cache.Call{{Cmd: recordCommand, Now: now, Args: emptyRecord, Marks: cache.Loaded}}
	}
	b := newSystemBatch(out.log, calls...)
	b.batch.Whole = len(calls) > 1
	n.logOf(out.log).port.Submit(&b.batch, &b.join, nil, false, false)
	l.shard.afterBatch(b, func() { l.queues.holding(func() { l.shard.installEnded(out, b.ran()) }) })
}

// commandsOf returns the commands for the new values of changes. If these are too long for an entry of the log, the cache forgets some
// of the keys, and clients that need them load them.
func (l *loader) commandsOf(changes []*origin.Change, now cache.Millis) (all [][][]byte) {
	room := cache.MaxReplicated - entry.TxnBytes
	for _, c := range changes {
		for _, v := range l.queues.changes[c].values {
			room -= resp.CommandLen(unloadCommand(v.key.Bytes))
		}
	}
	for _, c := range changes {
		values := l.queues.changes[c].values
		for i := range values {
			v := &values[i]
			command, unload := l.shard.engine.loaderOf(&v.key).shard.commandOf(v, now), unloadCommand(v.key.Bytes)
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

// emptyRecord is a command that changes nothing.
var emptyRecord = [][]byte{[]byte(recordCommand.Name), []byte("arrived"), {}, []byte("0"), []byte("0"), []byte("0")}

// installEnded completes the changes that an outlet installs, or installs them again after a while. The later changes wait meanwhile: then the
// origin gets no further ones, see fetches.dispatch, and their number is limited by the Outbox.
func (a *Shard) installEnded(out *writeQueue, ran bool) {
	changes := out.installing
	if out.abandoned {
		return
	}
	if !ran {
		a.retryQueue(out, storePause, func() { a.loader.installAll(out, changes) })
		return
	}
	out.installing = nil
	for _, all := range changes {
		a.keepStored(a.loader.queues.changes[all])
	}
	a.changesEnded(changes)
	a.loader.install(out)
	a.loader.dispatch(out)
}

// commandOf returns the command by which the cache stores a value that its origin has accepted. If there is no memory for it, or
// others may have changed the key meanwhile, the cache forgets the key.
func (a *Shard) commandOf(v *newValue, now cache.Millis) [][]byte {
	key := v.key.Bytes
	if v.Exists && !a.loader.table.Disputed(key) {
		load := loadCommand(key, v.Deadline, valueOf(v.Text, v.Fields)...)
		if v.Payload != nil {
			load = loadCommand(key, v.Deadline, []byte("dump"), v.Payload)
		}
		markFirm(load[3:], v.Firm && a.engine.marksFirm())
		b := a.loader.build(now, load)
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
		if owner := a.engine.loaderOf(&v.key); v.kept {
			owner.table.Keep(&origin.Load{Line: c.originID, Key: origin.Key{Name: v.key.Bytes}}, a.engine.now(), v.Deadline)
			if !v.same {
				owner.noteCached(c.originID, &v.key, v.Deadline, v.Firm && !a.engine.marksFirm())
			}
			if v.Firm && !v.same {
				owner.maintenance[c.originID].wroteDeadline(v.key.Bytes, v.Deadline, v.partial)
			}
		} else if v.Exists {
			owner.noteMissed(c.originID, v.key.Bytes)
		}
	}
	if len(c.values) > 0 {
		a.engine.loaderOf(&c.values[0].key).shard.space.Publish(&c.values[0].key, c.events)
	}
}
