package clusterjoin

import "slices"

// CloneCheck finds out whether a server has been started on a copy of a data directory whose original still runs. Such
// a clone would vote and serve keys under the id of the original. So a node that starts with a log exchanges no frames
// and serves no keys until the check has passed.
//
// The check asks who runs at the address that the log has for this node. If the node has a new address, it also asks
// the members: they may reach the original, or have recorded its move. An address that does not answer is no
// objection, because a node that has only moved must be able to start.
type CloneCheck struct {
	self     Process
	recorded uint64 // the life of this node in its own topology
	open     int    // the number of addresses without a final answer
	refusal  string
}

// NewCloneCheck begins a CloneCheck, and returns the addresses to ask. The recorded life and the members are those of
// the node's own log, and join has the addresses for other nodes of the servers in that setting.
func NewCloneCheck(self Process, recorded uint64, members []Address, join []string) (*CloneCheck, []string) {
	var ask []string
	switch {
	case len(members) == 1 && members[0].Node == self.Node: // a copy would disturb nobody
	case slices.Contains(members, Address{self.Node, self.Peer}): // a copy may announce the name of its original
		ask = []string{self.Peer}
	default:
		ask = append(peersOf(members), join...)
		slices.Sort(ask)
		ask = slices.Compact(ask)
	}
	return &CloneCheck{self: self, recorded: recorded, open: len(ask)}, ask
}

// Answered takes the outcome of a question to the address c.Target, and reports whether to ask it again, because its
// verdict is pending. That ends after PauseTimeout, or when the topology has one of the two processes.
func (q *CloneCheck) Answered(c *Contact) (again bool) {
	switch {
	case c.Err != nil || c.From.Repl != q.self.Repl || ProvesCopy(q.refusal):
	case q.maySucceed(c.From):
		q.refusal = undecided(c.From).Refusal
	case c.From.isCloneOf(q.self):
		q.refusal = copyOf(c.From).Refusal
	case c.Verdict.Refusal != "":
		q.refusal = c.Verdict.Refusal
	case c.Verdict.Pending:
		return true
	}
	q.open--
	return false
}

// maySucceed reports whether another process of this node may run on a directory that this one has left. Both have
// started since the record, and this one more often. So it may have moved, and crashed before it stored that commit.
func (q *CloneCheck) maySucceed(other Process) bool {
	return other.isCloneOf(q.self) && other.Peer != q.self.Peer && q.recorded < other.Life && other.Life < q.self.Life
}

// Verdict returns the result so far. Only the proof of a copy ends the check before its last answer.
func (q *CloneCheck) Verdict() Verdict {
	if q.open > 0 && !ProvesCopy(q.refusal) {
		return Verdict{Pending: true}
	}
	return Verdict{Refusal: q.refusal}
}
