package commit

import (
	"sync/atomic"
	"time"

	"duva/cache"
	"duva/cluster/internal/commit/entry"
	"duva/resp"
)

// Limits of a Pipeline.
const (
	UnderWay   = 4       // entries, and read indexes, at the same time: see inflight.go. Meanwhile the next ones grow
	EntryBytes = 1 << 20 // of the commands in an entry, unless it has only one command

	// Patience is the time for which batches wait for a log that refuses them. Then they fail. SubmitPatience takes its place with Ports.Submits,
	// and also limits the wait for the outcome of an entry.
	Patience       = time.Second
	SubmitPatience = 5 * time.Second
)

// Executor is what the pipelines of one actor share.
type Executor struct {
	Finished Queue // requests that have run or return to their senders; the owner completes them
	HoldsAll bool  // the present turn may use the keys of all shards

	Reads ReadCounts

	space   *cache.Space
	judge   Judge    // space.Judge
	decoder *decoder // nil: none has been needed yet, or a Pipeline has taken it
}

// NewExecutor returns an Executor for the keys of a space.
func NewExecutor(space *cache.Space) *Executor { return &Executor{space: space, judge: space.Judge} }

// Pipeline orders the commands of one log, and runs them.
type Pipeline struct {
	Ports
	Memory
	Terms     entry.Header // of the next entry
	Texts     entry.Texts  // after the entries that have been opened; the owner puts them into snapshots
	Suspended bool         // the keys are incomplete, so reads return to their senders

	executor *Executor
	leads    bool
	sealed   bool
	held     bool          // the log has refused something: nothing is proposed or confirmed until Retry
	clock    cache.Millis  // time of the newest entry that was proposed or applied
	logged   cache.Millis  // ... that was applied
	rewind   uint64        // id of the entry in flight that sets both back; 0: there is none
	tick     int64         // the earliest TIME of the next script: see timing.go
	long     uint64        // id of the last entry that may run long; 0: it has been applied
	index    uint64        // of the last entry that has been applied completely
	lapped   time.Duration // see lap

	writes  Queue
	entries [UnderWay]proposal
	reads   Queue
	indexes [UnderWay]readIndex
	ready   Queue // batches to run now
	sliced  Queue // confirmed batches that wait for their next slice
	back    Queue // batches to return to their senders

	// For the next entry:
	most         int      // EntryBytes; tests lower it
	preamble     []byte   // encoded; may be nil
	preambleArgs [][]byte // without the name
	allowance    allowance
	relief       entry.Relief // the least that its writes must offer: see diskRefused
	resends      bool         // an entry was void, so it names no text by digest
	linger       linger
	inFlight     inFlightTimes
	filling      filling
	writer       entry.Writer

	// unclear has the ids of the last entries whose clients were answered without an outcome. If one of them is applied
	// after all, this node still sends its messages. If it is too old for that, their subscribers are disconnected.
	unclear [2 * UnderWay]uint64

	guests map[uint64][20]byte // the nodes whose entries this leader has passed on to its log, by the ids of these entries
	lobby  []Submission        // further ones, which wait

	applying  bool // between Begin and End
	committed committed
	pasts     pasts
	spent     atomic.Int64 // see Spent
}

// Start makes a Pipeline ready once it has its Ports.
func (p *Pipeline) Start(x *Executor) { p.executor, p.most, p.writer.Make = x, EntryBytes, p.Make }

// SetPreamble gives all further entries an entry.Preamble with these arguments.
func (p *Pipeline) SetPreamble(args [][]byte) {
	p.preambleArgs, p.preamble = args, resp.AppendCommand(nil, append([][]byte{[]byte(entry.Preamble.Name)}, args...)...)
}

// Add accepts a request.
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
		// A replicated node has lost the lead in the middle of a batch. The sender forwards writes, but no reads.
		r.until = firstWrite(r.Batch)
		p.reads.Push(r)
	case HasWrite(r.Batch):
		p.writes.Push(r)
	default:
		p.reads.Push(r)
	}
}

// Advance does all that can be done now: it proposes entries, asks for confirmations, and runs or returns the batches that are ready.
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
		p.admitGuests() // no transaction waits for the log any more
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

// Lead notes whether this node leads the log. If another node takes over, the writes that are in no entry return to their senders. The others
// wait until their entries end.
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

// Retry lets the Pipeline try again after the log has refused something. Batches that have waited for too long fail.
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
				r.last = nil // an entry that had its calls has ended as Busy, so none of them will run
			}
			p.fail(r)
		}
	}
}

// ReturnWaiting returns all batches to their senders that are in no entry and no read index.
func (p *Pipeline) ReturnWaiting() {
	p.back.add(&p.writes)
	p.back.add(&p.reads)
	p.back.add(&p.sliced)
}

// Leads reports whether this node leads the log.
func (p *Pipeline) Leads() bool { return p.leads }

// Proposes reports whether this node closes entries.
func (p *Pipeline) Proposes() bool { return p.leads || p.Submits }

// CanPropose reports whether an entry could be closed now.
func (p *Pipeline) CanPropose() bool {
	return (p.leads || p.Submits && p.writes.first != nil) && !p.held && p.HasSlot()
}

// HasSlot reports whether the entries under way allow another one.
func (p *Pipeline) HasSlot() bool { return p.slot() != nil }

// Writes returns the number of batches that wait for an entry.
func (p *Pipeline) Writes() int { return p.writes.n }

// Writing reports whether writes of this node's clients may be under way: proposed, or partly applied.
func (p *Pipeline) Writing() bool { return p.applying || p.proposing() }

// Index returns the index of the last entry that has been applied completely.
func (p *Pipeline) Index() uint64 { return p.index }
