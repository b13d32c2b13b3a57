package moves

import (
	"time"

	"duva/cluster/placement"
	"duva/raft"
)

// SummaryTime is the time for which a Summary collects the groups for one line.
const SummaryTime = time.Second

// Summary has the steps that are done and not logged yet. The groups that take the same step for the same node share a
// line of the log, because a new node takes such a step for each shard. The zero value is empty.
type Summary struct{ lines map[line][]raft.Group }

type line struct {
	kind placement.StepKind
	node raft.NodeID
}

var messages = [...]string{
	placement.AddLearner: "adding a replica",
	placement.Promote:    "replica is in sync and now counts toward the quorum",
	placement.Remove:     "removed a replica",
	placement.Transfer:   "handed leadership to the preferred node",
}

// Add adds an order that is done, and reports whether it begins a line. If so, Take must follow after SummaryTime.
func (s *Summary) Add(o Order) (first bool) {
	if s.lines == nil {
		s.lines = map[line][]raft.Group{}
	}
	l := line{o.Kind, o.Node}
	s.lines[l] = append(s.lines[l], o.Group)
	return len(s.lines[l]) == 1
}

// Take removes the line of an order, and returns its message and its groups.
func (s *Summary) Take(o Order) (message string, of []raft.Group) {
	l := line{o.Kind, o.Node}
	of = s.lines[l]
	delete(s.lines, l)
	return messages[o.Kind], of
}
