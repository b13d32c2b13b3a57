package node

import (
	"duva/actor"
	"duva/cache"
	"duva/cluster/node/internal/entry"
	"duva/cluster/origin"
	"duva/resp"
)

// installation passes values that an origin has accepted to the log. Each outlet has one under way, and the next one grows
// meanwhile. The clients have their replies when it has been applied: then this node has led the log all the time.
type installation struct {
	out     *outlet
	changes []*origin.Change

	commands [][][]byte
	calls    []cache.Call
	keys     []cache.Key
	batch    cache.Batch
	request  request
	join     actor.Join
}

// installEnded reports to a shard actor that an installation has been applied, or has not.
type installEnded struct{ *installation }

func (installEnded) toShard() {}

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
	m := &installation{out: out, changes: changes}
	out.installing = m
	m.commands = l.commandsOf(m.changes, now)
	m.calls, m.keys = make([]cache.Call, len(m.commands)), make([]cache.Key, len(m.commands))
	i := 0
	for _, all := range m.changes {
		c := l.outboxes.changes[all]
		for range c.values {
			m.keys[i] = n.layout.Key(m.commands[i][1])
			m.calls[i] = cache.Call{Cmd: entry.Commands.Lookup(m.commands[i][0]), Args: m.commands[i], Keys: m.keys[i : i+1], Now: now, Client: c.client, Marks: cache.Loaded | cache.Unheard}
			m.batch.Add(&m.calls[i])
			i++
		}
	}
	if i == 0 { // nothing has changed, but the clients need to know that this node leads the log
		m.calls = []cache.Call{{Cmd: backlogRow, Now: now, Args: noReport, Marks: cache.Loaded}}
		m.batch.Add(&m.calls[0])
	}
	m.batch.Whole = i > 1
	m.join.Add(1)
	m.request = request{batch: &m.batch, shard: out.log, done: &m.join}
	n.tellShard(out.log, &m.request)
	ref := n.shardRefs[l.actor.owner]
	m.join.OnZero(func() { n.certain(ref, installEnded{m}, ref.Tell(installEnded{m})) })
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
			command, unload := l.actor.commandOf(v, now), unloadCommand(v.key.Bytes)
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

// ran reports whether the commands have been applied.
func (m *installation) ran() bool {
	return m.batch.First == nil && m.calls[0].Verdict == cache.Accepted
}

// installEnded completes the changes of an installation, or begins it again after a while.
func (a *shardActor) installEnded(m *installation) {
	out := m.out
	if out.abandoned {
		return
	}
	if !m.ran() {
		actor.After(a.node.sys, storePause, a.node.shardRefs[a.owner], shardMessage(installAgain{m}))
		return
	}
	out.installing = nil
	for _, all := range m.changes {
		a.keepStored(a.fetches.outboxes.changes[all])
	}
	a.changesEnded(m.changes)
	a.fetches.install(out)
	a.fetches.dispatch(out)
}

// installAgain asks a shard actor to repeat an installation that the log has refused.
type installAgain struct{ *installation }

func (installAgain) toShard() {}

// installAgain repeats an installation. The later changes wait: then the origin gets no further ones, see fetches.dispatch, and their
// number is limited by the Outbox.
func (a *shardActor) installAgain(m *installation) {
	if !m.out.abandoned {
		a.fetches.installAll(m.out, m.changes)
	}
}

// commandOf returns the command by which the cache stores a value that its origin has accepted. If there is no memory for it, or
// others may have changed the key meanwhile, the cache forgets the key.
func (a *shardActor) commandOf(v *newValue, now cache.Millis) [][]byte {
	key := v.key.Bytes
	if v.Exists && !a.fetches.table.Disputed(key) {
		load := loadCommand(key, v.Deadline, valueOf(v.Text, v.Fields)...)
		if v.Payload != nil {
			load = loadCommand(key, v.Deadline, []byte("dump"), v.Payload)
		}
		b := a.fetches.build(now, load)
		if v.kept = a.hasRoom(b.First); v.kept {
			return load
		}
	}
	v.kept = false
	return unloadCommand(key)
}

// unloadCommand returns the command by which the cache forgets a key.
func unloadCommand(key []byte) [][]byte { return [][]byte{[]byte(cache.Unload.Name), key} }

// keepStored notes that the cache has the new values of a change.
func (a *shardActor) keepStored(c *change) {
	for i := range c.values {
		if v := &c.values[i]; v.kept {
			a.fetches.table.Keep(&origin.Load{Line: c.line, Key: origin.Key{Name: v.key.Bytes}}, a.node.now(), v.Deadline)
			if !v.same {
				a.fetches.cached(c.line, &v.key, v.Deadline, v.firm)
			}
		} else if v.Exists {
			a.fetches.miss(c.line, v.key.Bytes)
		}
	}
	if len(c.values) > 0 {
		a.space.Publish(&c.values[0].key, c.events)
	}
}
