package node

import (
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cache/script"
	"duva/config"
)

// Simulations replace shard actors by fakeOwner, which delays requests or observes them and then passes them to the
// real shard actor.

// Fakes says how fake owners differ from real ones. A nil function changes nothing.
type Fakes struct {
	// Late returns how long an owner delays a request before it runs it. Another actor then takes as long again to
	// complete the request, as a Raft group will.
	Late func(owner int) time.Duration

	// SweepDelay returns the time between a sweep and the deletions that it asks for. Named receives the names of the
	// expired keys at the sweep.
	SweepDelay func() time.Duration
	Named      func(keys []string)

	// Returns reports whether the owner returns a batch for the shard without running it, because the node does not lead
	// the shard.
	Returns func(shard int) bool

	// Seen receives each call before it runs. It may panic.
	Seen func(owner int, c *cache.Call)
}

// NewWithFakes is New with fake owners.
func NewWithFakes(sys *actor.System, cfg *config.Config, ports Ports, f Fakes) *Node {
	last := &completer{sys: sys}
	last.self = actor.Spawn[completion](sys, "completer", 1<<16, last)
	return newNode(sys, cfg, ports, func(r actor.Receiver[shardMessage]) actor.Receiver[shardMessage] {
		return &fakeOwner{shardActor: r.(*shardActor), Fakes: f, last: last.self}
	})
}

// NewSingle is New for a member of a cluster with one shard. Its clients need no routes, so they may use several
// databases and any keys together, like those of a node alone.
func NewSingle(sys *actor.System, cfg *config.Config, ports Ports) *Node {
	n := newNode(sys, cfg, ports, func(r actor.Receiver[shardMessage]) actor.Receiver[shardMessage] {
		a := r.(*shardActor)
		*a.space.Attachment(new(cache.Call)) = script.NewEngine(a.node.shared.Scripts, false)
		return single{a}
	})
	n.shared.SetRoutes(nil)
	return n
}

type single struct{ *shardActor }

func (o single) Receive(m shardMessage) {
	if r, ok := m.(*request); ok && !o.node.pauses.stops(r.batch) {
		o.order(o.node.logOf(0), r)
		o.complete()
		return
	}
	o.shardActor.Receive(m)
}

// ShardOf returns the shard of a key.
func (n *Node) ShardOf(key string) int { return int(n.layout.Key([]byte(key)).Shard) }

// OwnerOf returns the index of the shard actor that owns a key.
func (n *Node) OwnerOf(key string) int { return n.layout.Owner(int(n.layout.Key([]byte(key)).Shard)) }

type fakeOwner struct {
	*shardActor
	Fakes
	last actor.Ref[completion]
}

// ripe is a delayed request that is due.
type ripe struct{ m shardMessage }

// deletions are the expired items that a sweep has found. The actor deletes them later.
type deletions struct {
	due  job
	now  cache.Millis
	more bool
}

func (ripe) toShard()       {}
func (*deletions) toShard() {}

func (o *fakeOwner) Receive(m shardMessage) {
	self, sys := o.node.shardRefs[o.owner], o.node.sys
	switch m := m.(type) {
	case *request:
		if o.Late != nil {
			actor.After(sys, o.Late(o.owner), self, shardMessage(ripe{m}))
			return
		}
		o.run(m, m.done)
	case *bookedRequest:
		o.see(m.batch)
		o.shardActor.Receive(m)
	case *walkStep:
		if o.Late != nil {
			actor.After(sys, o.Late(o.owner), self, shardMessage(ripe{m}))
			return
		}
		o.shardActor.Receive(m)
	case ripe:
		switch late := m.m.(type) {
		case *request:
			done := &actor.Join{}
			done.Add(1)
			o.run(late, done)
			o.last.Tell(completion{late.done, o.Late(o.owner)})
		case *walkStep:
			o.shardActor.Receive(late)
		}
	case sweep:
		if o.SweepDelay == nil {
			o.shardActor.Receive(m)
			return
		}
		d := &deletions{now: sys.NowMillis()}
		d.more = o.space.Due(d.now, sweepItems, d.due.expire)
		if o.Named != nil {
			o.Named(d.due.names())
		}
		actor.After(sys, o.SweepDelay(), self, shardMessage(d))
	case *deletions:
		m.due.run(o.space, m.now)
		o.publishUsage()
		if m.more {
			self.Tell(sweep{})
			return
		}
		actor.After(sys, o.node.sweepPeriod(), self, shardMessage(sweep{}))
	default: // parts of dumps, and evictions
		o.shardActor.Receive(m)
	}
}

func (o *fakeOwner) run(m *request, done *actor.Join) {
	if o.Returns != nil && o.Returns(m.shard) {
		done.Done()
		return
	}
	if m.atomic.round == nil {
		o.see(m.batch)
	}
	if own := m.done; done != own {
		m.done = done
		defer func() { m.done = own }()
	}
	o.shardActor.Receive(m)
}

func (o *fakeOwner) see(b *cache.Batch) {
	for c := b.First; c != nil && o.Seen != nil; c = c.Next {
		o.Seen(o.owner, c)
	}
}

func (d *job) names() (list []string) {
	for _, it := range d.items {
		list = append(list, string(d.text[it.from:it.to]))
	}
	return list
}

// completer completes requests that other actors have run, after a delay.
type completer struct {
	sys  *actor.System
	self actor.Ref[completion]
}

type completion struct {
	done  *actor.Join
	after time.Duration // 0: now
}

func (c *completer) Receive(m completion) {
	if m.after == 0 {
		m.done.Done()
		return
	}
	actor.After(c.sys, m.after, c.self, completion{done: m.done})
}
