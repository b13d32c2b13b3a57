package commit

import (
	"time"

	"duva/cache"
)

// Ports connect a Pipeline with its owner. The Pipeline calls them only during calls of its own methods.
type Ports struct {
	Make func(n int) []byte // see entry.Writer

	// AppendPast appends the argument of the record PAST, for an entry of a shard that may publish. It may be nil.
	AppendPast func(b []byte, shard int) []byte

	Number int // of the shard

	Env     Env
	Log     Log
	Waiters Waiters
	State   State
	Cluster Cluster // nil: the log has no other replicas, so reads need no confirmation, and writes wait for it without a limit
	Hook    Hook    // nil: no feature takes part
	Witness Witness // may be nil

	Submits   bool // followers close entries too, and the leader appends them: see Pipeline.Receive
	Publishes bool // entries of other nodes cause keyspace events here, too
	HearsHome bool // the same, but only for the keys of the home
	Slotless  bool // clients may know no slots, so errors mention none
}

// Env is the server around a Pipeline.
type Env interface {
	Now() cache.Millis      // the time at which commands take effect
	Micros() int64          // the same in microseconds
	ClockAgreed() bool      // the clocks of most members confirm Now
	Elapsed() time.Duration // a clock that never jumps
	Random() uint64
	Paused() bool  // writes have to return to their clients, which wait for the end of the pause
	Limited() bool // the server has a maxmemory
	RetryLater()   // asks for a call of Pipeline.Retry in a few milliseconds

	// Bound returns the most memory that the writes of an entry may take now; 0: any amount. See cache.Call.Bound
	// and cache.Call.Spare.
	Bound() (bound, spare cache.Mebibytes)
}

// Log takes the entries of a Pipeline, and decides when they are closed.
type Log interface {
	// Due reports whether the Pipeline should try to close an entry now. Advance asks again after each entry.
	Due() bool

	// Prepare sets Pipeline.Terms and calls Pipeline.Allow for that entry.
	Prepare()

	// Propose passes an entry to the log. Unless ok is false, exactly one of Begin and Ended follows for it. term counts only with
	// Ports.Submits: the log may append the entry only in this term, and may lose it without notice.
	Propose(id uint64, data []byte) (term uint64, ok bool)
}

// Cluster has what only the log of a shard needs, which has replicas on other nodes.
type Cluster interface {
	// Confirm asks for a moment at which the keys contain every acknowledged write. Unless it returns false, Pipeline.Confirmed answers once.
	Confirm(id uint64) bool

	// After calls f in a turn of the owner, after a pause.
	After(pause time.Duration, f func())

	// Starved reports that writes wait for memory although no eviction is under way.
	Starved()

	// HoldAll calls f soon after the present turn, while Executor.HoldsAll is set. RunExclusive then runs an exclusive request.
	HoldAll(f func())
	RunExclusive(r *Request)

	// Append is Log.Propose for the entry that another node has submitted in a term. Decline tells that node that its entry will never be applied.
	Append(term, id uint64, data []byte) bool
	Decline(to [20]byte, id uint64, end End)
}

// Judge decides whether a write may run.
type Judge func(*cache.Call) cache.Verdict

// Waiters are the clients that wait for values, as with BLPOP. Their pops pass the log like other writes.
type Waiters interface {
	// Block makes the client of a call wait, if the call blocks. It has found no value.
	Block(r *Request, c *cache.Call)

	// Attach adds the pops that will follow from a write, or from a whole transaction, to its request: see Request.Attach. It returns the
	// length of their commands, which exceeds room by one command at most.
	Attach(r *Request, c *cache.Call, room int, now cache.Millis, judge Judge) (size int)

	// Ran notes the values that the calls from first up to end have created. Offer returns the pops for these values.
	Ran(first, end *cache.Call)
	Offer() Queue

	// Serve runs a pop whose entry is being applied. Release returns the client of an attached pop to its place.
	Serve(pop *Request)
	Release(pop *Request)
}

// Decision is the answer of a Hook about a call.
type Decision uint8

// The decisions.
const (
	Proceed Decision = iota
	Wait             // the entry ends before the call; Hook.Park or Hook.Forget follows, unless earlier calls return to the client first
	Refuse           // the Hook has set the verdict of the call to cache.Unloaded
)

// Hook lets a feature decide which calls enter the entries of a leader, and follow these entries. now is the time of the entry.
type Hook interface {
	// Previews reports whether Admit has to see the values on which a call will run. The call, or its transaction,
	// then waits until all earlier writes have been applied.
	Previews(c *cache.Call) bool

	// Admit decides whether the keys of a call are ready for it. The call may be a read.
	Admit(r *Request, c *cache.Call, now cache.Millis) Decision

	// Divert decides whether the feature carries out an admitted call itself, or the transaction that begins with it.
	Divert(r *Request, c *cache.Call, now cache.Millis, judge Judge) Decision

	// Accept notes that the next entry has a write.
	Accept(c *cache.Call, now cache.Millis)

	// Withhold reports whether a confirmed read must return to its sender instead of running.
	Withhold(r *Request) bool

	// Park takes over a request whose batch has stopped because of the feature, and reports whether it has. Forget takes its place if the first
	// calls of the batch are in an entry: the request does not wait yet.
	Park(r *Request) bool
	Forget()

	// Closed notes that an entry is complete. Ended notes that it has been applied, or never will be. It is called for the entries of other nodes too.
	Closed(id uint64)
	Ended(id uint64, applied bool)

	// Replayed notes a call that has run from an entry for which no client of this node waits.
	Replayed(c *cache.Call)
}

// State is replicated state beside the keys. Only entries change it, so it is equal on all replicas.
type State interface {
	// Follow takes the arguments of an entry's preamble, or nil. It returns the recorder for the writes of the entry, or nil.
	Follow(preamble [][]byte) cache.Recorder

	// Change applies an entry.Record. It reports whether the record is valid.
	Change(space *cache.Space, args [][]byte, now cache.Millis, seed uint64) bool
}

// End is the end of a proposal that has not been applied, or the answer to a Confirm.
type End uint8

// The ends.
const (
	Elsewhere End = iota + 1 // the entry will never be applied: this node does not lead the shard, or another entry took its place
	Busy                     // the entry will never be applied: a limit was reached, and the node may propose it again
	DiskFull                 // the entry will never be applied: the disk is full
	Unclear                  // the entry may still be applied
	Fresh                    // only for Confirm: the shard may be read now
)

func (e End) String() string {
	return [...]string{"0", "Elsewhere", "Busy", "DiskFull", "Unclear", "Fresh"}[e]
}

// Entry is a committed entry of a log. Nobody ever changes Data. An entry without Data has no commands.
type Entry struct {
	Index uint64
	Data  []byte
	Term  uint64
}
