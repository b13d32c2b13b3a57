package clusterjoin

import "slices"

// CloneCheck detects whether a server was started on a copy of a data directory whose original is still running. Such a
// clone would vote and serve keys under the original's ID. A node that starts with a log therefore exchanges no frames
// and serves no keys until the check has passed.
//
// The check asks which process is running at the address that the log records for this node. If the node has a new
// address, it also asks the members, which may be able to reach the original or may have recorded its move. An address
// that doesn't answer is not an objection, because a node that has merely moved must be able to start.
type CloneCheck struct {
	self       Process
	recorded   uint64 // this node's life (incarnation number) according to its own topology
	unanswered int    // the number of addresses without a final answer
	refusal    string
	foundSelf  bool
}

// NewCloneCheck starts a CloneCheck, and returns the addresses to ask. recorded and members come from the node's own
// log, and join holds the peer addresses of the servers in the join setting.
func NewCloneCheck(self Process, recorded uint64, members []Address, join []string) (*CloneCheck, []string) {
	var ask []string
	switch {
	case len(members) == 1 && members[0].Node == self.Node: // skip the check: a clone would not disturb anyone
	// The address is unchanged, but a clone may announce the original's hostname, which would lead to the original.
	case slices.Contains(members, Address{self.Node, self.Peer}):
		ask = []string{self.Peer}
	default:
		ask = append(peersOf(members), join...)
		slices.Sort(ask)
		ask = slices.Compact(ask)
	}
	return &CloneCheck{self: self, recorded: recorded, unanswered: len(ask)}, ask
}

// NewQuarantinedCheck starts the CloneCheck of a quarantined node, and returns the addresses to ask. It looks for the
// node's original, but asks no other address from the log.
func NewQuarantinedCheck(self Process, recorded uint64, q Quarantine, join []string) (*CloneCheck, []string) {
	ask := slices.Clone(join)
	if q.Left != "" && q.Left != self.Peer {
		ask = append(ask, q.Left)
	}
	slices.Sort(ask)
	ask = slices.Compact(ask)
	return &CloneCheck{self: self, recorded: recorded, unanswered: len(ask)}, ask
}

// FoundSelf reports whether this process has answered at one of the addresses.
func (q *CloneCheck) FoundSelf() bool { return q.foundSelf }

// Answered records the outcome of a request to c.Target, and reports whether to ask again because that member's
// Admission has not reached a verdict yet.
func (q *CloneCheck) Answered(c *Contact) (again bool) {
	q.foundSelf = q.foundSelf || c.Err == nil && c.From.Node == q.self.Node && c.From.Salt == q.self.Salt
	switch {
	case c.Err != nil || c.From.Repl != q.self.Repl || ProvesCopy(q.refusal):
	case q.mayBeSuccessorOf(c.From):
		q.refusal = undecided(c.From).Refusal
	case c.From.isCloneOf(q.self):
		q.refusal = copyOf(c.From).Refusal
	case c.Verdict.Refusal != "":
		q.refusal = c.Verdict.Refusal
	case c.Verdict.Pending:
		return true
	}
	q.unanswered--
	return false
}

// mayBeSuccessorOf reports whether this process may be the other process's successor, rather than its clone. That is
// possible if both have a later life than the topology records, and this one has the latest. The node may have moved
// here, and then crashed before it stored that the move was committed.
func (q *CloneCheck) mayBeSuccessorOf(other Process) bool {
	return other.isCloneOf(q.self) && other.Peer != q.self.Peer && q.recorded < other.Life && other.Life < q.self.Life
}

// Verdict returns the result so far. Only proof of a clone ends the check before all answers are in.
func (q *CloneCheck) Verdict() Verdict {
	if q.unanswered > 0 && !ProvesCopy(q.refusal) {
		return Verdict{Pending: true}
	}
	return Verdict{Refusal: q.refusal}
}
