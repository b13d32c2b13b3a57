package clusterjoin

import "time"

const (
	// ListenTime is how long a new node that creates a single-node cluster waits before serving keys. It cannot tell
	// whether this is its first startup or it has lost its disk. An earlier cluster would call (contact) its address at
	// least twice during this time.
	ListenTime = 500 * time.Millisecond

	callPeriod  = 150 * time.Millisecond
	newNodeTime = 5 * time.Second // this soon after startup, a call vacates the node even if it has keys
)

// ReuseGuard keeps an empty single-node cluster from serving another cluster's clients. A node that was removed and
// reset, or that lost its disk and was started without join, still has its old address, so clients and load balancers
// may still connect to it. They would find no keys, and their writes would never reach the real cluster.
//
// Such a node is called vacated. Like a Redis node, it rejects client commands until it receives CLUSTER ADDSLOTS or
// meets another node. A node that has lost its disk cannot know its past, so the cluster calls the addresses of its
// missing members.
type ReuseGuard struct {
	Vacated bool
	Claimed bool // this process has received CLUSTER ADDSLOTS

	listenUntil time.Duration // when ListenTime ends
	nextCall    time.Duration // when to next call the missing members
}

// Listen starts the ListenTime period.
func (g *ReuseGuard) Listen(now time.Duration) { g.listenUntil = now + ListenTime }

// Listening reports whether the node is still waiting for a call from an earlier cluster. members is its cluster's
// size.
func (g *ReuseGuard) Listening(members int, now time.Duration) bool {
	return now < g.listenUntil && !g.Claimed && members < 2
}

// ShouldCall reports whether this node should call the addresses of missing members now. Normally the meta group's
// leader does that. If the leader itself is missing, every node that is connected to a majority does. linked is the
// number of connected members.
func (g *ReuseGuard) ShouldCall(f Facts, linked int, leaderLinked bool) bool {
	standsIn := !leaderLinked && 2*(linked+1) > f.Members
	if f.Now < g.nextCall || !f.Leads && !standsIn {
		return false
	}
	g.nextCall = f.Now + callPeriod
	return true
}

// HandleCall handles a call from another cluster that is looking for its missing member at this address, and reports
// whether the call has vacated this node. A node that has keys and has been running for newNodeTime carries on, because
// it has probably just inherited the address.
func (g *ReuseGuard) HandleCall(f Facts, by Process) bool {
	fresh := f.Created && f.Members < 2 && (f.Now < newNodeTime || !f.Written)
	if !fresh || g.Vacated || g.Claimed || by.Shards != f.Self.Shards {
		return false
	}
	g.Vacated = true
	return true
}
