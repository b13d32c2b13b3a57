package membership

import (
	"slices"

	"duva/raft"
)

// maxAsked bounds the addresses that a CloneCheck asks. It ignores further ones.
const maxAsked = 2 * raft.MaxMembers

// CloneCheck finds out whether a server has been started on a copy of a data directory whose original still runs. Such
// a clone would vote and serve keys under the id of the original. So a node that starts with a log exchanges no frames
// and serves no keys until the check has passed.
//
// The check asks who runs at the address that the log has for this node. If the node has a new address, it also asks
// the members: they may reach the original, or know where it has moved. An address that does not answer is no
// objection, because a node that has only moved must be able to start.
type CloneCheck struct {
	self    Process
	asked   []string
	open    int // the number of addresses without a final answer
	refusal string
}

// NewCloneCheck begins a CloneCheck, and returns the addresses to ask. members are those of the node's own log, and
// join has the addresses for other nodes of the servers in that setting.
func NewCloneCheck(self Process, members []Address, join []string) (*CloneCheck, []string) {
	q := &CloneCheck{self: self}
	switch {
	case len(members) == 1 && members[0].Node == self.Node: // a copy would disturb nobody
		return q, nil
	case slices.Contains(members, Address{self.Node, self.Peer}): // a copy may announce the name of its original
		return q, q.add(self.Peer)
	}
	return q, q.add(append(peersOf(members), join...)...)
}

// Answered takes the outcome of a question to the address c.Target, and returns the addresses to ask next. They include
// the same one while its verdict is pending, which PauseTimeout bounds.
func (q *CloneCheck) Answered(c *Contact) (next []string) {
	q.open--
	switch {
	case c.Err != nil || c.From.Repl != q.self.Repl || ProvesCopy(q.refusal):
		return nil
	case c.From.isCloneOf(q.self):
		q.refusal = copyOf(c.From).Refusal
		return nil
	case c.Verdict.Refusal != "":
		q.refusal = c.Verdict.Refusal
	case c.Verdict.Pending:
		q.open++
		next = append(next, c.Target)
	}
	for _, m := range c.Members {
		if m.Node == q.self.Node {
			next = append(next, q.add(m.Peer)...)
		}
	}
	return next
}

// Verdict returns the result so far. Only the proof of a copy ends the check before its last answer.
func (q *CloneCheck) Verdict() Verdict {
	if q.open > 0 && !ProvesCopy(q.refusal) {
		return Verdict{Pending: true}
	}
	return Verdict{Refusal: q.refusal}
}

// add returns those addresses that were not asked yet, and expects their answers.
func (q *CloneCheck) add(addresses ...string) (added []string) {
	for _, address := range addresses {
		if !slices.Contains(q.asked, address) && len(q.asked) < maxAsked {
			q.asked, added = append(q.asked, address), append(added, address)
			q.open++
		}
	}
	return added
}
