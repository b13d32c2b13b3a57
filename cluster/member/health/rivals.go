package health

import (
	"errors"
	"slices"
	"time"

	"duva/cluster/findings"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/clusterjoin"
	"duva/cluster/member/groups"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/config"
)

// The intervals between rounds of a RivalSearch.
const (
	eagerSearch = 5 * time.Second // in the first minute, and after a round that found a problem
	calmSearch  = time.Minute
)

// RivalSearch periodically asks the addresses in the join setting which cluster they belong to. A rival is a node that
// belongs to a different one; see clusterjoin.Rivalry. A node with a log never joins another cluster on its own, so
// nothing else would notice that a deployment's servers have formed several clusters.
type RivalSearch struct {
	next        time.Duration
	sameCluster []string // addresses in join that are known to be in this cluster; they aren't asked again
	superior    string   // see Superior
}

// Superior returns the address of a node that clients should use instead of this one, or "".
func (s *RivalSearch) Superior() string { return s.superior }

// Begin reports whether a round of questions is due, and returns the nodes to ask. targets are the addresses in the
// join setting. A vacated node, which was reset or has lost its disk (see clusterjoin.ReuseGuard), asks nobody, because
// it serves no keys anyway.
func (s *RivalSearch) Begin(f groups.Facts, targets []string, vacated bool) (nodes []peer.Address, due bool) {
	if f.Now < s.next || !f.IsMember() {
		return nil, false
	}
	s.next = f.Now + calmSearch
	for _, address := range sliceutil.Map(targets, config.PeerAddress) {
		isMember := slices.ContainsFunc(f.Topology.Members, func(m topology.Member) bool { return m.Peer == address })
		if !isMember && !slices.Contains(s.sameCluster, address) && !vacated {
			nodes = append(nodes, peer.Address{Peer: address})
		}
	}
	return nodes, true
}

// Judge classifies a round's answers, and updates Superior. It returns the nodes that belong to other clusters or have
// refused the connection.
func (s *RivalSearch) Judge(f clusterjoin.Facts, targets []string, answers []clusterjoin.Contact) *findings.Rivals {
	found := &findings.Rivals{Alone: f.Members == 1}
	join := sliceutil.Map(targets, config.PeerAddress)
	s.superior = ""
	for _, c := range answers {
		switch f.Rivalry(join, &c) {
		case clusterjoin.Stranger:
			found.Strangers = append(found.Strangers, c.From.Client)
		case clusterjoin.Superior:
			s.superior = c.From.Client
			fallthrough
		case clusterjoin.Separate:
			found.Separate = append(found.Separate, c.From.Client)
		}
		refusal, refused := errors.AsType[*peer.Refusal](c.Err)
		if i := slices.Index(join, c.Peer); i >= 0 && refused && refusal.Reason != peer.Busy {
			found.Refusing = append(found.Refusing, findings.Node{Address: targets[i], Fault: refusal.Text})
		}
		if c.Err == nil && c.From.Repl == f.Self.Repl {
			s.sameCluster = append(s.sameCluster, c.Peer)
		}
	}
	if f.Now < calmSearch || len(found.Separate)+len(found.Strangers)+len(found.Refusing) > 0 {
		s.next = f.Now + eagerSearch
	}
	return found
}
