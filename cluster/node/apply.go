package node

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/bulk"
	"duva/cluster/waiting"
	"duva/config"
	"duva/resp"
)

// A member of a cluster runs the commands of each shard in the order of the shard's log. The front of the shard decides
// which batches may run (see front), and the shard actor runs them here. Committed entries arrive as spans, and one turn
// applies only a slice of a span, so that requests for other shards run in between.

// replicated is the state that a shard actor keeps for one shard of a member.
type replicated struct {
	front
	logMemory
	gather gathering
	number int

	backlogs backlogs // writes for the origins of the keys
	heldBack queue    // requests that wait until the backlogs have room

	successions []*succession // by line of the settings; nil: this node does not lead the log, or no line has `write through`

	used   atomic.Bool // see Node.Written
	span   span
	filled []*waiting.Queue[*waiter] // values for them that entries have created: see offer
	quiet  []func()                  // to be called when no write of this node's clients is under way

	applying  bool           // the actor has begun to apply span
	replacing []shardMessage // each *install and resetShard that waits for the end of span
	install   *install       // under way, or failed; nil: the shard is complete. Until then it runs no commands
}

// span is a series of committed entries. It belongs to the replica until Node.Apply sends it to the shard actor, and
// belongs to the actor until done is called. So there is one span at a time for each shard.
type span struct {
	shard   int
	entries []Entry
	done    func()

	// The entry that is being applied. parts are its batches if this node has proposed it and the clients still wait.
	// Otherwise rest has its commands.
	opened bool
	parts  queue
	rest   []byte
	time   cache.Millis
	seed   uint64
	place  uint64 // number of its commands that have run, without SELECT
	db     int    // database of the commands in rest
	texts  texts  // of the scripts in the entry so far
	terms  terms
	whole  bool // rest begins inside a transaction
	begun  bool // ... of which a command has run
	skips  bool // ... which is not to run

	decoded *decoder // has commands of the entry, one of which takes long and has run a slice only; or nil

	follows bool // the last command was in the same transaction as the next one
}

// News from the replica of a shard.
type (
	proposalEnded struct {
		shard int
		id    uint64
		end   End
	}
	readConfirmed struct {
		shard int
		id    uint64
		end   End
		aside bool // see stepAside
	}
	leadChanged struct {
		shard int
		leads bool
	}
)

// Joined reports that a member has become part of a cluster, or has started as one. Its shards are empty, and its replicas start afterwards.
// All members then order large sorted sets alike, so ZSCAN continues after a failover.
func (n *Node) Joined(cluster [20]byte) {
	n.indexKey.Store(&[2]uint64{binary.LittleEndian.Uint64(cluster[:]), binary.LittleEndian.Uint64(cluster[8:])})
}

// adoptIndexKey gives the space the key of Node.Joined. The actor calls it before its shards receive items.
func (a *shardActor) adoptIndexKey() {
	if key := a.node.indexKey.Load(); key != nil {
		a.space.SetIndexKey(*key)
	}
}

// retry asks a shard actor to repeat the proposals and questions that its replicas have refused.
type retry struct{}

func (*span) toShard()         {}
func (proposalEnded) toShard() {}
func (readConfirmed) toShard() {}
func (leadChanged) toShard()   {}
func (retry) toShard()         {}

const (
	retryPeriod = 5 * time.Millisecond

	// sliceCalls and sliceBytes bound the commands that one turn applies: some 0.1 ms of work. One batch, or one group of
	// decoded commands, may exceed them.
	sliceCalls  = 512
	sliceBytes  = 256 << 10
	decodeCalls = 64 // commands that are decoded together, so that the cache can overlap their lookups

	proposedItems = 1024 // deletions that a sweep proposes at a time, because each time takes as long as a write

	// replicaMessages is the number of messages that a shard's replica may have in the mailbox of the shard actor: a
	// span, the ends of two entries and two questions, a message about each snapshot under way, and changes of the
	// leadership, of which there are few in a second.
	replicaMessages = 16
)

