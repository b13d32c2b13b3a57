package moves

import (
	"time"

	"duva/cluster/member/placement"
	"duva/raft"
)

// SummaryTime is how long a Summary collects groups for one log line.
const SummaryTime = time.Second

// Summary holds the completed steps that haven't been logged yet. Groups that take the same step for the same node
// share one line in the server log, because adding a node causes such a step in many shards. The zero value is empty.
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

// Add records a completed order, and reports whether it starts a new line. If so, call Take after SummaryTime.
func (s *Summary) Add(o Order) (first bool) {
	if s.lines == nil {
		s.lines = map[line][]raft.Group{}
	}
	l := line{o.Kind, o.Node}
	s.lines[l] = append(s.lines[l], o.Group)
	return len(s.lines[l]) == 1
}

// Take removes an order's line, and returns its message and groups.
func (s *Summary) Take(o Order) (message string, of []raft.Group) {
	l := line{o.Kind, o.Node}
	of = s.lines[l]
	delete(s.lines, l)
	return messages[o.Kind], of
}
