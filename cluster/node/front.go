package node

import (
	"encoding/binary"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/internal/bulk"
	"duva/cluster/waiting"
	"duva/resp"
)

// front decides the order of one shard's commands in a cluster: which batches wait for the log, which entries are under
// way, and which reads wait until the state is known to be new enough. The shard actor that owns the shard calls it, and
// then runs or returns the batches in ready and back. A front has no clock and sends nothing.
//
// A batch with a write waits in writes until an entry has room for it:
//
//	add -> writes -> close: an entry under way -> applied: its batches run, reads included
//	         ^                                 -> ended:   see there
//	         +---- Busy, or the rest of a batch that was too long for its entry
//
// A batch without a write waits in reads until Confirm answers a question that was asked later:
//
//	add -> reads -> ask: a question under way -> confirmed: ready
//
// Each client has at most one batch for a shard, so the number of batches that wait is at most that of the clients.
type front struct {
	leads   bool         // this node leads the shard
	submits bool         // it closes entries as a follower too: see Submitter
	held    bool         // the replica has refused something: nothing is proposed or asked until retry
	clock   cache.Millis // time of the newest entry that was proposed or applied
	index   uint64       // of the last entry that has been applied completely
	most    int          // entryBytes; tests lower it
	words   []byte       // a behindRow for each entry, or nil
	texts   texts        // of the entry that close returns
	terms   terms        // of the next entry

	allowance allowance // of the next entry
	opened    balance   // of the entry that is being applied, if this front has proposed it

	relief Relief // the least that the writes in the next entry must offer: see diskRefused

	writes  queue
	entries [underWay]proposal
	reads   queue
	asks    [underWay]question

	queues waiting.Queues[*waiter] // clients that wait for values; empty unless this node leads the shard

	flights *flights // nil: no key has an origin

	guests map[uint64][20]byte // the nodes whose entries this leader has passed on to its log, by the ids of these entries
	lobby  []submission        // further ones, which wait: see receiveGuest

	ready queue // batches to run now
	back  queue // batches to return to their sessions, which find out where to run them
}

// Limits of a front.
const (
	underWay   = 2       // entries, and questions, at the same time. While they are under way, the next ones grow
	entryBytes = 1 << 20 // of the commands in an entry, unless it has only one command

	entryHeader = 16
	selectBytes = 32 // at most, for a SELECT
)

// An entry has a header and the write commands in the form of resp.AppendCommand:
//
//	+----------+----------+===========================+
//	| time (8) | seed (8) | SET k v  DEL k  SELECT 3  |
//	+----------+----------+===========================+
//
// Numbers are little-endian. time is in milliseconds since the epoch. All replicas run the commands at this time, and the
// n-th command with the seed seed+n. seed also identifies the entry: see front.applied. The first commands are for
// database 0, and those after a SELECT for another one. Commands between MULTI and EXEC are a transaction: see
// front.fitWhole. The entry has the text of each script once: see texts. It begins with its level: see terms.

// turn is the place of a request in a front. The zero value is right for a new request.
type turn struct {
	at    uint64 // the only index at which the entry may run the transaction; 0: any
	tries int    // number of entries that were at another index
	next  *request
	last  *cache.Call   // the last call that runs with the entry; nil: not in an entry, and the batch may stop when it is full
	pops  []attachedPop // in the entry, in the order of their calls
	lacks bool          // the first call that is not in the entry needs a key that has to be loaded from its origin, or writes through
	until *cache.Call   // the request returns to its client before this call, which writes through; nil: it has none

	awaited   bool // the request has waited for a key, and continues where it is
	elsewhere bool // the first call needs a key that only the leader of the shard can load
}

// queue is a list of n requests. A request is in one queue at a time.
type queue struct {
	first, last *request
	n           int
}

func (q *queue) push(r *request) {
	r.next = nil
	if q.first == nil {
		q.first = r
	} else {
		q.last.next = r
	}
	q.last = r
	q.n++
}

func (q *queue) pop() *request {
	r := q.first
	if r != nil {
		q.first, r.next = r.next, nil
		q.n--
	}
	return r
}

// add moves all requests of another queue to the end of q.
func (q *queue) add(o *queue) {
	if o.first == nil {
		return
	}
	if q.first == nil {
		q.first = o.first
	} else {
		q.last.next = o.first
	}
	q.last = o.last
	q.n += o.n
	*o = queue{}
}

