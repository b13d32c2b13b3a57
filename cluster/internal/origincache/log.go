package origincache

import (
	"strconv"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/commit"
	"duva/cluster/internal/commit/entry"
)

// Whole is the number of the only log of a standalone server, which has the keys of all shards. No shard has it.
const Whole = cache.ShardNumbers

// Log is the part of an Engine in one log: the Raft log of a shard, or the journal of a standalone server. Replicas
// must stay equal, but an origin would give each of them another answer. So only the leader talks to the origins, and
// it puts each result into the log as a command. A Log has the leader's state for that, and the replicated state from
// which the next leader continues.
//
// Every log needs one, even on a node without origins, because it may have unsent writes for an origin that the
// settings no longer have. Only a holder of the log's keys may call its methods: its actor, or one that holds all.
type Log struct {
	*commit.Pipeline // of the log; the node owns it

	engine *Engine
	port   LogPort
	space  *cache.Space
	owners []int
	shard  *Shard

	backlogs backlogs         // replicated: the writes that the origins do not have yet
	hook     *logHook         // nil: the node has no origins
	heldBack commit.Queue     // requests that wait before they enter the log: see HoldBack
	fencings []*writerFencing // by origin, for those with `write through`; nil: this node does not lead the log
	position int              // see Engine.logPosition
	drains   int              // calls of PrepareSplit that hold back writes
	ledSince cache.Millis     // when the lead last changed
}

// LogOptions are the parts of a log that a Log uses.
type LogOptions struct {
	Port     LogPort
	Pipeline *commit.Pipeline // it has its Number
	Space    *cache.Space     // on which the entries run
	Owners   []int            // the shard actors that own the keys
	Shard    *Shard           // that of the only owner; nil: the log is the journal
}

// Init connects a Log with its pipeline, whose State it becomes. The node calls it before each start of the pipeline. A
// journal starts again after CONFIG SET appendonly no, and keeps its backlogs then. The Log must not be copied
// afterwards.
func (l *Log) Init(e *Engine, o LogOptions) {
	l.Pipeline, l.engine, l.port = o.Pipeline, e, o.Port
	l.space, l.owners, l.shard = o.Space, o.Owners, o.Shard
	l.backlogs.whole = l.Number == Whole
	l.State = &l.backlogs
}

// LeadChanged notes that this node has begun or ceased to lead the log. It ends the writes of the last term. A new
// leader then fences its predecessor, and cleans up the followed keys. The node calls it after the pipeline knows.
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

// proceed lets the log handle the requests that a task has added. The journal does that at the end of each turn.
func (l *Log) proceed() {
	if l.Number != Whole {
		l.Advance()
	}
}

// Proposal has commands that the node passes to a log by itself, because of an origin.
type Proposal struct {
	Calls  []cache.Call
	Atomic bool         // they run as one transaction
	Judge  commit.Judge // see commit.Request; it may be nil
	Urgent bool         // they precede the writes that wait
}

// Batch is a Proposal in flight. The node allocates it together with its own request: see LogPort.Submit.
type Batch struct {
	cache.Batch
	Done actor.Join // ends when the commands have run, or have been returned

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

// keyCall returns the call of a command for one key that the node issues by itself.
func (e *Engine) keyCall(args [][]byte, now cache.Millis, client int64, marks cache.Marks) cache.Call {
	return cache.Call{
		Cmd: entry.Commands.Lookup(args[0]), Args: args, Keys: []cache.Key{e.layout.Key(args[1])},
		Now: now, Client: client, Marks: marks,
	}
}

// logRecord passes a recordCommand to the log. change is its first argument. It may delete the copies of some keys.
// ended is called in a turn of the log when the command has run, or has been returned.
func (l *Log) logRecord(b *backlog, keys []cache.Key, ended func(ran bool), change string, args ...string) {
	l.submitRecord(l.newRecord(b, keys, change, args...), nil, ended)
}

// newRecord returns the call for logRecord.
func (l *Log) newRecord(b *backlog, keys []cache.Key, change string, args ...string) cache.Call {
	c := cache.Call{Cmd: recordCommand, Now: l.engine.now(), Keys: keys}
	c.Args = [][]byte{[]byte(recordCommand.Name), []byte(change), []byte(b.pattern), []byte(strconv.Itoa(b.partition))}
	if keys == nil {
		c.Marks = cache.Loaded // it changes no value
	}
	for _, arg := range args {
		c.Args = append(c.Args, []byte(arg))
	}
	return c
}

// emptyRecord returns a record that changes nothing. Its end shows that this node still leads the log, and that all
// earlier writes have been applied.
func emptyRecord(now cache.Millis) cache.Call {
	return cache.Call{Cmd: recordCommand, Now: now, Args: emptyRecordArgs, Marks: cache.Loaded}
}

var emptyRecordArgs = [][]byte{[]byte(recordCommand.Name), []byte("arrived"), {}, []byte("0"), []byte("0"), []byte("0")}

// submitRecord passes a record to the log. judge may be nil. For ended, see logRecord.
func (l *Log) submitRecord(record cache.Call, judge commit.Judge, ended func(ran bool)) {
	b := l.port.Submit(Proposal{Calls: []cache.Call{record}, Judge: judge})
	b.Done.OnZero(func() { l.port.MustTellNext(func() { ended(b.applied()) }) })
}