// Apply applies committed entries of a shard's log. done is called when all of them have been applied; the next span may
// be passed then. The replica calls Apply, Ended, Confirmed and Lead in the order of the log.
func (n *Node) Apply(shard int, entries []Entry, done func()) {
	p := &n.state(shard).span
	*p = span{shard: shard, entries: entries, done: done}
	n.tellShard(shard, p)
}

// Ended reports the end of a proposal that will not be applied, or may only be applied after its clients have been
// answered. id is that of Cluster.Propose.
func (n *Node) Ended(shard int, id uint64, end End) {
	n.tellShard(shard, proposalEnded{shard, id, end})
}

// Confirmed answers Cluster.Confirm.
func (n *Node) Confirmed(shard int, id uint64, end End) {
	n.tellShard(shard, readConfirmed{shard: shard, id: id, end: end})
}

// Lead reports that this node has begun to lead a shard, or no longer does. Its leadership begins after the entries of
// all earlier leaders have been passed to Apply.
func (n *Node) Lead(shard int, leads bool) { n.tellShard(shard, leadChanged{shard, leads}) }

// tellShard sends news from a replica to the shard's actor, at the end of a turn. The mailbox has room for replicaMessages of
// each shard. If it is full, the actor has stood still for seconds, and the node stops, because its state would miss the news.
func (n *Node) tellShard(shard int, m shardMessage) {
	ref := n.journalOr(shard)
	n.certain(ref, m, ref.TellNext(m))
}

// journalOr returns the actor of a shard, or the journal for Whole.
func (n *Node) journalOr(shard int) actor.Ref[shardMessage] {
	if shard == Whole {
		return n.journal.ref
	}
	return n.shardRefs[n.layout.Owner(shard)]
}

// certain stops the node if an actor has refused a message.
func (n *Node) certain(to actor.Ref[shardMessage], m shardMessage, taken bool) {
	if !taken && !n.sys.Stopped() {
		panic(fmt.Sprintf("node: an actor %q does not take %T", to.Name(), m))
	}
}

// Written reports whether a member has applied any command to its shards, or installed a snapshot, since it was last reset.
func (n *Node) Written() bool {
	return slices.ContainsFunc(n.replicated, func(s *replicated) bool { return s.used.Load() })
}

// newReplicated makes the states of all shards of a member.
func newReplicated(shards int) []*replicated {
	all := make([]*replicated, shards)
	for i := range all {
		all[i] = &replicated{number: i, front: front{most: entryBytes}}
	}
	return all
}

// receive handles a message about replicated shards.
func (a *shardActor) receive(m shardMessage) {
	switch m := m.(type) {
	case *request:
		a.order(a.node.replicated[m.shard], m)
	case *span:
		a.adoptIndexKey()
		a.apply(a.node.replicated[m.shard])
	case proposalEnded:
		s := a.node.replicated[m.shard]
		a.entryEnded(s, m.id, m.end)
		a.advance(s)
		s.settled()
	case declined:
		a.node.fromPeers.Add(-1)
		a.receive(proposalEnded(m))
	case submission:
		a.receiveGuest(a.node.replicated[0], m)
	case readConfirmed:
		s := a.node.replicated[m.shard]
		if !m.aside && m.end == Fresh && s.asksForScript(m.id) {
			m.aside = true
			a.stepAside(m.shard, m)
			return
		}
		s.confirmed(m.id, m.end)
		a.advance(s)
	case leadChanged:
		s := a.node.replicated[m.shard]
		if s.leads && !m.leads && !a.node.Replicated() {
			a.tracked.Emptied() // this node does not learn in time of changes by the next leader
		}
		s.lead(m.leads)
		if !s.proposes() {
			s.dismiss()
		}
		s.flights.leadMoved(m.shard, m.leads)
		a.node.leadOrigins(s, m.leads)
		a.node.deliver(s)
		a.space.SetLed(m.shard, s.proposes())
		a.advance(s)
	case *install:
		a.adoptIndexKey()
		a.replace(a.node.replicated[m.shard], m)
	case resetShard:
		a.replace(a.node.replicated[m.shard], m)
	case installed:
		a.installed(a.node.replicated[m.of.shard], m)
	case collected:
		s := a.node.replicated[m.shard]
		s.gather.postponed = false
		a.advance(s)
	case gathered:
		s := a.node.replicated[m.shard]
		s.gather.timed = false
		a.advance(s)
	case *storeOrder:
		a.node.delivered(a.node.replicated[m.owner], m)
	case deliverAgain:
		a.node.delivered(a.node.replicated[m.shard], m)
		a.advance(a.node.replicated[m.shard])
	case reportEnded:
		a.node.delivered(a.node.replicated[m.shard], m)
	case logTurn:
		m.then()
	case retry:
		a.retrying = false
		now := a.node.now()
		for s := range a.logs {
			s.retry(now)
			a.returnUnheld(s)
			a.advance(s)
		}
	}
	a.complete()
}

