package shareddefs

import (
	"errors"
	"fmt"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

// editTimeout is how long a change may go without progress before it fails.
const editTimeout = 5 * time.Second

// Queue holds this node's pending changes, at most one per client. Only the first is in progress.
type Queue struct{ edits []*Edit }

// Edit is a pending change to shared definitions.
type Edit struct {
	Kind    Kind
	Changes func() ([]topology.TextChange, error) // computes the change from the current definitions; may be rerun
	Done    func(error)                           // called by the Queue's owner

	until   time.Duration
	current bool   // this node has all definitions that the cluster had when the change arrived
	offer   *offer // the last entry computed for this change, or nil
}

// offer is the log entry proposed for a change. Its Node and Number fields distinguish it from other changes' entries.
type offer struct {
	topology.Entry
	unanswered bool // a proposal got no answer, so it may have succeeded
	applied    bool // this node has seen the entry take effect
	overtaken  bool // this node has seen another entry replace the base version
}

// Step is the next thing that a Queue's owner must do for an Edit.
type Step struct {
	Action  Action
	Entry   *topology.Entry // for Propose
	Version raft.Index      // for CatchUp and Complete
	Err     error           // for End
}

// Action is the kind of a Step.
type Action int

// The possible actions.
const (
	None     Action = iota // the edit is not in progress
	Propose                // propose the Entry, and call Queue.Proposed
	Refresh                // read the meta group, then call Edit.Refreshed and Queue.Next; on error, Retry
	Retry                  // call Queue.Next after a pause
	CatchUp                // wait for Version, which another entry produced; then Retry
	Complete               // wait for Version, which includes the change; then End
	End                    // call Queue.Remove, and Edit.Done with Err
)

// Facts is the input to Queue.Next.
type Facts struct {
	Self    raft.NodeID
	Now     time.Duration
	Version raft.Index    // this node's version of the edit's kind of definitions
	Random  func() uint64 // generates the Number of a new entry
}

// Outcome is the result of a proposal.
type Outcome struct {
	Result  raft.Result
	Refusal string     // why the entry had no effect
	Version raft.Index // the version of the definitions on the meta group's leader
}

// Add appends a change, and reports whether it is first in the queue.
func (q *Queue) Add(e *Edit, now time.Duration) (first bool) {
	e.until = now + editTimeout
	q.edits = append(q.edits, e)
	return len(q.edits) == 1
}

// Busy reports whether a change is in progress.
func (q *Queue) Busy() bool { return len(q.edits) > 0 }

// First returns the change in progress, or nil.
func (q *Queue) First() *Edit {
	if !q.Busy() {
		return nil
	}
	return q.edits[0]
}

// Remove removes e, the change in progress. It returns false if Clear has already removed e.
func (q *Queue) Remove(e *Edit) bool {
	if q.First() != e {
		return false
	}
	q.edits = q.edits[1:]
	return true
}

// Clear removes all changes, and returns them.
func (q *Queue) Clear() []*Edit {
	all := q.edits
	q.edits = nil
	return all
}

// Next returns the next step for a change.
func (q *Queue) Next(e *Edit, f Facts) Step {
	if q.First() != e {
		return Step{}
	}
	open := e.offer != nil && e.offer.unanswered && !e.offer.overtaken // rule 2 in doc.go
	switch {
	case open && e.offer.applied:
		return q.complete(f.Version, f.Now)
	case open && f.Now >= e.until:
		return Step{Action: End, Err: e.Unanswered()}
	case open:
		return Step{Action: Propose, Entry: &e.offer.Entry}
	case f.Now >= e.until:
		err := fmt.Errorf("the cluster has no leader that could change %s; nothing has changed", e.Kind)
		return Step{Action: End, Err: err}
	}
	return e.compute(f)
}

// compute computes a new entry for the change.
func (e *Edit) compute(f Facts) Step {
	e.offer = nil
	changes, err := e.Changes()
	if err != nil || len(changes) == 0 {
		if !e.current { // the definitions may be stale; see rule 3 in doc.go
			return Step{Action: Refresh}
		}
		return Step{Action: End, Err: err}
	}
	e.offer = &offer{
		Kind: kinds[e.Kind].entry, Base: f.Version, Texts: changes, // rule 1 in doc.go
		Node: topology.Member{ID: f.Self}, Number: int(int32(f.Random()))}
	if refusal := e.offer.CheckTexts(); refusal != "" {
		return Step{Action: End, Err: errors.New(refusal)}
	}
	return Step{Action: Propose, Entry: &e.offer.Entry}
}

// Refreshed records that this node has read the meta group since the change arrived.
func (e *Edit) Refreshed() { e.current = true }

// Unanswered returns the error for a change that ends while its entry may still take effect.
func (e *Edit) Unanswered() error {
	return fmt.Errorf("UNKNOWN no answer from the cluster: the %s may still change", e.Kind)
}

// Proposed returns the step that follows the outcome of a proposal.
func (q *Queue) Proposed(e *Edit, o Outcome, now time.Duration) Step {
	committed := o.Result == raft.Committed
	switch {
	case committed && o.Refusal == "":
		return q.complete(o.Version, now)
	case o.Refusal != "" && o.Version == e.offer.Base && !e.offer.unanswered:
		return Step{Action: End, Err: errors.New(o.Refusal)}
	case committed && o.Version > e.offer.Base:
		// Wait before retrying: every rejected offer is one more entry that this node must receive, possibly behind a
		// snapshot.
		return Step{Action: CatchUp, Version: o.Version}
	}
	e.offer.unanswered = e.offer.unanswered || o.Result == raft.Unknown
	return Step{Action: Retry}
}

// complete returns the step for a change that has taken effect.
func (q *Queue) complete(version raft.Index, now time.Duration) Step {
	for _, waiting := range q.edits {
		waiting.until = max(waiting.until, now+editTimeout) // the cluster is working, so don't time out a long queue
	}
	return Step{Action: Complete, Version: version}
}

// Applied handles an entry that the meta group has accepted at index, given the resulting topology. It records whether
// that entry is the one proposed for the change in progress, or has superseded it.
func (q *Queue) Applied(entry *topology.Entry, index raft.Index, after *topology.Topology) {
	e := q.First()
	if e == nil || e.offer == nil {
		return
	}
	switch o := e.offer; {
	case entry.Kind != o.Kind || entry.Base != o.Base || o.applied:
	case entry.Node.ID == o.Node.ID && entry.Number == o.Number:
		o.applied = true
	case e.Kind.In(after).Version == index:
		o.overtaken = true
	}
}
