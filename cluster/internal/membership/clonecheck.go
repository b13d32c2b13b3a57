package membership

import "slices"

// CloneCheck finds out whether a server has been started on a copy of a data directory whose original still runs. Such
// a clone would vote and serve keys under the id of the original. So a node that starts with a log exchanges no frames
// and serves no keys until the check has passed.
//
// The check asks who runs at the address that the log has for this node. If the node has a new address, it also asks
// the members: they may reach the original, or have recorded its move. An address that does not answer is no
// objection, because a node that has only moved must be able to start.
type CloneCheck struct {
	self    Process
	open    int // the number of addresses without a final answer
	refusal string
}

// NewCloneCheck begins a CloneCheck, and returns the addresses to ask. members are those of the node's own log, and
// join has the addresses for other nodes of the servers in that setting.
func NewCloneCheck(self Process, members []Address, join []string) (*CloneCheck, []string) {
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
	return &CloneCheck{self: self, open: len(ask)}, ask
}

// Answered takes the outcome of a question to the address c.Target, and reports whether to ask it again, because its
// verdict is pending. That ends after PauseTimeout, or when the topology has one of the two processes.
func (q *CloneCheck) Answered(c *Contact) (again bool) {
	switch {
	case c.Err != nil || c.From.Repl != q.self.Repl || ProvesCopy(q.refusal):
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

// Verdict returns the result so far. Only the proof of a copy ends the check before its last answer.
func (q *CloneCheck) Verdict() Verdict {
	if q.open > 0 && !ProvesCopy(q.refusal) {
		return Verdict{Pending: true}
	}
	return Verdict{Refusal: q.refusal}
}
