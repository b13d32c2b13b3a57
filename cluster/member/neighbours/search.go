package neighbours

import (
	"slices"
	"time"

	"duva/cluster/member/groups"
	"duva/cluster/peer"
)

const (
	searchPeriod  = time.Second      // the interval between a search's requests
	isolationTime = 10 * time.Second // a warning is logged after this long with no member connected
)

// search is the state of the search for unreachable members. They may have new addresses, and may not know this node's
// address either.
type search struct {
	next     time.Duration // when to ask the next address
	asked    int
	isolated time.Duration // since when no member has been connected; 0 if one is
	warned   bool
}

// CheckLinks returns the addresses of the other members that are disconnected, and of those that are connected. It also
// tracks how long all of them have been disconnected.
func (t *Table) CheckLinks(f groups.Facts) (missing, linked []string) {
	for i := range f.Topology.Members {
		if m := &f.Topology.Members[i]; t.Linked(m.ID) {
			linked = append(linked, t.known[m.ID].Address)
		} else if m.ID != f.Self {
			missing = append(missing, m.Peer)
		}
	}
	if s := &t.search; len(linked) > 0 || len(missing) == 0 {
		s.isolated, s.warned = 0, false
	} else if s.isolated == 0 {
		s.isolated = f.Now
	}
	return missing, linked
}

// Search returns the next of the given addresses to ask where the missing members are, or "" if no request is due. It
// rotates through the addresses. warn is true once, after all members have been missing for isolationTime.
func (t *Table) Search(sources []string, now time.Duration) (source string, warn bool) {
	s := &t.search
	if now < s.next {
		return "", false
	}
	s.next = now + searchPeriod
	warn = s.isolated != 0 && now-s.isolated >= isolationTime && !s.warned
	s.warned = s.warned || warn
	if len(sources) > 0 {
		source = sources[s.asked%len(sources)]
		s.asked++
	}
	return source, warn
}

// Moved compares another node's list of members with this node's. It returns the addresses that differ, for the members
// that are disconnected.
func (t *Table) Moved(f groups.Facts, answer []peer.Address) (addresses []string) {
	for _, m := range f.Topology.Members {
		n := t.known[m.ID]
		if m.ID == f.Self || n == nil || n.Linked {
			continue
		}
		i := slices.IndexFunc(answer, func(p peer.Address) bool { return p.Node == m.ID })
		if i >= 0 && answer[i].Peer != n.Address {
			addresses = append(addresses, answer[i].Peer)
		}
	}
	return addresses
}
