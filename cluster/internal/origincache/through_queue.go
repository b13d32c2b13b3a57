package origincache

import (
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/internal/origincache/idempotency"
	"duva/cluster/origin"
	"duva/config"
)

// writeQueues carries out `write through` for the keys of one shard actor, and belongs to this actor. The origin may
// refuse a write, so no client may see the new value before the origin has it. The commands therefore run on a draft,
// and not in the cache:
//
//	shard actor  computes the new values in a draft,     --storeRequest-->  originActor
//	             and adds them to a writeQueue                                  | origin.Origin.Store
//	shard actor  stores the values in the cache, and     <--storeRequest--  originActor
//	             completes the requests that wait for them
//
// Clients read the old value until then. The next change of the key begins with the new one in the draft, and does not
// wait.
//
// If the node has a log, the new values are commands in the log, like loaded values, and the client has its reply when
// they are applied. See loader.install and writerFencing.
type writeQueues struct {
	engine   *Engine
	shard    *Shard
	byOrigin [][]*writeQueue // then by Log.position; nil: the origin has no `write through`
	draft    *cache.Draft
	changes  map[*origin.Change]*change
	begun    []*change // by the batch of this turn, whose client has to wait for them
	held     []*change // that wait for the end of an ORIGIN REMOVE; they have no values yet

	spanning int // the number of changes that have keys of other actors
}

// writeQueue sends the changes of one shard actor's keys in one log to one origin. Two stores in flight could overtake
// each other, so it has one at a time, and the next one takes the changes that have arrived meanwhile. The origin knows
// the queue as an outbox with a name. A leader has new queues for each term, so that the next one can close them.
type writeQueue struct {
	*origin.Outbox
	originID int
	log      int    // its number
	name     string // by which the origin knows the outbox; "": it must not be used yet, see writerFencing

	abandoned bool // this node has ceased to lead the log
	attempts  idempotency.History

	announced leaderOutboxes // those that this leader has announced; valid if there is a name
	queuePause

	// With a log: the origin has accepted these changes, but the log does not have them yet.
	accepted   []*origin.Change
	installing []*origin.Change // the log is to install these others; nil: none are in flight
}

// change has everything about an origin.Change that the cache needs.
type change struct {
	originID int
	client   int64
	sent     []*cache.Sent // of the calls
	events   []cache.Event
	messages []message  // of a transaction
	values   []newValue // for each write
	waiter   *loadWait
	spans    bool // it has keys of other actors
}

// message is a PUBLISH or SPUBLISH of a transaction. It runs when the cache stores the new values, so messages have the
// order of the writes.
type message struct {
	cmd  *cache.Command
	args [][]byte
	sent *cache.Sent // gets its reply
}

// newValue is the value that the cache stores when the origin has it.
type newValue struct {
	key cache.Key
	cache.DraftValue
	kept bool // there was memory for it
	same bool // it has the deadline of the value before it

	partial bool // see origin.Write
}

// newWriteQueues returns nil if no origin accepts writes.
func newWriteQueues(s *Shard, cfgs []config.Origin) *writeQueues {
	if !slices.ContainsFunc(cfgs, func(cfg config.Origin) bool { return cfg.Through }) {
		return nil
	}
	qs := &writeQueues{
		engine: s.engine, shard: s, draft: cache.NewDraft(*s.engine.layout), changes: map[*origin.Change]*change{},
	}
	for i := range cfgs {
		var all []*writeQueue
		for _, log := range s.logNumbers() {
			if cfgs[i].Through {
				all = append(all, qs.newQueue(i, log))
			}
		}
		qs.byOrigin = append(qs.byOrigin, all)
	}
	return qs
}

// newQueue returns a new write queue for an origin.
func (qs *writeQueues) newQueue(id, log int) *writeQueue {
	e := qs.engine
	q := &writeQueue{Outbox: origin.NewOutbox(e.origins[id].cfg.Together(), e.layout.Owners), originID: id, log: log}
	if !e.hasLog() { // another run of the server has other names, because its outboxes are empty at first
		q.name = e.runID + "-" + strconv.Itoa(id) + "-" + strconv.Itoa(qs.shard.owner)
	}
	return q
}

