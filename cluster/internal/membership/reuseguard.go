package membership

import "time"

const (
	// ListenTime is the time for which a node that creates a cluster alone serves no keys. It cannot tell its first
	// start from one after the loss of its disk. An earlier cluster calls its address at least twice meanwhile.
	ListenTime = 500 * time.Millisecond

	callPeriod = 150 * time.Millisecond
	youth      = 5 * time.Second // after the start, in which a call vacates even a node with keys
)

// Vacancy decides whether a cluster of one serves keys. A node is vacated if its address has belonged to another
// cluster: it was removed and reset, or it has lost its disk and was started without join. Clients and balancers of
// that cluster may still come. So it refuses their commands until it gets CLUSTER ADDSLOTS or meets another node, as a
// node of Redis does.
type Vacancy struct {
	Vacated bool
	Claimed bool // the node has got CLUSTER ADDSLOTS in this run

	listens time.Duration // the end of ListenTime
	calls   time.Duration // when to call the missing members next
}

// Listen begins ListenTime.
func (v *Vacancy) Listen(now time.Duration) { v.listens = now + ListenTime }

// Listening reports whether a node whose cluster has so many members still waits for the call of an earlier cluster.
func (v *Vacancy) Listening(members int, now time.Duration) bool {
	return now < v.listens && !v.Claimed && members < 2
}

// Calls reports whether this node should now call the addresses of missing members. The leader of the meta group does.
// If it is missing itself, each node does that is connected to a majority. linked counts the connected members.
func (v *Vacancy) Calls(f Facts, linked int, leaderLinked bool) bool {
	standsIn := !leaderLinked && 2*(linked+1) > f.Members
	if f.Now < v.calls || !f.Leads && !standsIn {
		return false
	}
	v.calls = f.Now + callPeriod
	return true
}

// Missed takes such a call from another cluster, and reports whether it has vacated this node. A node that has served
// keys for more than a moment continues, because it has probably only inherited the address.
func (v *Vacancy) Missed(f Facts, by Run) bool {
	fresh := f.Created && f.Members < 2 && (f.Now < youth || !f.Written)
	if !fresh || v.Vacated || v.Claimed || by.Shards != f.Self.Shards {
		return false
	}
	v.Vacated = true
	return true
}
