package membership

import (
	"slices"

	"duva/raft"
)

// maxInquired bounds the addresses that an Inquiry asks. It ignores further ones.
const maxInquired = 2 * raft.MaxMembers

// Inquiry looks for another process of a node that has started with a log. It asks the address that the log has for the
// node. If the node has a new one, it also asks the members: they may reach the original, or know where it has moved.
type Inquiry struct {
	self    Run
	asked   []string
	open    int // the number of addresses without a final answer
	refusal string
}

// Inquire begins an Inquiry, and returns the addresses to ask. members are those of the node's own log, and join has
// the addresses for other nodes of the servers in that setting.
func Inquire(self Run, members []Address, join []string) (*Inquiry, []string) {
	q := &Inquiry{self: self}
	switch {
	case len(members) == 1 && members[0].Node == self.Node: // a copy would disturb nobody
		return q, nil
	case slices.Contains(members, Address{self.Node, self.Peer}): // a copy may announce the name of its original
		return q, q.add(self.Peer)
	}
	return q, q.add(append(peersOf(members), join...)...)
}

// Answered takes the outcome of a question to the address c.Target, and returns the addresses to ask next. They include
// the same one while its verdict is pending, which Patience bounds.
func (q *Inquiry) Answered(c *Contact) (next []string) {
	q.open--
	switch {
	case c.Err != nil || c.From.Repl != q.self.Repl || ProvesCopy(q.refusal):
		return nil
	case c.From.rivals(q.self):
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

// Verdict returns the result so far. Only the proof of a copy ends the inquiry before its last answer.
func (q *Inquiry) Verdict() Verdict {
	if q.open > 0 && !ProvesCopy(q.refusal) {
		return Verdict{Pending: true}
	}
	return Verdict{Refusal: q.refusal}
}

// add returns those addresses that were not asked yet, and expects their answers.
func (q *Inquiry) add(addresses ...string) (added []string) {
	for _, address := range addresses {
		if !slices.Contains(q.asked, address) && len(q.asked) < maxInquired {
			q.asked, added = append(q.asked, address), append(added, address)
			q.open++
		}
	}
	return added
}