// precede moves all requests of another queue to the beginning of q.
func (q *queue) precede(o *queue) {
	o.add(q)
	*q, *o = *o, queue{}
}

// proposal is an entry under way.
type proposal struct {
	seed uint64
	full bool // it had no room for all batches that waited
	balance
	term  uint64        // in which it was submitted
	until time.Duration // when the front gives it up, if it was submitted
	parts queue         // the batches whose commands it has; empty: there is no such entry
}

// question is a Confirm under way.
type question struct {
	id    uint64
	reads queue // empty: there is no such question
}

// add accepts a batch.
func (f *front) add(r *request) {
	r.last, r.until = nil, nil
	if r.batch.Whole && r.batch.First.Answered() {
		f.ready.push(r)
	} else if r.effects != nil && r.effects.urgent {
		r.next = nil
		f.writes.precede(&queue{r, r, 1})
	} else if hasWrite(r.batch) {
		f.writes.push(r)
	} else {
		f.reads.push(r)
	}
}

// hasWrite reports whether a batch has a write.
func hasWrite(b *cache.Batch) bool {
	for c := b.First; c != nil; c = c.Next {
		if c.Cmd.Flags&cache.Write != 0 {
			return true
		}
	}
	return false
}

// blocks reports whether the client of a batch may wait for a value.
func (r *request) blocks() bool {
	return !r.batch.Whole && r.batch.First != nil && r.batch.First.Cmd.Blocks(r.batch.First.Args)
}

// slot returns the place for another entry, or nil if the waiting writes must stay together: an entry costs three nodes
// as much work as some twenty writes, and each of their disks a sync. So while an entry is under way, another one may
// follow only if the first is full.
func (f *front) slot() *proposal {
	var free *proposal
	for i := range f.entries {
		switch e := &f.entries[i]; {
		case e.parts.first == nil:
			free = e
		case !e.full:
			return nil
		}
	}
	return free
}

// close returns the next entry if batches wait and slot has a place for it, else nil. judge decides about each write; a
// refused one keeps its place in the batch. seed is a random number.
// settled is false while an entry is being applied.
//
// If a batch does not fit, the rest of it waits until its first part has been applied. Otherwise the first part could be
// refused and run again after the second.
func (f *front) close(now cache.Millis, seed uint64, settled bool, judge func(*cache.Call) cache.Verdict) []byte {
	switch {
	case f.held || f.writes.first == nil:
		return nil
	case !f.proposes():
		f.back.add(&f.writes)
		f.held = true
		return nil
	}
	e := f.slot()
	if e == nil {
		return nil
	}
	if f.relief != NoRelief {
		judge = f.relieving(judge)
	}
	size, full := 0, false
	f.clock = max(f.clock, now)
	defer func() { f.texts = texts{} }()
	for !full && f.writes.first != nil {
		r := f.writes.first
		before := size
		f.allowance.entry.frees += r.frees
		if r.batch.Whole {
			size, full = f.fitWhole(r, e, size, settled, judge)
		} else {
			size, full = f.fit(r, size, judge)
		}
		switch {
		case size > before:
			e.parts.push(f.writes.pop())
			if r.until = nil; r.lacks {
				f.flights.forget()
			}
		case r.until != nil:
			f.refused(f.writes.pop())
		case r.lacks:
			f.flights.await(f.writes.pop())
		case !full:
			f.refused(f.writes.pop())
		}
	}
	if size == 0 {
		return nil
	}
	e.seed, e.full, e.balance = seed, full && !f.allowance.starved, f.allowance.entry
	if f.flights != nil {
		f.flights.closed(seed)
	}
	terms := f.terms.encoded()
	b := bulk.Make(entryHeader, entryHeader+len(terms)+len(f.words)+size)
	binary.LittleEndian.PutUint64(b, uint64(f.clock))
	binary.LittleEndian.PutUint64(b[8:], seed)
	b = append(append(b, terms...), f.words...)
	f.texts = texts{}
	db := 0
	for r := e.parts.first; r != nil; r = r.next {
		if r.batch.Whole {
			b = r.appendMulti(b)
		}
		for c := r.batch.First; ; c = c.Next {
			if proposed(c) {
				b = f.appendCall(b, c, &db)
			}
			if c == r.last && r.batch.Whole {
				b = resp.AppendCommandString(b, execRow.Name)
			}
			for i := range r.pops {
				if r.pops[i].after == c {
					b = f.appendCall(b, r.pops[i].pop.last, &db)
				}
			}
			if c == r.last {
				break
			}
		}
	}
	return b
}

