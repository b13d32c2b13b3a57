package shareddefs

import (
	"errors"
	"fmt"
	"time"

	"duva/cluster/topology"
	"duva/raft"
)

// editTime is the time without progress after which a change ends with an error.
const editTime = 5 * time.Second

// Queue has the changes of this node, at most one for each client. Only the first one is under way.
type Queue struct{ edits []*Edit }

// Edit is a change of texts.
type Edit struct {
	Kind    Kind
	Changes func() ([]topology.TextChange, error) // computes the change from the present texts, perhaps repeatedly
	Done    func(error)                           // for the owner of the Queue to call

	until   time.Duration
	current bool   // this node has all texts that the cluster had when the change arrived
	offer   *offer // nil: no entry of the change can take effect
}

// offer is an entry of a change. Its fields Node and Number tell it from the entries of other changes.
type offer struct {
	topology.Entry
	unanswered bool // a proposal may have succeeded although its answer is missing
	applied    bool // this node has seen the entry take effect
	overtaken  bool // this node has seen another entry replace the base version
}

// Step is the next thing that the owner of a Queue must do for an Edit.
type Step struct {
	Action  Action
	Entry   *topology.Entry // Propose
	Version raft.Index      // CatchUp, Complete
	Err     error           // End
}

// Action is the kind of a Step.
type Action int

// The actions.
const (
	None     Action = iota // the edit is not under way
	Propose                // propose the Entry, and call Queue.Proposed
	Refresh                // read the meta group, and call Edit.Refreshed and Queue.Next; after an error, Retry
	Retry                  // call Queue.Next after a pause
	CatchUp                // wait for the Version, which another entry has made; then Retry
	Complete               // wait for the Version, which has the change; then End
	End                    // call Queue.Remove, and Edit.Done with Err
)

// Facts is the input of Queue.Next.
type Facts struct {
	Self    raft.NodeID
	Now     time.Duration
	Version raft.Index    // of this node's texts of the edit's kind
	Random  func() uint64 // for the number of a new entry
}

// Outcome is the end of a proposal.
type Outcome struct {
	Result  raft.Result
	Refusal string     // the reason why the entry has had no effect
	Version raft.Index // of the texts on the leader of the meta group
}

// Add appends a change, and reports whether it is the first one.
func (q *Queue) Add(e *Edit, now time.Duration) (first bool) {
	e.until = now + editTime
	q.edits = append(q.edits, e)
	return len(q.edits) == 1
}

// Busy reports whether a change is under way.
func (q *Queue) Busy() bool { return len(q.edits) > 0 }

// First returns the change under way, or nil.
func (q *Queue) First() *Edit {
	if !q.Busy() {
		return nil
	}
	return q.edits[0]
}

// Remove removes the change under way. It returns false if that is not e, because Clear has removed e.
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

// Next returns the next step of a change.
func (q *Queue) Next(e *Edit, f Facts) Step {
	if q.First() != e {
		return Step{}
	}
	open := e.offer != nil && e.offer.unanswered && !e.offer.overtaken // rule 2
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
		if !e.current { // rule 3
			return Step{Action: Refresh}
		}
		return Step{Action: End, Err: err}
	}
	e.offer = &offer{Entry: topology.Entry{
		Kind: kinds[e.Kind].entry, Base: f.Version, Texts: changes, // rule 1
		Node: topology.Member{ID: f.Self}, Number: int(int32(f.Random())),
	}}
	if refusal := e.offer.CheckTexts(); refusal != "" {
		return Step{Action: End, Err: errors.New(refusal)}
	}
	return Step{Action: Propose, Entry: &e.offer.Entry}
}

// Refreshed records that this node has read the meta group since the change has arrived.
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
		// Each refused offer is one more entry that this node must receive, perhaps behind a snapshot.
		return Step{Action: CatchUp, Version: o.Version}
	}
	e.offer.unanswered = e.offer.unanswered || o.Result == raft.Unknown
	return Step{Action: Retry}
}

// complete returns the step for a change that has taken effect.
func (q *Queue) complete(version raft.Index, now time.Duration) Step {
	for _, waiting := range q.edits {
		waiting.until = max(waiting.until, now+editTime) // the cluster works, however long the queue is
	}
	return Step{Action: Complete, Version: version}
}

// Applied compares an entry that the meta group has accepted at an index with that of the change under way. after is
// the resulting topology.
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
