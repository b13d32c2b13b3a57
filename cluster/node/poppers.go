package node

import (
	"math"
	"slices"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/waiting"
	"duva/resp"
)

// With a log, the owner of a front also has the queues of clients that wait for values (see waiter). A client joins them
// without an entry. When an entry has created a value, the client's command becomes a write of the front, like the writes of
// other clients, and pops the value when its entry is applied. If the value is gone by then, the client keeps its place.
//
//	BLPOP q --no key--> queues        RPUSH q x --entry--> applied: q has a client --BLPOP q--> writes --entry--> applied: reply
//
// If the front knows from the command that it will create a value, it puts the pops into the same entry, directly behind the
// command: see attach. So a push reaches a waiting client with one commit, and before the next command of the same pipeline. Only
// SWAPDB names no keys, so clients pop what it creates with the next entry.
//
// Replicas need not know about waiting clients, and a pop is as safe as any other write.

// mostPops limits the pops that one value causes at a time. The others follow when these have been applied.
const mostPops = 64

// mayWait runs a blocking command without an entry if its keys have no values for it: it changes nothing, and its client waits. It
// returns false if the command must pass the log.
func (a *executor) mayWait(s *replicated, r *request) bool {
	c := r.batch.First
	if !s.proposes() || r.batch.Whole || c.Cmd.Flags&cache.Write == 0 || !c.Cmd.Blocks(c.Args) {
		return false
	}
	if s.flights != nil && !a.node.fetchesOf(&c.Keys[0]).Entire(&c.Keys[0]) && s.flights.through(c, false) {
		return false // it is refused, because only its other key is written through
	}
	now := max(a.node.now(), s.clock)
	if !a.space.Idle(c, now) || a.space.Judge(c) != cache.Accepted || c.Cmd.Flags&cache.DenyOOM != 0 && a.node.full() {
		return false
	}
	a.readAt(s, r, now) // at another time the command might change something
	a.ran(r)
	return true
}

// blockIf makes the client of a call wait if the call has found no value.
func (a *executor) blockIf(s *replicated, r *request, c *cache.Call) {
	if !c.Empty || !c.Cmd.Blocks(c.Args) || r.batch.Whole {
		return
	}
	r.batch.Reply.Truncate(c.From)
	c.To, c.Empty = c.From, false
	w := r.client.block(a.space, c, &s.queues)
	if !s.proposes() {
		w.again()
	}
}

// note remembers the values that a call has created for waiting clients.
func (s *replicated) note(space *cache.Space, c *cache.Call) {
	if s.queues.Len() > 0 {
		s.filled = s.queues.Filled(space, c, s.filled)
	}
}

// offer lets clients pop the values that entries have created.
func (a *executor) offer(s *replicated) {
	if len(s.filled) == 0 {
		return
	}
	a.node.pushInvalidations(a.owners) // those of earlier writes precede the replies to readers of streams
	now, pops := max(a.node.now(), s.clock), queue{}
	for _, q := range s.filled {
		for range q.Most(a.space, mostPops) {
			p, key := q.Next(a.space, now)
			if p == nil {
				break
			}
			switch {
			case p.Client.gone():
			case a.node.popsThrough(p, key):
				p.Client.again()
			case p.Reader != nil && p.Client.read(a.space, key, now):
			default:
				pops.push(p.Client.pop(key, now))
			}
		}
	}
	clear(s.filled)
	s.filled = s.filled[:0]
	s.writes.precede(&pops)
}

// popsThrough reports whether an origin has to accept the pop of a waiting client. The client sends its command again then.
func (n *Node) popsThrough(p *waiting.Place[*waiter], key int) bool {
	return n.origins != nil && p.DB == 0 && n.fetchesOf(&p.Keys[key]).Entire(&p.Keys[key])
}

