package origincache

import (
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
)

// writeQueues implements `write through` for one shard actor's keys, and belongs to that actor. The origin may refuse a
// write, so no client may see the new value before the origin has it. Commands therefore run on a draft (a private copy
// of their keys) rather than on the cache:
//
//	shard actor  computes the new values in a draft,     --storeRequest-->  originActor
//	             and adds them to a writeQueue                                  | origin.Origin.Store
//	shard actor  stores the values in the cache, and     <--storeRequest--  originActor
//	             completes the requests that wait for them
//
// Until then, clients read the old value. The next write to the key builds on the draft's value and usually does not
// wait.
//
// If the node has a log, the new values are written to it as commands, like loaded values, and the client gets its
// reply when they are applied. See loader.install and writerFencing.
type writeQueues struct {
	engine   *Engine
	shard    *Shard
	byOrigin [][]*writeQueue // by origin ID, then by Log.position; nil for origins without `write through`
	draft    *cache.Draft
	changes  map[*origin.Change]*change
	begun    []*change // started by the current batch, whose client must wait for them
	held     []*change // waiting for an ORIGIN REMOVE to finish; they have no values yet

	spanning int // the number of changes that include other actors' keys
}

// writeQueue sends one shard actor's changes in one log to one origin. Two stores in flight could be reordered, so it
// sends one at a time, and the next store takes the changes that arrived in the meantime, up to a size limit. The
// origin knows the queue as a named outbox. A leader creates new queues for each term, so that the next leader can
// close them.
type writeQueue struct {
	*origin.Outbox
	originID int
	log      int    // the log's number
	name     string // the outbox's name in the origin; with a log, empty until writerFencing opens the queue

	abandoned bool // replaced by a new queue, usually after a leadership change
	attempts  origin.Attempts

	announced leaderOutboxes // the outboxes that this leader announced; set by writerFencing.open
	queuePause

	// accepted holds the changes that the origin has accepted but that have not been submitted to the log yet.
	accepted   []*origin.Change
	installing []*origin.Change // the changes in flight in the log, or nil
}

// change holds the cache's side of an origin.Change.
type change struct {
	originID int
	client   int64
	sent     []*cache.Sent // one result per call
	events   []cache.Event
	messages []message  // only in a transaction
	values   []newValue // one per write
	waiter   *loadWait
	spans    bool // the change includes other actors' keys
}

// message is a PUBLISH or SPUBLISH in a transaction. It runs when the new values are cached, so that messages are
// published in the same order as the writes.
type message struct {
	cmd  *cache.Command
	args [][]byte
	sent *cache.Sent // receives the reply
}

// newValue is a value to be cached once the origin has accepted it.
type newValue struct {
	key cache.Key
	cache.DraftValue
	kept bool // the value was cached rather than dropped
	same bool // the value keeps the previous value's deadline

	partial bool // see origin.Write
}

// newWriteQueues returns nil if no origin has `write through`.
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
	if !e.hasLog() { // outboxes start empty after a restart, so each run needs new names
		q.name = e.runID + "-" + strconv.Itoa(id) + "-" + strconv.Itoa(qs.shard.owner)
	}
	return q
}

// of returns the write queue for a key of an origin.
func (qs *writeQueues) of(id int, k *cache.Key) *writeQueue {
	return qs.byOrigin[id][qs.engine.logPosition(int(k.Shard))]
}

// eachQueue calls f for the log's write queues for origin id, which may be allOrigins. i is the index of the queue's
// shard actor among the log's owners. f may replace the queue.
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

// Changing reports whether a write-through of a key is in flight. A client that starts watching the key during that
// time must not rely on its cached value.
func (s *Shard) Changing(key []byte) bool { return s.loader != nil && s.loader.table.Changing(key) }

// latest returns a key's newest value that is not cached yet, or nil.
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

// maxAccepted is the number of changes that may wait for the log. Further ones fail.
const maxAccepted = 10_000

// Full reports whether the write queue can take no more changes. The Outbox's limit is not enough, because changes
// without new values bypass the Outbox and wait only for the log.
func (q *writeQueue) Full() bool { return len(q.accepted) >= maxAccepted || q.Outbox.Full() }

// hold makes the current batch wait until an ORIGIN REMOVE finishes.
func (qs *writeQueues) hold(id int) {
	c := &change{originID: id}
	qs.begun, qs.held = append(qs.begun, c), append(qs.held, c)
}

// resume releases the clients that were waiting for an ORIGIN REMOVE to finish.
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

// count returns the number of changes that the current batch has started.
func (qs *writeQueues) count() int {
	if qs == nil {
		return 0
	}
	return len(qs.begun)
}

// await makes w wait for the changes that the current batch has started.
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

// On a standalone server, a write-through may include keys of several shard actors. It is still a single change in one
// actor's queue, so that the origin stores it in one transaction. It waits until the other actors' keys have no change
// in flight, and then blocks new changes to them until it finishes. A key's changes are therefore never in two queues
// at once.

// spans reports whether a writeTxn includes keys of other shard actors.
func (ld *loader) spans(t *writeTxn) bool {
	return slices.ContainsFunc(t.keys, func(k txnKey) bool { return !ld.owns(k.Key) })
}

// owns reports whether a key belongs to the loader's shard actor.
func (ld *loader) owns(k *cache.Key) bool { return ld.engine.loaderOf(k) == ld }

// holding calls f while holding the shard actors of all keys in the queues. It does so immediately, unless a change
// spans several actors.
func (qs *writeQueues) holding(f func()) {
	if qs.spanning == 0 {
		f()
		return
	}
	qs.engine.server.HoldShards(0, f)
}