// of returns the write queue for a key of an origin.
func (qs *writeQueues) of(id int, k *cache.Key) *writeQueue {
	return qs.byOrigin[id][qs.engine.logPosition(int(k.Shard))]
}

// eachQueue calls f for the write queues of the log: those of one origin, or of allOrigins. i counts the owners of the
// log's keys. f may replace the queue.
func (l *Log) eachQueue(id int, f func(s *Shard, i int, q **writeQueue)) {
	at := l.engine.logPosition(l.Number)
	for i, owner := range l.owners {
		s := l.engine.shards[owner]
		if s.loader == nil || s.loader.queues == nil {
			return
		}
		for originID, all := range s.loader.queues.byOrigin {
			if all != nil && (id == allOrigins || originID == id) {
				f(s, i, &all[at])
			}
		}
	}
}

// Changing reports whether a write through of a key is in flight. A client that begins to watch the key then must not
// rely on its cached value.
func (s *Shard) Changing(key []byte) bool { return s.loader != nil && s.loader.table.Changing(key) }

// latest returns the last value of a key that is on its way to the cache, or nil.
func (qs *writeQueues) latest(q *writeQueue, key []byte) *cache.DraftValue {
	if all, i := q.Latest(key); all != nil {
		return &qs.changes[all].values[i].DraftValue
	}
	for _, all := range slices.Backward(q.stored()) {
		for i := range all.Writes {
			if string(all.Writes[i].Name) == string(key) {
				return &qs.changes[all].values[i].DraftValue
			}
		}
	}
	return nil
}

// stored returns the changes that the origin has accepted and the log does not have yet.
func (q *writeQueue) stored() []*origin.Change {
	return slices.Concat(q.installing, q.accepted)
}

// mostAccepted is the number of changes that may wait for the log. Further ones fail.
const mostAccepted = 10_000

// Full reports whether the write queue accepts no further change. Those without a new value wait only for the log, and
// not in the Outbox.
func (q *writeQueue) Full() bool { return len(q.accepted) >= mostAccepted || q.Outbox.Full() }

// hold makes the batch of this turn wait for the end of an ORIGIN REMOVE.
func (qs *writeQueues) hold(id int) {
	c := &change{originID: id}
	qs.begun, qs.held = append(qs.begun, c), append(qs.held, c)
}

// resume lets the clients continue that wait for the end of an ORIGIN REMOVE.
func (qs *writeQueues) resume(id int) {
	if qs == nil {
		return
	}
	var waiting []origin.Waiter
	qs.held = slices.DeleteFunc(qs.held, func(c *change) bool {
		if c.originID == id {
			waiting = c.answer(cache.Sent{}, waiting)
		}
		return c.originID == id
	})
	release(waiting)
}

// count returns the number of changes that the batch of this turn has begun.
func (qs *writeQueues) count() int {
	if qs == nil {
		return 0
	}
	return len(qs.begun)
}

// await makes w wait for the changes that the batch of this turn has begun.
func (qs *writeQueues) await(w *loadWait) {
	if qs == nil {
		return
	}
	for _, c := range qs.begun {
		if w != nil {
			c.waiter = w
		}
	}
	clear(qs.begun)
	qs.begun = qs.begun[:0]
}

// On a standalone server, a write through may have keys of several shard actors. It is still one change in the queue
// of one of them, so the origin stores it in one transaction. It waits until the keys of the others have no change in
// flight, and closes them until its own end. So the changes of a key are never in two queues at once.

// spans reports whether a writeTxn has keys of other shard actors.
func (ld *loader) spans(t *writeTxn) bool {
	return slices.ContainsFunc(t.keys, func(k txnKey) bool { return !ld.owns(k.Key) })
}

// owns reports whether a key belongs to the loader's shard actor.
func (ld *loader) owns(k *cache.Key) bool { return ld.engine.loaderOf(k) == ld }

// holding calls f while it holds the owners of all keys in the queues: at once, unless a change spans several.
func (qs *writeQueues) holding(f func()) {
	if qs.spanning == 0 {
		f()
		return
	}
	qs.engine.server.HoldShards(0, f)
}