// wake makes clients ask again that wait for the new values of a change. The node has no log.
func (n *Node) wake(c *change) {
	if n.queues.Len() == 0 {
		return
	}
	keys := make([]cache.Key, len(c.values))
	for i := range keys {
		keys[i] = c.values[i].key
	}
	new(actor.Hold).StartAfter(n.sys, 0, func() {
		stored := cache.Call{Cmd: &cache.Load, Keys: keys, Now: n.now()}
		for _, q := range n.queues.Filled(n.all, &stored, nil) {
			for range q.Most(n.all, math.MaxInt) {
				if p, _ := q.Next(n.all, stored.Now); p != nil {
					p.Client.again()
				}
			}
		}
	}, n.shardTokens()...)
}

// pop returns the client's command, for one of its keys, as a write for the front.
func (w *waiter) pop(key int, now cache.Millis) *request {
	w.Away = true
	c := w.call
	c.Narrow(key)
	c.Now = now
	r := &request{batch: &cache.Batch{Known: true}, waiter: w} // replicas do not load the destination of BLMOVE either
	r.batch.Reply.Proto = w.proto
	r.batch.Add(&c)
	return r
}

// attachedPop is the pop of a waiting client in the entry of another client's call.
type attachedPop struct {
	after *cache.Call // EXEC, if the call is in a transaction
	pop   *request
}

// poppable are the types of values for which clients wait.
var poppable = []cache.Kind{cache.KindList, cache.KindSortedSet, cache.KindStream}

// gives returns the types of the values that a call may create for waiting clients, and the most elements that it may add.
func gives(c *cache.Call) (kinds []cache.Kind, most int) {
	if c.Cmd.Flags&cache.DenyOOM == 0 && !c.Cmd.Renames && c.Target() == c.DB {
		return nil, 0
	}
	switch c.Cmd.Group {
	case "list":
		return poppable[:1], len(c.Args) - 2 // RPUSH adds this many, and no other command adds more
	case "sorted-set", "geo":
		if c.Cmd.HasOneKey() { // ZADD
			return poppable[1:2], len(c.Args) - 2
		}
		return poppable[1:2], mostPops
	case "stream": // each group of consumers gets the entry
		return poppable[2:], mostPops
	case "generic": // RENAME, COPY, MOVE, RESTORE, SORT
		return poppable, mostPops
	}
	return nil, 0
}

// attach adds pops to a call that may create values for waiting clients. They run directly after it. attach returns the
// length of their commands, which exceeds room by one command at most.
func (f *front) attach(r *request, c *cache.Call, room int, judge func(*cache.Call) cache.Verdict) (size int) {
	kinds, most := gives(c)
	for i := 0; i < len(c.Keys) && most > 0; i++ {
		n, bytes := f.attachFor(r, c, c.Target(), &c.Keys[i], kinds, min(most, mostPops), room-size, judge)
		most -= n
		size += bytes
	}
	return size
}

// attachWhole adds pops to a transaction. They run directly after it, in the order in which its calls name the keys.
func (f *front) attachWhole(r *request, room int, judge func(*cache.Call) cache.Verdict) (size int) {
	for c := r.batch.First; c != r.last; c = c.Next {
		kinds, most := gives(c)
		if most == 0 {
			continue
		}
		db := c.Target()
		for i := range c.Keys {
			k := &c.Keys[i]
			if p, _ := f.queues.First(db, k, kinds); p == nil {
				continue
			}
			most = 0 // all elements that the transaction may give to this key, less the pops that it already has
			for o := r.batch.First; o != r.last; o = o.Next {
				if o.Target() == db && slices.ContainsFunc(o.Keys, func(other cache.Key) bool { return other.Hash == k.Hash }) {
					_, more := gives(o)
					most += more
				}
			}
			for _, p := range r.pops {
				if p.pop.last.DB == db && p.pop.last.Keys[0].Hash == k.Hash {
					most--
				}
			}
			_, bytes := f.attachFor(r, r.last, db, k, kinds, min(most, mostPops-len(r.pops)), room-size, judge)
			size += bytes
		}
	}
	return size
}

