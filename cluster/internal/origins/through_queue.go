package origins

import (
	"slices"
	"strconv"

	"duva/actor"
	"duva/cache"
	"duva/cluster/origin"
	"duva/config"
)

// With the option `write through`, a new value is in the origin before the client has its reply:
//
//	shardActor   computes the new values in a draft, and adds them to an outbox   --storeRequest-->  originActor
//	                                                                                               | origin.Origin.Store
//	shardActor   stores the values in the cache, and                              <--storeRequest--  originActor
//	             completes the requests that wait for them
//
// Clients read the old value until then. The next change of the key begins with the new one, and does not wait.

// If the node has a log, the new values are commands in the log, like loaded values, and the client has its reply when they are
// applied. See fetches.install and succession.

// writeQueues has the changes of one shard actor's keys that their origins do not have yet. It belongs to this actor.
type writeQueues struct {
	shard    *Shard
	byOrigin [][]*writeQueue // by line of the settings, one for each log that has keys of this actor; nil: the origin accepts no writes
	draft    *cache.Draft
	changes  map[*origin.Change]*change
	begun    []*change // by the batch of this turn, whose client has to wait for them
	held     []*change // that wait for the end of an ORIGIN REMOVE; they have no values yet

	spanning int // the number of changes that have keys of other actors
}

// writeQueue sends the changes of the keys in one log to one origin.
type writeQueue struct {
	*origin.Outbox
	originID int
	log      int    // its number
	name     string // by which the origin knows the outbox; "": it must not be used yet, see succession

	abandoned bool // this node has ceased to lead the log

	announced leaderOutboxes // those that this leader has announced; valid if there is a name
	queuePause

	// With a log: the origin has accepted these changes, but the log does not have them yet.
	accepted   []*origin.Change
	installing []*origin.Change // the log is to install these others; nil: none are under way
}

// change has everything about an origin.Change that the cache needs.
type change struct {
	originID int
	client   int64
	sent     []*cache.Sent // of the calls
	events   []cache.Event
	values   []newValue // for each write
	waiter   *loadWait
	spans    bool // it has keys of other actors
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
func newWriteQueues(a *Shard, lines []config.Origin) *writeQueues {
	if !slices.ContainsFunc(lines, func(l config.Origin) bool { return l.Through }) {
		return nil
	}
	o := &writeQueues{shard: a, draft: cache.NewDraft(*a.engine.layout), changes: map[*origin.Change]*change{}}
	for i := range lines {
		var all []*writeQueue
		for _, log := range a.logNumbers() {
			if lines[i].Through {
				all = append(all, o.newQueue(i, log))
			}
		}
		o.byOrigin = append(o.byOrigin, all)
	}
	return o
}

// newQueue returns a new outlet for a line of the settings.
func (o *writeQueues) newQueue(line, log int) *writeQueue {
	n := o.shard.engine
	out := &writeQueue{Outbox: origin.NewOutbox(n.origins[line].cfg.Together(), n.layout.Owners), originID: line, log: log}
	if !n.hasLog() { // another run of the server has other names, because its outboxes are empty at first
		out.name = n.runID + "-" + strconv.Itoa(line) + "-" + strconv.Itoa(o.shard.owner)
	}
	return out
}

// of returns the outlet for a key of a line.
func (o *writeQueues) of(line int, k *cache.Key) *writeQueue {
	return o.byOrigin[line][o.shard.engine.logPosition(int(k.Shard))]
}

// latest returns the last value of a key that is on its way to the cache, or nil.
func (o *writeQueues) latest(out *writeQueue, key []byte) *cache.DraftValue {
	if all, i := out.Latest(key); all != nil {
		return &o.changes[all].values[i].DraftValue
	}
	for _, all := range slices.Backward(out.stored()) {
		for i := range all.Writes {
			if string(all.Writes[i].Name) == string(key) {
				return &o.changes[all].values[i].DraftValue
			}
		}
	}
	return nil
}

// stored returns the changes that the origin has accepted and the log does not have yet.
func (out *writeQueue) stored() []*origin.Change {
	return slices.Concat(out.installing, out.accepted)
}

// mostAccepted is the number of changes that may wait for the log. Further ones fail.
const mostAccepted = 10_000

// Full reports whether the outlet accepts no further change. Those without a new value wait only for the log, and not in the Outbox.
func (out *writeQueue) Full() bool { return len(out.accepted) >= mostAccepted || out.Outbox.Full() }

// hold makes the batch of this turn wait for the end of an ORIGIN REMOVE.
func (o *writeQueues) hold(line int) {
	c := &change{originID: line}
	o.begun, o.held = append(o.begun, c), append(o.held, c)
}

// resume lets the clients continue that wait for the end of an ORIGIN REMOVE.
func (o *writeQueues) resume(line int) {
	if o == nil {
		return
	}
	var waiting []origin.Waiter
	o.held = slices.DeleteFunc(o.held, func(c *change) bool {
		if c.originID == line {
			waiting = c.answer(cache.Sent{}, waiting)
		}
		return c.originID == line
	})
	release(waiting)
}

// count returns the number of changes that the batch of this turn has begun.
func (o *writeQueues) count() int {
	if o == nil {
		return 0
	}
	return len(o.begun)
}

// await makes w wait for the changes that the batch of this turn has begun.
func (o *writeQueues) await(w *loadWait) {
	if o == nil {
		return
	}
	for _, c := range o.begun {
		if w != nil {
			c.waiter = w
		}
	}
	clear(o.begun)
	o.begun = o.begun[:0]
}

// spans reports whether a unit has keys of other shard actors.
func (l *loader) spans(u *writeTxn) bool {
	return slices.ContainsFunc(u.keys, func(k txnKey) bool { return !l.owns(k.Key) })
}

func (l *loader) owns(k *cache.Key) bool { return l.shard.engine.loaderOf(k) == l }

// holding calls f while it holds the owners of all keys in the outboxes: at once, unless a change spans several.
func (o *writeQueues) holding(f func()) {
	if o.spanning == 0 {
		f()
		return
	}
	n := o.shard.engine
	new(actor.Hold).StartAfter(n.sys, 0, f, n.shardTokens()...)
}
