package session

import "duva/cache"

// adviceReplicated follows CROSSSLOT for a client that knows no clusters, and so cannot keep to slots.
const adviceReplicated = ": give the keys the same {tag}, or run the nodes with --replicated, which has no such limit"

// adviceGrown takes its place in a cluster that was replicated.
const adviceGrown = ": the cluster has become sharded, so give the keys the same {tag}"

// movedNowhere tells another node that its command has not run here, so that it goes on looking for the leader.
const movedNowhere = "MOVED 0 ?:0"

// worded returns an error in the words that suit the session's client. The first word stays, because libraries decide by it whether to try
// again.
func (s *Session) worded(text string) string {
	crosses := text == errCrossSlot || text == errWatchBeside
	switch {
	case s.trusted() && (text == errSplit || crosses && s.shared.Routes().HasSplit()): // the sender knows other shards
		return movedNowhere
	case s.division != nil && crosses:
		return errSplit
	case s.grown && crosses:
		return text + adviceGrown
	case s.shared.mode != sharded && text == errNoLeader && s.relay:
		return movedNowhere
	case text == errNoLeader && s.shared.LooksStandalone():
		return cache.NoLeader.Fault(nil)
	case s.whole() && text == errNoMember:
		return "CLUSTERDOWN this node has not joined the other nodes yet, or has left them: see HEALTH FINDINGS"
	case crosses && s.shared.forwards.Load():
		return text + adviceReplicated
	}
	return text
}

// Relays reports whether the session stands for another node: see Relay.
func (s *Session) Relays() bool { return s.relay }