// attachFor adds pops of at most most clients that wait for a key. They run directly after the call after.
func (f *front) attachFor(r *request, after *cache.Call, db int, k *cache.Key, kinds []cache.Kind, most, room int, judge func(*cache.Call) cache.Verdict) (n, size int) {
	for n < most && size < room {
		p, key := f.queues.First(db, k, kinds)
		if p == nil {
			break
		}
		if p.Client.gone() {
			continue
		}
		pop := p.Client.pop(key, f.clock)
		pop.last = pop.batch.First
		if pop.last.Verdict = judge(pop.last); pop.last.Verdict != cache.Accepted {
			p.Away = false
			break
		}
		if f.flights != nil {
			f.flights.writes(pop.last, f.clock)
		}
		r.pops = append(r.pops, attachedPop{after, pop})
		size += resp.CommandLen(pop.last.Args)
		n++
	}
	return n, size
}

// detach removes the attached pops from requests that are no longer in an entry. With again set, the requests will be in another
// entry, and attach will find the clients again. Otherwise the pops end like the requests.
func (q *queue) detach(again, leads bool) {
	var all queue
	for r := q.pop(); r != nil; r = q.pop() {
		all.push(r)
		for _, p := range r.pops {
			if again {
				p.pop.waiter.stay(leads)
			} else {
				all.push(p.pop)
			}
		}
		r.pops = nil
	}
	*q = all
}

// runPops runs the calls of a batch up to the last one with an attached pop, and the pops.
func (a *executor) runPops(s *replicated, r *request) {
	b := r.batch
	for i, p := range r.pops {
		if i == 0 || r.pops[i-1].after != p.after {
			next := p.after.Next
			p.after.Next = nil
			a.space.Run(b)
			p.after.Next, b.First = next, next
		}
		a.runPop(s, p.pop)
	}
	r.pops = nil
}

// runPop runs the pop of a waiting client, which is a part of the current entry.
func (a *executor) runPop(s *replicated, r *request) {
	a.node.pushInvalidations(a.owners) // those of earlier writes precede the reply
	w, c := r.waiter, r.batch.First
	kind, ready := a.space.KindOf(c.DB, &c.Keys[0], c.Now)
	ready = ready && kind == w.Kind
	if w.Reader != nil {
		fault := ""
		if ready, fault = a.space.Ready(c, 0, c.Now); fault != "" {
			r.batch.Reply.Error(fault)
			w.end(&r.batch.Reply)
			return
		}
	}
	if ready {
		a.space.Run(r.batch)
		w.end(&r.batch.Reply)
		s.note(a.space, c)
		return
	}
	if w.Reader != nil {
		a.space.Run(r.batch) // as on the replicas: the consumer has been seen
	}
	w.stay(s.proposes())
}

// stay returns a client to its place after a pop that has found nothing or will not run.
func (w *waiter) stay(leads bool) {
	switch w.Away = false; {
	case w.ending != nil:
		w.end(w.ending)
	case !leads:
		w.again()
	}
}

// popEnded handles the end of a pop that was in no applied entry: it has an error, or the client has to ask again.
func (w *waiter) popEnded(b *cache.Batch) {
	switch {
	case b.First == nil:
		w.end(&b.Reply)
	case w.ending != nil:
		w.end(w.ending)
	default:
		w.again()
	}
}

// again ends the wait without a reply. The client's session receives the command again, and finds out where to run it.
func (w *waiter) again() {
	if w.until != 0 {
		left := max(time.Millisecond, w.until-w.client.node.sys.Elapsed())
		w.call.SetTimeout(left.Milliseconds())
	}
	w.leave()
	w.client.repeat(repeated{w.call.Args, w.silent})
}

// dismiss makes all waiting clients ask again, because this node has ceased to lead the shard. Those with a pop under way wait
// for its end.
func (s *replicated) dismiss() {
	s.queues.Each(func(p *waiting.Place[*waiter]) {
		if !p.Away {
			p.Client.again()
		}
	})
}
