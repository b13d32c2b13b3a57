package commit

import (
	"time"

	"duva/cache"
)

// Ports connects a Pipeline to its owner. The Pipeline only calls them from within its own methods.
type Ports struct {
	Make func(n int) []byte // allocates entries; see entry.Writer

	// AppendPast appends the argument of the PAST record for a shard's entry that may publish messages. It may be nil.
	AppendPast func(b []byte, shard int) []byte

	Number int // the shard's number

	Env     Env
	Log     Log
	Waiters Waiters
	State   State
	Cluster Cluster // nil if the log has no other replicas: reads need no confirmation, and writes never time out
	Hook    Hook    // may be nil
	Witness Witness // may be nil

	Submits   bool // followers build entries too, and the leader appends them; see Pipeline.Receive
	Publishes bool // other nodes' entries also raise keyspace events on this node
	HearsHome bool // like Publishes, but only for keys outside the spread-keys list
	Slotless  bool // clients may not know about slots, so errors don't mention them
}

// Env gives a Pipeline access to the rest of the server.
type Env interface {
	Now() cache.Millis      // the time at which commands take effect
	Micros() int64          // like Now, but in microseconds
	ClockAgreed() bool      // whether a majority of the members' clocks agree with Now
	Elapsed() time.Duration // a monotonic clock
	Random() uint64
	Paused() bool  // writes must go back to their clients, which wait for the pause to end
	Limited() bool // whether maxmemory is set
	RetryLater()   // schedules a call to Pipeline.Retry in a few milliseconds

	// Bound returns how much memory an entry's writes may currently add, or 0 if there is no limit. See
	// cache.Call.Bound and cache.Call.Spare.
	Bound() (bound, spare cache.Mebibytes)
}

// Log accepts a Pipeline's entries, and decides when to build the next one.
type Log interface {
	// Due reports whether the Pipeline should try to build an entry now. Advance calls it again after each entry.
	Due() bool

	// Prepare sets Pipeline.Terms and calls Pipeline.Allow for the next entry.
	Prepare()

	// Propose passes an entry to the log. If ok is true, the owner later passes the entry to Begin, or its id to Ended.
	// With Ports.Submits, the log may instead lose the entry without notice, and may append it only in the returned
	// term. Otherwise term is unused.
	Propose(id uint64, data []byte) (term uint64, ok bool)
}

// Cluster provides the operations that are only needed for a log with replicas on other nodes.
type Cluster interface {
	// Confirm requests a read index: a point at which the keyspace reflects every acknowledged write. If it returns
	// true, Pipeline.Confirmed is called exactly once with the answer.
	Confirm(id uint64) bool

	// After calls f on the owning actor after a delay.
	After(pause time.Duration, f func())

	// Starved is called when writes are waiting for memory and no eviction is in flight.
	Starved()

	// HoldAll calls f soon after the owner has finished its current message. During the call, the owner has exclusive
	// access to all shards and Executor.HoldsAll is set, so RunExclusive can run an exclusive request.
	HoldAll(f func())
	RunExclusive(r *Request)

	// Append is like Log.Propose, but for an entry that another node submitted in the given term. Decline tells that
	// node that its entry will never be applied.
	Append(term, id uint64, data []byte) bool
	Decline(to [20]byte, id uint64, end End)
}

// Judge decides whether a write may run.
type Judge func(*cache.Call) cache.Verdict

// Waiters manages the clients that are blocked in commands such as BLPOP. Their pops go through the log like any other
// write.
type Waiters interface {
	// Block is called when a call found no value. If the call is a blocking one, its client starts waiting.
	Block(r *Request, c *cache.Call)

	// Attach attaches the pops that a write or a whole transaction will trigger to its request; see Request.Attach. It
	// returns the size of their commands, which may exceed room by at most one command.
	Attach(r *Request, c *cache.Call, room int, now cache.Millis, judge Judge) (size int)

	// Ran records the values created by the calls from first up to, but not including, end. Offer returns the pops for
	// those values.
	Ran(first, end *cache.Call)
	Offer() Queue

	// Serve runs a pop whose entry is being applied. Release puts an attached pop's client back in its place in line.
	Serve(pop *Request)
	Release(pop *Request)
}

// Decision is a Hook's ruling on a call.
type Decision uint8

// The decisions.
const (
	Proceed Decision = iota
	// Wait ends the batch's part of the entry before this call. Hook.Park or Hook.Forget follows, unless earlier calls
	// go back to the client first.
	Wait
	Refuse // the Hook has set the call's verdict to cache.Unloaded
)

// Hook lets a feature decide which calls go into the leader's entries, and track what happens to those entries. The now
// parameters are the entry's time.
type Hook interface {
	// Previews reports whether Admit needs to see the values that a call will run on. If so, the call or its
	// transaction waits until all earlier writes have been applied.
	Previews(c *cache.Call) bool

	// Admit decides whether a call's keys are ready for it. The call may be a read.
	Admit(r *Request, c *cache.Call, now cache.Millis) Decision

	// Divert decides whether the feature itself executes an admitted call, or the transaction that starts with it.
	Divert(r *Request, c *cache.Call, now cache.Millis, judge Judge) Decision

	// Accept is called for each write that goes into the next entry.
	Accept(c *cache.Call, now cache.Millis)

	// Withhold reports whether a confirmed read must go back to its sender instead of running.
	Withhold(r *Request) bool

	// Park takes ownership of a request if the feature stopped its batch, and reports whether it did. Forget is called
	// instead if the batch's first calls went into an entry, because the request then doesn't have to wait yet.
	Park(r *Request) bool
	Forget()

	// Closed is called when an entry has been built. Ended is called when an entry from any node has been applied or
	// turns out to be void (see script_texts.go), or when an entry from this Pipeline is known never to be applied.
	Closed(id uint64)
	Ended(id uint64, applied bool)

	// Replayed is called for each call that ran from an entry that no local client is waiting for.
	Replayed(c *cache.Call)
}

// State is replicated state other than the keys. Only entries change it, so it is identical on all replicas.
type State interface {
	// Follow is given the arguments of an entry's preamble, or nil. It returns the recorder for the entry's writes, or
	// nil.
	Follow(preamble [][]byte) cache.Recorder

	// Change applies an entry.Record. It reports whether the record is valid.
	Change(space *cache.Space, args [][]byte, now cache.Millis, seed uint64) bool
}

// End is the outcome of a proposal that was not applied, or the answer to a Confirm.
type End uint8

// The possible outcomes.
const (
	Elsewhere End = iota + 1 // will never be applied: this node is not the leader, or another entry replaced it
	Busy                     // will never be applied: a limit was reached, and the node may propose it again
	DiskFull                 // will never be applied: the disk is full
	Unclear                  // may still be applied
	Fresh                    // only for Confirm: the shard may be read now
)

func (e End) String() string {
	return [...]string{"0", "Elsewhere", "Busy", "DiskFull", "Unclear", "Fresh"}[e]
}

// Entry is a committed log entry. Data is immutable. An entry with empty Data contains no commands.
type Entry struct {
	Index uint64
	Data  []byte
	Term  uint64
}