// order passes a batch to the front of its shard, or runs it at once if it only reads and --reads allows that.
func (a *shardActor) order(s *replicated, r *request) {
	if s.install != nil {
		a.finished.push(r) // it returns to its session
		return
	}
	if reads := a.node.Config().Reads; reads != config.ReadsLinearizable && !hasWrite(r.batch) && !r.everywhere && !r.blocks() {
		if reads == config.ReadsLocal {
			a.read(s, r)
			a.ran(r)
			return
		}
		if a.readLeased(s, r) {
			a.ran(r)
			return
		}
	}
	if a.node.holdBack(s, r) {
		return
	}
	if a.mayWait(s, r) {
		return
	}
	if s.add(r); !a.postpone(s) {
		a.advance(s)
	}
}

// advance proposes the next entry of a shard and asks for its next reads, if the front allows that. Then it runs or
// returns the batches that are ready.
func (a *shardActor) advance(s *replicated) {
	cluster, sys := a.node.ports.Cluster, a.node.sys
	a.offer(s)
	if a.node.pauses.still() {
		s.back.add(&s.writes) // their clients wait for the end of the pause
	}
	for s.writes.first == nil && len(s.grants) > 0 || s.writes.first != nil && !a.gathers(s) {
		seed := sys.Uint64()
		a.allowShard(s)
		waiting := s.writes.n
		entry := s.close(a.node.now(), seed, s.settles(), a.judge)
		if s.closed(sys.Elapsed()) {
			a.publishUsage()
			a.node.quotas.press()
		}
		if entry == nil {
			break
		}
		s.gather.left(waiting-s.writes.n, sys.Elapsed())
		if !a.proposeEntry(s, seed, entry) {
			s.ended(seed, Busy)
		}
		a.admitGuests(s)
	}
	if len(s.guests) == 0 && !s.front.writing() && s.settles() {
		a.admitGuests(s) // no transaction waits for the log any more
	}
	for s.reads.first != nil {
		id := sys.Uint64()
		if !s.ask(id) {
			break
		}
		if !cluster.Confirm(s.number, id) {
			s.confirmed(id, Busy)
		}
	}
	for r := s.ready.pop(); r != nil; r = s.ready.pop() {
		if r.everywhere && r.last == nil && !a.holdsAll {
			a.everywhere(func() {
				s.ready.push(r)
				a.advance(s)
				a.complete()
			})
			continue
		}
		if s.install == nil || r.last != nil { // with last set, all its calls fail
			a.read(s, r)
		}
		a.ran(r)
	}
	a.finished.add(&s.back)
	if s.held && !a.retrying {
		a.retrying = true
		actor.After(sys, retryPeriod, a.node.shardRefs[a.owner], shardMessage(retry{}))
	}
}

// ran completes a request whose batch has run, unless it waits for keys from their origins.
func (a *executor) ran(r *request) {
	if !a.node.awaits(r, a.owners) {
		a.finished.push(r)
	}
}

// read runs a batch that changes nothing: its writes, if it has any, fail.
func (a *executor) read(s *replicated, r *request) { a.readAt(s, r, max(a.node.now(), s.clock)) }

