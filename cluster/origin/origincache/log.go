package origincache

import (
	"strconv"

	"duva/actor"
	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/commit/entry"
)

// Whole is the number of a standalone server's only log, which covers the keys of all shards. No shard has this number.
const Whole = cache.ShardNumbers

// Log is the Engine's state for one log: a shard's Raft log, or a standalone server's journal. Replicas must stay
// identical, but an origin could give each of them a different answer. So only the leader loads values into the cache
// and sends writes to the origins, and it replicates the resulting changes as commands in the log. A Log holds the
// leader's state for this, and the replicated state from which the next leader continues.
//
// Every log needs a Log, even on a node without origins, because it may contain unsent writes for an origin that is no
// longer configured. Callers of its methods must hold the shard actors that own the log's keys.
type Log struct {
	*commit.Pipeline // owned by the node

	engine *Engine
	port   LogPort
	space  *cache.Space
	owners []int
	shard  *Shard

	backlogs backlogs         // the unsent writes; replicated
	hook     *logHook         // nil if the node has no origins
	heldBack commit.Queue     // requests that wait before they enter the log: see HoldBack
	fencings []*writerFencing // by origin ID, set for `write through`; nil unless this node leads the log
	position int              // see Engine.logPosition
	drains   int              // number of PrepareSplit calls that are holding back writes
	ledSince cache.Millis     // when leadership last changed
}

// LogOptions are the parts of a log that a Log uses.
type LogOptions struct {
	Port     LogPort
	Pipeline *commit.Pipeline // its Number must already be set
	Space    *cache.Space     // the keyspace that entries are applied to
	Owners   []int            // the shard actors that own the keys
	Shard    *Shard           // the only owner's Shard, or nil if the log is the journal
}

// Init connects a Log to its pipeline and sets the pipeline's State. The node calls it every time before it starts the
// pipeline. A journal that is restarted after CONFIG SET appendonly no keeps its backlogs. The Log must not be copied
// afterwards.
func (l *Log) Init(e *Engine, o LogOptions) {
	l.Pipeline, l.engine, l.port = o.Pipeline, e, o.Port
	l.space, l.owners, l.shard = o.Space, o.Owners, o.Shard
	l.backlogs.whole = l.Number == Whole
	l.State = &l.backlogs
}

// LeadChanged handles this node gaining or losing leadership of the log. It abandons the write-throughs in flight. A
// new leader also starts a writerFencing for each write-through origin, and a cleanup of the followed keys. The node
// calls it after informing the pipeline.
func (l *Log) LeadChanged(leads bool) {
	l.ledSince = l.engine.now()
	l.hook.leadMoved(l.Number, leads)
	l.fencings = nil
	l.eachQueue(allOrigins, func(s *Shard, _ int, q **writeQueue) { s.abandon(q) })
	if !leads {
		return
	}
	l.fencings = make([]*writerFencing, len(l.engine.origins))
	for id, o := range l.engine.origins {
		if o.cfg.Through && !o.removed.Load() {
			l.fence(id)
		}
	}
}

// proceed makes a shard's log process the requests that were just added to its pipeline. The journal needs no such
// call, because it processes them at the end of each turn.
func (l *Log) proceed() {
	if l.Number != Whole {
		l.Advance()
	}
}

// Proposal holds commands that the node itself, rather than a client, submits to a log on behalf of an origin.
type Proposal struct {
	Calls  []cache.Call
	Atomic bool         // run the calls as one transaction
	Judge  commit.Judge // optional; see commit.Request
	Urgent bool         // put the calls ahead of waiting writes
}

// Batch is a Proposal in flight. The node allocates it together with its own request: see LogPort.Submit.
type Batch struct {
	cache.Batch
	Done actor.Join // completes when the log has applied or rejected the commands

	calls []cache.Call
}

// Init fills a new Batch with the commands of a proposal.
func (b *Batch) Init(p Proposal) {
	b.calls = p.Calls
	for i := range b.calls {
		b.Add(&b.calls[i])
	}
	b.Whole = p.Atomic
	b.Done.Add(1)
}

// applied reports whether the commands have been applied.
func (b *Batch) applied() bool { return b.First == nil && b.calls[0].Verdict == cache.Accepted }

// keyCall builds the call for a single-key command that the node itself issues.
func (e *Engine) keyCall(args [][]byte, now cache.Millis, client int64, marks cache.Marks) cache.Call {
	return cache.Call{
		Cmd: entry.Commands.Lookup(args[0]), Args: args, Keys: []cache.Key{e.layout.Key(args[1])},
		Now: now, Client: client, Marks: marks,
	}
}

// logRecord submits a recordCommand to the log. change is its first argument, and keys are the keys whose cached copies
// it may delete. ended is called on the log's actor once the command has been applied or rejected.
func (l *Log) logRecord(b *backlog, keys []cache.Key, ended func(ran bool), change string, args ...string) {
	l.submitRecord(l.newRecord(b, keys, change, args...), nil, ended)
}

// newRecord returns the call for logRecord.
func (l *Log) newRecord(b *backlog, keys []cache.Key, change string, args ...string) cache.Call {
	c := cache.Call{Cmd: recordCommand, Now: l.engine.now(), Keys: keys}
	c.Args = [][]byte{[]byte(recordCommand.Name), []byte(change), []byte(b.pattern), []byte(strconv.Itoa(b.partition))}
	if keys == nil {
		c.Marks = cache.Loaded // otherwise logHook.Accept would mistake a record without keys for a flush
	}
	for _, arg := range args {
		c.Args = append(c.Args, []byte(arg))
	}
	return c
}

// emptyRecord returns a no-op record. Once it is applied, the caller knows that this node still leads the log and that
// all earlier writes have been applied.
func emptyRecord(now cache.Millis) cache.Call {
	return cache.Call{Cmd: recordCommand, Now: now, Args: emptyRecordArgs, Marks: cache.Loaded}
}

var emptyRecordArgs = [][]byte{[]byte(recordCommand.Name), []byte("arrived"), {}, []byte("0"), []byte("0"), []byte("0")}

// submitRecord submits a record to the log. judge may be nil. ended is called as for logRecord.
func (l *Log) submitRecord(record cache.Call, judge commit.Judge, ended func(ran bool)) {
	b := l.port.Submit(Proposal{Calls: []cache.Call{record}, Judge: judge})
	b.Done.OnZero(func() { l.port.MustTellNext(func() { ended(b.applied()) }) })
}
