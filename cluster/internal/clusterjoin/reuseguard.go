package clusterjoin

import "time"

const (
	// ListenTime is the time for which a node that creates a cluster alone serves no keys. It cannot tell its first
	// start from one after the loss of its disk. An earlier cluster calls its address at least twice meanwhile.
	ListenTime = 500 * time.Millisecond

	callPeriod  = 150 * time.Millisecond
	newNodeTime = 5 * time.Second // after the start, in which a call vacates even a node with keys
)

// ReuseGuard keeps an empty cluster of one from serving the clients of another cluster. A node that was removed and
// reset, or that has lost its disk and was started without join, still has its old address. Clients and load balancers
// may still come there. They would find no keys, and their writes would never reach the real cluster.
//
// Such a node is called vacated. It refuses the commands of clients until it gets CLUSTER ADDSLOTS or meets another
// node, as a node of Redis does. A node without its disk cannot know its past, so the cluster calls the addresses of
// its missing members.
type ReuseGuard struct {
	Vacated bool
	Claimed bool // this process has got CLUSTER ADDSLOTS

	listens time.Duration // the end of ListenTime
	calls   time.Duration // when to call the missing members next
}

// Listen begins ListenTime.
func (g *ReuseGuard) Listen(now time.Duration) { g.listens = now + ListenTime }

// Listening reports whether a node whose cluster has so many members still waits for the call of an earlier cluster.
func (g *ReuseGuard) Listening(members int, now time.Duration) bool {
	return now < g.listens && !g.Claimed && members < 2
}

// Calls reports whether this node should now call the addresses of missing members. The leader of the meta group does.
// If it is missing itself, each node does that is connected to a majority. linked counts the connected members.
func (g *ReuseGuard) Calls(f Facts, linked int, leaderLinked bool) bool {
	standsIn := !leaderLinked && 2*(linked+1) > f.Members
	if f.Now < g.calls || !f.Leads && !standsIn {
		return false
	}
	g.calls = f.Now + callPeriod
	return true
}

// Missed takes such a call from another cluster, and reports whether it has vacated this node. A node that has served
// keys for more than a moment continues, because it has probably only inherited the address.
func (g *ReuseGuard) Missed(f Facts, by Process) bool {
	fresh := f.Created && f.Members < 2 && (f.Now < newNodeTime || !f.Written)
	if !fresh || g.Vacated || g.Claimed || by.Shards != f.Self.Shards {
		return false
	}
	g.Vacated = true
	return true
}