// readAt is read at a given time.
func (a *executor) readAt(s *replicated, r *request, now cache.Millis) {
	began := a.node.sys.Elapsed()
	b, first := r.batch, r.batch.First
	for c := b.First; c != nil; c = c.Next {
		c.Now = now
	}
	if b.Whole && b.First.Verdict <= cache.Accepted {
		b.Refuse(judgeWhole(b, r.watches, now, a.space.Judge))
	}
	if r.until != nil {
		defer cutBefore(b, r.until)()
		r.until = nil
	}
	if full := b.Full; r.last != nil {
		b.Full = 0
		a.space.Run(b)
		b.Full = full
	} else if r.everywhere && b.First.Verdict <= cache.Accepted {
		a.runEverywhere(s, r)
	} else {
		b.Pauses = b.Whole
		a.space.Run(b)
		b.Pauses = false
	}
	b.Spent += a.node.sys.Elapsed() - began
	if b.First == nil && first != nil {
		a.blockIf(s, r, first)
	}
}

// cutBefore ends a batch before one of its calls. The function that it returns adds the rest again.
func cutBefore(b *cache.Batch, rest *cache.Call) func() {
	last := b.First
	for last.Next != rest {
		last = last.Next
	}
	last.Next = nil
	return func() {
		if last.Next = rest; b.First == nil {
			b.First = rest
		}
	}
}

// readLeased runs a batch without writes under the lease of this node. It returns false if there is no lease, or if it
// has ended before the batch was complete: another leader may have changed the values then.
func (a *shardActor) readLeased(s *replicated, r *request) bool {
	cluster, b := a.node.ports.Cluster, r.batch
	if !cluster.Leased(s.number, s.index) {
		return false
	}
	first, ran, mark := b.First, b.Ran, b.Reply.Mark()
	a.read(s, r)
	if cluster.Leased(s.number, s.index) {
		return true
	}
	b.First, b.Ran = first, ran
	b.Reply.Truncate(mark)
	if s.flights != nil {
		s.flights.forget()
	}
	return false
}

// sweepLogged proposes the deletion of expired keys in the shards that this node leads. The next sweep waits until
// the commands have been applied, because it would find the same keys again.
func (a *shardActor) sweepLogged(now cache.Millis, still, more bool) {
	if a.fetches != nil && !still {
		a.dismiss(now)
		a.refresh(now)
		a.sendAgain(now)
		a.unloadPostponed(now)
	}
	expires := true
	if a.node.Replicated() {
		a.giveUp(a.node.replicated[0])
		expires = a.node.replicated[0].leads
	}
	if !still {
		a.due.reset()
		more = a.space.Due(now, proposedItems, a.expire) && expires || more
		a.due.start(a.node, func() { a.sweepAgain(more && !a.due.refused()) })
	} else {
		a.sweepAgain(more)
	}
	a.publishUsage()
	a.complete()
}

// complete ends the requests that this turn has run or returned. Clients with copies of changed keys receive their
// invalidations first.
func (a *shardActor) complete() {
	events := a.announce()
	a.finish(events)
}

// finish completes the requests that this turn has run or returned. events is the result of Node.announce.
func (a *executor) finish(events bool) {
	for r := a.finished.pop(); r != nil; r = a.finished.pop() {
		if r.waiter != nil {
			r.waiter.popEnded(r.batch)
		} else if r.evicts != nil {
			a.evictionsEnded(r.evicts)
		} else {
			a.node.complete(r.done, events)
		}
	}
}

