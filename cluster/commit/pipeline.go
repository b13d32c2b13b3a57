package commit

import (
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/resp"
)

// Limits of a Pipeline.
const (
	UnderWay   = 4       // maximum entries in flight, and likewise read indexes; see inflight.go
	EntryBytes = 1 << 20 // size limit for an entry's commands; one large write or transaction may exceed it

	// Patience is the timeout after which batches fail if the log keeps rejecting them. With Ports.Submits,
	// SubmitPatience applies instead. SubmitPatience is also the timeout for a submitted entry's outcome, multiplied
	// for very large entries.
	Patience       = time.Second
	SubmitPatience = 5 * time.Second
)

// Executor holds the state shared by all of an actor's pipelines.
type Executor struct {
	Finished Queue // requests that have run or must go back to their senders; the owner completes them
	HoldsAll bool  // the owner currently has exclusive access to the keys of all shards

	Reads ReadCounts

	space   *cache.Space
	judge   Judge    // space.Judge
	decoder *decoder // nil until first needed, and after a Pipeline has taken it
}

// NewExecutor returns an Executor for the keys of a space.
func NewExecutor(space *cache.Space) *Executor { return &Executor{space: space, judge: space.Judge} }

// Pipeline orders and runs the commands of one log.
type Pipeline struct {
	Ports
	Memory
	Terms     entry.Header // the header for the next entry
	Texts     entry.Texts  // the script cache as of the last opened entry; the owner saves it in snapshots
	Suspended bool         // the keyspace is incomplete, so reads go back to their senders

	executor *Executor
	leads    bool
	sealed   bool
	// held pauses proposals and read confirmations until the next Retry or Lead. It is set when the log rejects one of
	// them, or when this node cannot propose.
	held   bool
	clock  cache.Millis  // time of the newest entry that was proposed or applied
	logged cache.Millis  // time of the newest entry that was applied
	rewind uint64        // id of the rewind entry in flight, or 0 if there is none
	tick   int64         // the earliest TIME for the next script; see timing.go
	long   uint64        // id of the last entry that may run long, or 0 once it has been applied
	index  uint64        // index of the last fully applied entry
	lapped time.Duration // time of the last call to lap

	writes  Queue
	entries [UnderWay]proposal
	reads   Queue
	indexes [UnderWay]readIndex
	ready   Queue // batches to run now
	sliced  Queue // confirmed batches that have paused to let other work run
	back    Queue // batches to return to their senders

	// For the next entry:
	most         int      // the size limit: EntryBytes, unless a test lowers it
	preamble     []byte   // encoded; may be nil
	preambleArgs [][]byte // the preamble's arguments, without the command name
	allowance    allowance
	relief       entry.Relief // the minimum Relief for the entry's writes; see diskRefused
	resends      bool         // an entry used an unknown script digest, so send full sources
	linger       linger
	inFlight     inFlightTimes
	filling      filling
	writer       entry.Writer

	// unclear holds the ids of the latest entries whose clients were told that the outcome is unknown. If one of them
	// is applied after all, this node still sends its Pub/Sub messages. If its id is no longer here, the subscribers
	// are disconnected instead.
	unclear [2 * UnderWay]uint64

	forwarded    map[uint64][20]byte // other nodes' entries that this leader has proposed: entry id to node id
	forwardQueue []Submission        // other nodes' entries that are waiting to be proposed

	applying  bool // between Begin and End
	committed committed
	pasts     pasts
	spent     atomic.Int64 // see Spent
}

// Start initializes a Pipeline. Its Ports must already be set.
func (p *Pipeline) Start(x *Executor) { p.executor, p.most, p.writer.Make = x, EntryBytes, p.Make }

// SetPreamble adds an entry.Preamble with these arguments to all future entries that this Pipeline builds from writes.
func (p *Pipeline) SetPreamble(args [][]byte) {
	p.preambleArgs, p.preamble = args, resp.AppendCommand(nil,
		append([][]byte{[]byte(entry.Preamble.Name)}, args...)...)
}