// appendCall appends a call to an entry whose commands so far end in the database db.
func (f *front) appendCall(b []byte, c *cache.Call, db *int) []byte {
	f.terms.impose(c)
	if c.DB != *db {
		*db = c.DB
		b = resp.AppendCommandString(b, selectRow.Name, strconv.Itoa(*db))
	}
	return resp.AppendCommand(b, f.texts.argsOf(c)...)
}

// fit judges the writes of a batch and sets last to the last call for which an entry has room. size is the length of the
// commands in the entry, before and after the batch. full is true if the entry has no room for the whole batch.
func (f *front) fit(r *request, size int, judge func(*cache.Call) cache.Verdict) (_ int, full bool) {
	r.last, r.lacks, r.until = nil, false, nil
	if r.effects != nil {
		judge = r.effects.judge
	}
	for c := r.batch.First; c != nil; c = c.Next {
		if c.Answered() {
			r.last = c
			continue
		}
		if c.Cmd.Flags&cache.Write != 0 && c.Verdict != cache.Unloaded {
			switch f.allowance.admit(r, c) {
			case waitsForRoom:
				return size, true
			case noRoom:
				c.Verdict, r.last = cache.NoMemory, c
				continue
			}
		}
		if f.flights != nil && (f.lacking(r, c) || f.storing(r, c, judge)) {
			return size, false
		}
		if c.Cmd.Flags&cache.Write != 0 && c.Verdict != cache.Unloaded {
			length := resp.CommandLen(f.texts.argsOf(c))
			c.Verdict = judge(c)
			if f.tooLong(length) {
				c.Verdict = cache.TooLong
			}
			if c.DB != 0 {
				length += selectBytes
			}
			if c.Verdict == cache.Accepted {
				if size > 0 && size+length > f.most {
					return size, true
				}
				size += length
				if f.flights != nil {
					f.flights.writes(c, f.clock)
				}
				if f.queues.Len() > 0 {
					size += f.attach(r, c, f.most-size, judge)
				}
			}
		}
		r.last = c
	}
	return size, false
}

// proposed reports whether a call of a batch in an entry is in the entry itself.
func proposed(c *cache.Call) bool {
	return c.Cmd.Flags&cache.Write != 0 && c.Verdict == cache.Accepted
}

// refuse gives a verdict to the writes of a batch, or to all calls of a transaction, and places the batch.
func (f *front) refuse(r *request, v cache.Verdict) {
	for c := r.batch.First; c != nil; c = c.Next {
		if r.batch.Whole || c.Cmd.Flags&cache.Write != 0 {
			c.Verdict = v
		}
	}
	f.refused(r)
}

// refused places a batch whose writes have all been refused. If it also reads, it waits like other reads.
func (f *front) refused(r *request) {
	r.last = nil
	if r.batch.Whole {
		f.ready.push(r)
		return
	}
	for c := r.batch.First; c != r.until; c = c.Next {
		if c.Cmd.Flags&cache.Write == 0 {
			f.reads.push(r)
			return
		}
	}
	f.ready.push(r)
}

// applied ends the entry under way with this seed and returns its batches. The queue is empty if there is no such entry:
// then another node or an earlier process has proposed it, or this front has given it up.
func (f *front) applied(time cache.Millis, seed uint64) (parts queue) {
	f.clock = max(f.clock, time)
	delete(f.guests, seed)
	parts, f.opened = f.take(seed)
	return parts
}

func (f *front) take(seed uint64) (parts queue, b balance) {
	for i := range f.entries {
		if e := &f.entries[i]; e.seed == seed && e.parts.first != nil {
			parts, b, *e = e.parts, e.balance, proposal{}
			break
		}
	}
	return parts, b
}

// underWay returns the balance of all entries that this front has proposed and that are not applied completely.
func (f *front) underWay() balance {
	sum := f.opened
	for i := range f.entries {
		sum.adds, sum.frees = sum.adds+f.entries[i].adds, sum.frees+f.entries[i].frees
	}
	return sum
}