// apply applies a slice of a span. The rest queues behind the requests that have arrived meanwhile.
func (a *shardActor) apply(s *replicated) {
	p, begins := &s.span, !s.applying
	s.applying = true
	if begins && mayRunScript(p.entries) {
		a.stepAside(s.number, p)
		return
	}
	if !s.used.Load() && slices.ContainsFunc(p.entries, func(e Entry) bool { return len(e.Data) > 0 }) {
		s.used.Store(true)
	}
	if !a.slice(s, a.advance) {
		if r := p.parts.first; r != nil && r.everywhere {
			a.everywhere(func() { a.apply(s) })
			return
		}
		a.node.tellShard(s.number, p)
		return
	}
	if a.limits.bytes == 0 && a.heard != nil {
		a.publishUsage()
	}
	a.settle()
	if s.evicting {
		a.complete() // the next entry may need evictions too
	}
	a.advance(s) // a transaction or the rest of a batch may wait for its next entry
	a.complete()
	a.node.deliver(s)
	done := p.done
	*p = span{shard: p.shard}
	s.applying = false
	s.settled()
	replacing := s.replacing
	s.replacing = nil
	for _, m := range replacing {
		a.replace(s, m)
	}
	done()
}

// executor runs committed entries on the keys of a space.
type executor struct {
	node     *Node
	space    *cache.Space
	owners   []int // of the keys in the space
	decoder  *decoder
	finished queue // requests that the present turn has run or returned
	holdsAll bool  // the present turn holds all shard actors
}

// slice runs the next commands of a span, and reports whether it has run the last one. It calls next after it has
// recognized an entry: the following one can be on its way while this one is applied.
func (a *executor) slice(s *replicated, next func(*replicated)) (ended bool) {
	p := &s.span
	a.space.Record(s.backlogs.recorder())
	defer a.space.Record(nil)
	live := int64(a.space.Live())
	defer func() { s.growing += int64(a.space.Live()) - live }()
	for calls, bytes := 0, 0; len(p.entries) > 0; {
		if (calls >= sliceCalls || bytes >= sliceBytes) && !p.whole {
			return false
		}
		e := &p.entries[0]
		s.fence(e.Term)
		if len(e.Data) == 0 {
			s.index, p.entries = e.Index, p.entries[1:]
			continue
		}
		a.space.SetStreamSettings(streamSettingsIn(e.Data))
		if !p.opened {
			p.open(e.Data)
			p.parts = s.applied(p.time, p.seed)
			if p.parts.first != nil {
				p.rest = nil
				clients := p.parts.n + s.writes.n
				if p.parts.first.evicts != nil {
					clients--
				}
				s.gather.back(clients, a.node.sys.Elapsed())
				next(s)
				s.backlogs.follow(s.backlogs.own)
			} else {
				s.backlogs.follow(nil)
			}
			a.space.Record(s.backlogs.recorder())
			bytes += len(e.Data)
		}
		before := p.place
		if r := p.parts.first; r != nil && r.everywhere && !a.holdsAll {
			return false
		}
		if r := p.parts.pop(); r != nil {
			if !a.runPart(s, r) {
				p.parts.precede(&queue{r, r, 1})
				return false
			}
		} else if !a.runDecoded(s) {
			return false
		}
		calls += int(p.place-before) + 1
		if p.parts.first == nil && len(p.rest) == 0 {
			after := a.weigh(s)
			s.ledger.Add(e.Index, s.growing+after-live)
			s.index, s.growing, s.opened, live = e.Index, 0, balance{}, after
			p.entries, p.opened = p.entries[1:], false
			if s.flights != nil {
				s.flights.applied(p.seed)
			}
		}
	}
	return true
}

// settles reports whether all entries that the shard actor has received are applied.
func (s *replicated) settles() bool { return !s.applying || len(s.span.entries) == 0 }

// writing reports whether writes of this node's clients may be under way: proposed, or partly applied.
func (s *replicated) writing() bool { return s.applying || s.front.writing() }

// settled calls the functions in quiet if no write of this node's clients is under way.
func (s *replicated) settled() {
	if len(s.quiet) == 0 || s.writing() {
		return
	}
	quiet := s.quiet
	s.quiet = nil
	for _, f := range quiet {
		f()
	}
}

// open begins an entry.
func (p *span) open(data []byte) {
	p.time = cache.Millis(binary.LittleEndian.Uint64(data))
	p.seed = binary.LittleEndian.Uint64(data[8:])
	p.rest = data[entryHeader:]
	p.place, p.db, p.opened, p.whole, p.begun, p.skips = 0, 0, true, false, false, false
	p.texts, p.terms = texts{}, terms{}
}