// Add queues a request.
func (p *Pipeline) Add(r *Request) {
	r.last, r.until, r.confirmed, r.replies, r.ran = nil, nil, false, 0, 0
	switch {
	case p.sealed:
		p.back.Push(r)
	case r.Batch.Whole && r.Batch.First.Answered():
		p.ready.Push(r)
	case r.Urgent:
		p.writes.pushFront(r)
	case p.Publishes && !p.Proposes() && !r.Batch.Whole && firstWrite(r.Batch) != r.Batch.First:
		// Publishes is set only in a replicated cluster. This node lost leadership in the middle of a batch. The sender
		// forwards writes but not reads, so run the leading reads here.
		r.until = firstWrite(r.Batch)
		p.reads.Push(r)
	case HasWrite(r.Batch):
		p.writes.Push(r)
	default:
		p.reads.Push(r)
	}
}

// Advance makes all the progress that is possible now: it proposes entries, requests confirmations, and runs or returns
// the batches that are ready.
func (p *Pipeline) Advance() {
	pops := p.Waiters.Offer()
	p.writes.precede(&pops)
	if p.Env.Paused() {
		p.back.add(&p.writes)
	}
	for p.Log.Due() && p.propose() {
	}
	p.endWait()
	if p.idle() {
		// Receive holds back other nodes' entries while a WATCH transaction waits for the log to drain. It has drained.
		p.appendForwarded()
	}
	if p.Cluster != nil {
		p.confirm()
	} else {
		p.ready.add(&p.reads)
	}
	p.runReady()
	p.executor.Finished.add(&p.back)
	if p.held {
		p.Env.RetryLater()
	}
}

// Lead tells the Pipeline whether this node leads the log. Paused reads go back to their senders. In a cluster, if the
// node can no longer propose, so do the writes that are not yet in an entry. Writes that are in an entry wait for its
// outcome.
func (p *Pipeline) Lead(leads bool) {
	p.rewind = 0
	p.back.add(&p.sliced)
	if p.leads = leads; p.Cluster == nil {
		return
	}
	if p.held = !p.Proposes(); p.held {
		p.back.add(&p.writes)
	}
}

// Retry lets the Pipeline try again after the log has rejected a request. Batches that have waited too long fail.
func (p *Pipeline) Retry() {
	if p.held = false; p.Cluster == nil {
		return
	}
	patience := Patience
	if p.Submits {
		patience = SubmitPatience
	}
	oldest := p.Env.Now() - patience.Milliseconds()
	for _, q := range [...]*Queue{&p.writes, &p.reads} {
		for q.first != nil && q.first.Batch.First.Now < oldest {
			r := q.Pop()
			if p.Submits {
				// Make fail report a definite failure, not Uncertain. Any entry that held these calls ended as Busy, so
				// none of them will run.
				r.last = nil
			}
			p.fail(r)
		}
	}
}

// ReturnWaiting sends back the queued writes and reads, including paused reads. It does not affect batches that are
// ready to run, or that are part of an entry or read index in flight.
func (p *Pipeline) ReturnWaiting() {
	p.back.add(&p.writes)
	p.back.add(&p.reads)
	p.back.add(&p.sliced)
}

// Leads reports whether this node leads the log.
func (p *Pipeline) Leads() bool { return p.leads }

// Proposes reports whether this node builds entries, either as the leader or to submit them to the leader.
func (p *Pipeline) Proposes() bool { return p.leads || p.Submits }

// CanPropose reports whether an entry could be proposed now.
func (p *Pipeline) CanPropose() bool {
	return (p.leads || p.Submits && p.writes.first != nil) && !p.held && p.HasSlot()
}

// HasSlot reports whether the entries in flight leave room for another.
func (p *Pipeline) HasSlot() bool { return p.slot() != nil }

// Writes returns the number of batches waiting for an entry.
func (p *Pipeline) Writes() int { return p.writes.n }

// Writing reports whether writes from this node's clients may be in flight, either proposed or partly applied.
func (p *Pipeline) Writing() bool { return p.applying || p.proposing() }

// Index returns the index of the last fully applied entry.
func (p *Pipeline) Index() uint64 { return p.index }