// stamp gives the calls of a batch in an entry their time and seeds. place is the number of the entry's commands before
// the batch; stamp returns the number after it.
func (r *request) stamp(time cache.Millis, seed, place uint64) uint64 {
	joined := false
	for c := r.batch.First; ; c = c.Next {
		c.Now = time
		if proposed(c) {
			c.Seed = seed + place
			if r.batch.Whole && joined {
				c.Marks |= cache.Joined
			}
			joined = true
			place++
		}
		for i := range r.pops {
			if p := &r.pops[i]; p.after == c {
				p.pop.last.Now, p.pop.last.Seed = time, seed+place
				place++
			}
		}
		if c == r.last {
			return place
		}
	}
}

// continues puts the rest of a batch whose first part has run back at the head of the queue.
func (f *front) continues(r *request) {
	r.last = nil
	rest := queue{r, r, 1}
	f.writes.precede(&rest)
}

// ended handles an entry that will not be applied, or that this front will not recognize if it is applied.
func (f *front) ended(seed uint64, end End) {
	parts, _ := f.take(seed)
	parts.detach(end == Busy, f.proposes())
	if f.flights != nil && end != Unclear {
		f.flights.dropped(seed)
	}
	switch end {
	case Busy:
		f.writes.precede(&parts) // close judges them anew
		f.held = true
	case Elsewhere:
		f.back.add(&parts)
		f.held = true
	case DiskFull:
		f.diskRefused(&parts)
	case Unclear:
		parts.add(&f.writes) // these wait for the same log, so they fail too
		f.failAll(&parts)
	default:
		panic("node: an entry cannot end as " + end.String())
	}
}

// fail makes all calls of a batch fail. Those in an entry may still be executed.
func (f *front) fail(r *request) {
	uncertain := r.last != nil
	r.until = nil
	if r.batch.Whole && uncertain {
		r.batch.Refuse(cache.Uncertain)
		f.ready.push(r)
		return
	}
	for c := r.batch.First; c != nil; c = c.Next {
		if uncertain && proposed(c) {
			c.Verdict = cache.Uncertain
		} else if f.submits {
			c.Verdict = cache.NoLeader
		} else {
			c.Verdict = cache.Down
		}
		uncertain = uncertain && c != r.last
	}
	r.last = r.batch.Last
	f.ready.push(r)
}

func (f *front) failAll(q *queue) {
	for r := q.pop(); r != nil; r = q.pop() {
		f.fail(r)
	}
}

// ask begins a question with this id if reads wait and fewer than two questions are under way.
func (f *front) ask(id uint64) bool {
	if f.held || f.reads.first == nil {
		return false
	}
	for i := range f.asks {
		if q := &f.asks[i]; q.reads.first == nil {
			q.id = id
			q.reads.add(&f.reads)
			return true
		}
	}
	return false
}

// confirmed handles the answer to a question.
func (f *front) confirmed(id uint64, end End) {
	var reads queue
	for i := range f.asks {
		if q := &f.asks[i]; q.id == id && q.reads.first != nil {
			reads, *q = q.reads, question{}
			break
		}
	}
	if f.submits && end != Fresh {
		end = Busy // the node asks the next leader
	}
	switch end {
	case Fresh:
		f.ready.add(&reads)
	case Busy:
		f.reads.precede(&reads)
		f.held = true
	case Elsewhere:
		f.back.add(&reads)
		f.held = true
	case Unclear:
		reads.add(&f.reads)
		f.failAll(&reads)
	default:
		panic("node: a question cannot end as " + end.String())
	}
}

// lead notes whether this node leads the shard. When the node ceases to lead, it returns the batches that are in no
// entry. The others wait until their entries end.
func (f *front) lead(leads bool) {
	f.leads = leads
	if f.held = !f.proposes(); f.held {
		f.back.add(&f.writes)
	}
}

// retry allows the front to propose and ask again after the replica has refused something. Batches that have waited for
// too long fail.
func (f *front) retry(now cache.Millis) {
	f.held = false
	patience := longestWait
	if f.submits {
		patience = submitPatience
	}
	for _, q := range [...]*queue{&f.writes, &f.reads} {
		for q.first != nil && q.first.batch.First.Now+patience.Milliseconds() < now {
			r := q.pop()
			if f.submits {
				r.last = nil // an entry that had its calls has ended as Busy, so none of them will run
			}
			f.fail(r)
		}
	}
}

// writing reports whether an entry is under way.
func (f *front) writing() bool {
	return f.entries[0].parts.first != nil || f.entries[1].parts.first != nil
}