// runPart runs the calls of a batch that belong to the current entry. It returns false if one of them takes long and has run a
// slice only: see cache.Job. The caller continues with the same batch, and runs no other entry before.
func (a *executor) runPart(s *replicated, r *request) (ended bool) {
	began := a.node.sys.Elapsed()
	p, b := &s.span, r.batch
	if b.Slices() == 0 { // the batch begins
		p.place = r.stamp(p.time, p.seed, p.place)
		if b.First.Cmd == backlogRow {
			s.backlogs.change(a.space, b.First.Args, p.time, p.seed+p.place)
			b.First = nil
			a.finished.push(r)
			return true
		}
		if r.misses(p.entries[0].Index) {
			r.tries++
			for _, p := range r.pops {
				a.runPop(s, p.pop)
			}
			r.pops = nil
			s.continues(r)
			return true
		}
		if r.waiter != nil {
			a.runPop(s, r)
			for _, p := range r.pops { // of clients that wait for the destination of BLMOVE
				a.runPop(s, p.pop)
			}
			return true
		}
	}
	rest, full, first := r.last.Next, b.Full, b.First
	r.last.Next, b.Full, b.Known = nil, 0, true
	if r.everywhere {
		a.runEverywhere(s, r)
	}
	pauses := !b.Whole || len(r.pops) == 0 // else runPops begins the transaction
	a.runPops(s, r)
	b.Pauses = pauses
	if s.allowance.space == nil {
		a.space.Run(b)
	} else {
		before := a.space.Live()
		a.space.Run(b)
		s.allowance.learn(first, b.First, int64(a.space.Live()-before))
	}
	b.Pauses, b.Known = false, false
	for c := first; c != b.First; c = c.Next {
		s.note(a.space, c)
	}
	r.last.Next, b.Full = rest, full
	b.Spent += a.node.sys.Elapsed() - began
	if b.First != nil {
		return false
	}
	a.blockIf(s, r, first)
	b.First = rest
	if rest != nil {
		s.continues(r)
	} else {
		a.finished.push(r)
	}
	return true
}

// runDecoded runs the next commands of an entry that no client of this node waits for. It returns false if one of them takes long
// and has run a slice only.
func (a *executor) runDecoded(s *replicated) (ended bool) {
	p, d := &s.span, a.decoder
	if p.decoded != nil {
		d = p.decoded
	} else if !d.decode(a.space, s) {
		panic(fmt.Sprintf("node: entry %d of shard %d is damaged: %.80q", p.entries[0].Index, s.number, p.rest))
	}
	a.space.Hear(a.node.Replicated()) // each node of a replicated server publishes all keyspace events
	defer a.space.Hear(false)
	if !d.run(a.space, s) {
		if p.decoded == nil {
			p.decoded, a.decoder = d, new(decoder) // for the other shards
		}
		return false
	}
	p.decoded = nil
	return true
}

// decoder runs the commands of entries that no client of this node waits for. Its memory is used again and again.
type decoder struct {
	args  [][]byte
	keys  []cache.Key
	calls [decodeCalls]cache.Call
	n     int // number of calls
	batch cache.Batch
}

// keptArguments limits the tables that a decoder keeps.
const keptArguments = 4096

