package cluster

import (
	"slices"
	"strings"
	"time"

	"duva/cluster/peer"
)

const (
	searchTime = time.Second      // between two questions to the addresses in join
	lostTime   = 10 * time.Second // without a connection to any member, after which the log says so
)

// search is the search for members that this node cannot reach. They may have new addresses, and may not know that of this node.
type search struct {
	next   time.Duration // when to ask the next address
	asked  int
	since  time.Duration // since when there is no connection to any member; 0: there is one
	logged bool
}

// findLost looks for the members without a connection. It asks the connected members for their addresses, and the addresses in join:
// the setting may have the new addresses of members, or names for them. An answer is enough: see greet.
func (a *memberActor) findLost() {
	s, now := &a.search, a.now()
	var missing, linked []string // addresses of members
	for i := range a.topo.Members {
		m := &a.topo.Members[i]
		if n := a.known[m.ID]; n != nil && n.linked {
			linked = append(linked, n.address)
		} else if m.ID != a.self() {
			missing = append(missing, m.Peer)
		}
	}
	if len(linked) > 0 || len(missing) == 0 {
		s.since, s.logged = 0, false
	} else if s.since == 0 {
		s.since = now
	}
	if len(missing) == 0 || a.forgotten || a.leaving {
		return
	}
	a.callMissing(missing, len(linked))
	if now < s.next {
		return
	}
	s.next = now + searchTime
	if s.since != 0 && now-s.since >= lostTime && !s.logged {
		s.logged = true
		a.log.Warn("no other node of the cluster answers: if they run with new addresses, send CLUSTER MEET with the address of one of them to this node",
			"addresses", strings.Join(missing, ","))
	}
	linked = append(linked, a.joinAddresses()...)
	if len(linked) > 0 {
		a.ask(linked[s.asked%len(linked)], question{Kind: askWho}, func(_ peer.Identity, ans answer, _ error) { a.tryAddresses(ans.Members) })
		s.asked++
	}
}

// tryAddresses looks for the members without a connection at the addresses that another node knows.
func (a *memberActor) tryAddresses(all []peer.Address) {
	for i := range a.topo.Members {
		id := a.topo.Members[i].ID
		n := a.known[id]
		at := slices.IndexFunc(all, func(p peer.Address) bool { return p.Node == id })
		if at >= 0 && id != a.self() && n != nil && !n.linked && n.address != all[at].Peer {
			a.ask(all[at].Peer, question{Kind: askWho}, func(peer.Identity, answer, error) {})
		}
	}
}