// decode reads the next commands of an entry in the shard's span. It returns false if they are damaged.
func (d *decoder) decode(space *cache.Space, s *replicated) (ok bool) {
	n, layout, p := 0, space.Layout(), &s.span
	d.n, d.batch.Pauses, d.batch.Whole = 0, !p.begun, false
	for n < decodeCalls && len(p.rest) > 0 && len(d.args) < keptArguments {
		from, first, before := len(d.args), len(d.keys), p.rest
		var ok bool
		if d.args, p.rest, ok = resp.CutCommand(d.args, p.rest); !ok {
			return false
		}
		args := d.args[from:len(d.args):len(d.args)]
		cmd := entryCommands.Find(args)
		if cmd == nil || !cmd.AllowsArity(len(args)) {
			return false
		}
		if cmd.Scope == cache.ScopeScript {
			if args[1], ok = p.texts.read(args[1]); !ok {
				return false
			}
		}
		if cmd == multiRow || cmd == execRow {
			if !p.mark(cmd, args) {
				return false
			}
			continue
		}
		if cmd == levelRow {
			if p.terms, ok = parseTerms(args); !ok {
				return false
			}
			continue
		}
		if cmd == behindRow {
			s.backlogs.follow(args[1:])
			space.Record(s.backlogs.recorder())
			continue
		}
		if cmd == backlogRow {
			if n > 0 { // it runs after the commands before it
				p.rest = before
				break
			}
			p.place++
			ok = s.backlogs.change(space, args, p.time, p.seed+p.place)
			clear(d.args)
			d.args = d.args[:0]
			return ok
		}
		if cmd == selectRow {
			db, ok := cache.ParseInt(args[1])
			if !ok || db < 0 || db >= int64(layout.Databases) {
				return false
			}
			p.db = int(db)
			continue
		}
		if p.skips {
			p.place++
			continue
		}
		for i, arg := range args {
			if len(arg) >= resp.OwnedBytes {
				args[i] = bulk.Clone(arg) // the cache keeps it, and must not keep the entry
			}
		}
		if p.terms.level < markedLevel && cmd.ForLegacy() != nil {
			cmd = cmd.ForLegacy() // it finds the keys as the leader did
		}
		keys, _ := cmd.CountKeys(args)
		for i := range keys {
			d.keys = append(d.keys, layout.Key(args[cmd.KeyAt(args, i)]))
		}
		d.calls[n] = cache.Call{Cmd: cmd, Args: args, Keys: d.keys[first:len(d.keys):len(d.keys)], DB: p.db, Now: p.time, Seed: p.seed + p.place, Verdict: cache.Accepted, Marks: cache.Unheard}
		p.terms.impose(&d.calls[n])
		if p.whole && p.follows {
			d.calls[n].Marks |= cache.Joined
		}
		d.batch.Whole = d.batch.Whole || p.whole
		p.follows = p.whole
		d.batch.Add(&d.calls[n])
		n++
		p.place++
	}
	d.n, p.begun = n, p.whole && p.follows
	return true
}

// run runs the commands that decode has read. It returns false if one of them takes long and has run a slice only: call it again. If
// the commands belong to a transaction, this happens only before the first of them.
func (d *decoder) run(space *cache.Space, s *replicated) (ended bool) {
	d.batch.Known = true
	space.Run(&d.batch)
	if d.batch.First != nil {
		return false
	}
	for i := range d.n {
		s.note(space, &d.calls[i])
		if s.flights != nil && d.calls[i].Cmd == loadRow {
			s.flights.applies(&d.calls[i])
		}
	}
	d.batch.Reset()
	clear(d.calls[:d.n])
	clear(d.args)
	clear(d.keys)
	d.args, d.keys = d.args[:0], d.keys[:0]
	if cap(d.args) > 2*keptArguments {
		d.args, d.keys = nil, nil
	}
	return true
}

// entryCommands are the commands that an entry may contain.
var (
	entryCommands = cache.NewTable(cache.Commands, script.Commands, []cache.Command{cache.ExpireDue, cache.Evict, cache.ClearShard, cache.Load, cache.Unload, cache.Outdate, cache.RestoreParts, cache.Spare, {Name: "select", Arity: 2}, {Name: "multi", Arity: -1}, {Name: "exec", Arity: 1},
		{Name: "level", Arity: -2}, {Name: "behind", Arity: -2}, {Name: "backlog", Arity: -6, Flags: cache.Write, KeyAccess: "RM delete"}})
	selectRow = entryCommands.Lookup([]byte("select"))
	multiRow  = entryCommands.Lookup([]byte("multi"))
	execRow   = entryCommands.Lookup([]byte("exec"))
)
