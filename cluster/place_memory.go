package cluster

import (
	"slices"
	"time"

	"duva/cluster/placement"
	"duva/cluster/topology"
	"duva/cluster/view"
	"duva/raft"
)

// A new replica must not push its node beyond maxmemory. So a replica moves only to a node on which it fits, or on
// which eviction can make room. Before the leader of the meta group plans a copy, it takes a survey: it asks all
// members for their maxmemory and the sizes of their replicas. While copies wait for room it repeats the survey, and
// thereby tells the members which shards wait.

const (
	surveyTerm  = time.Second              // for which a survey is valid
	waitingTerm = 2*surveyTerm + 2*askTime // for which a member believes that copies wait
)

// measures is the answer of a member to a survey.
type measures struct {
	Limit int64   // maxmemory
	Sizes []int64 // see node.Node.MeasureShards; 0 for an incomplete replica

	Fixed   bool             `json:",omitempty"` // auto-split is off
	Hazards map[int][]string `json:",omitempty"` // see splitHazards
}

// survey has the last answers of the members.
type survey struct {
	sizes    []int64 // as in placement.Input
	limits   map[raft.NodeID]int64
	fixed    bool             // a member has turned auto-split off
	hazards  map[int][]string // of all members
	version  raft.Index       // of the topology when it began
	complete bool             // all members that were asked have answered; the others get no data
	until    time.Duration
	clients  []func() // wait for the survey under way: one for each command, and one for plan
}

// waitingCopies names some shards for a limited time, such as those of which no node has room for a further replica.
// The leader of the meta group repeats the list with each survey, so it expires when the reason has ended.
type waitingCopies struct {
	shards string // such as "0-3,7"
	until  time.Duration
}

// at returns the shards, or "" if the list has expired.
func (w *waitingCopies) at(now time.Duration) string {
	if now >= w.until {
		return ""
	}
	return w.shards
}

// surveyed calls then with the input for a plan that knows the sizes: at once if the last survey is valid, and
// otherwise after the next one.
func (a *memberActor) surveyed(then func(*placement.Input)) {
	s := &a.survey
	deliver := func() {
		in := a.placing()
		in.Sizes, in.Limits = s.sizes, map[raft.NodeID]int64{}
		for _, m := range a.topo.Members {
			limit, answered := s.limits[m.ID]
			if limit != 0 || !answered {
				in.Limits[m.ID] = limit
			}
		}
		then(in)
	}
	if a.now() < s.until && s.version == a.topo.Version {
		deliver()
		return
	}
	s.clients = append(s.clients, deliver)
	if len(s.clients) == 1 {
		a.takeSurvey()
	}
}

// takeSurvey asks all members that are not silent. A node of an earlier release has no measures, and counts as one
// without a limit.
func (a *memberActor) takeSurvey() {
	next, silent := survey{version: a.topo.Version, complete: true}, a.placing().Silent
	others := a.otherMembers(func(id raft.NodeID) bool { return slices.Contains(silent, id) })
	q := question{Kind: askMeasures, Waiting: a.m.copiesWaiting(), Pinned: a.pinned.at(a.now())}
	a.measure(func(own measures) {
		gather(a.ask, others, q, func(responses []response) {
			all := map[raft.NodeID]measures{a.self(): own}
			for _, r := range responses {
				if r.err == nil && r.Member {
					all[r.to.Node] = r.Measures
				} else if r.err != errAbsent {
					next.complete = false
				}
			}
			next.until = a.now() + surveyTerm
			next.add(all, len(a.topo.Shards), a.have)
			a.survey.replace(next)
		})
	})
}

// add records the answers of the members. have returns the members of a group.
func (s *survey) add(all map[raft.NodeID]measures, shards int, have func(raft.Group) []raft.Member) {
	s.limits, s.hazards = map[raft.NodeID]int64{}, map[int][]string{}
	for id, m := range all {
		s.limits[id] = m.Limit
		s.addHazards(&m)
	}
	for shard := range shards {
		s.sizes = append(s.sizes, sizeOf(shard, have(group(shard)), all))
	}
}

// replace puts a new survey in force, and continues the work that has waited for it.
func (s *survey) replace(next survey) {
	clients := s.clients
	*s = next
	for _, deliver := range clients {
		deliver()
	}
}

// missing returns the address of a member that has not answered, or "".
func (s *survey) missing(members []topology.Member) string {
	for _, m := range members {
		if _, answered := s.limits[m.ID]; !answered {
			return m.Client
		}
	}
	return ""
}

// sizeOf returns the mean of the sizes that the voters of a shard have reported, or else the largest size on any node.
// With the mean, the errors cancel out for a node that takes over all replicas of another one.
func sizeOf(shard int, have []raft.Member, all map[raft.NodeID]measures) int64 {
	var largest, sum, count int64
	for id, m := range all {
		if shard >= len(m.Sizes) || m.Sizes[shard] == 0 {
			continue
		}
		largest = max(largest, m.Sizes[shard])
		if slices.ContainsFunc(have, func(h raft.Member) bool { return h.Node == id && h.Voter }) {
			sum, count = sum+m.Sizes[shard], count+1
		}
	}
	if count == 0 {
		return largest
	}
	return sum / count
}

// measure calls then with the measures of this node, in a later turn of the actor.
func (a *memberActor) measure(then func(measures)) {
	m := a.m
	m.Node.MeasureShards(func(sizes []int64) {
		m.certainly(answered{func(a *memberActor) {
			a.extend(len(sizes))
			for shard := range sizes {
				if a.reports[group(shard)].View.Installing {
					sizes[shard] = 0
				}
			}
			then(measures{m.maxMemory(), sizes, !m.Node.Config().AutoSplit, m.splitHazards(a.shown.Present())})
		}})
	})
}

// noteCopiesWaiting records which shards wait for room; "": none does.
func (m *Member) noteCopiesWaiting(shards string) {
	if shards != "" && m.copiesWaiting() == "" {
		m.log.Warn("copies wait, because no node has room for them: raise maxmemory, or add a node", "shards", shards)
	}
	m.waitingCopies.Store(&waitingCopies{shards, m.sys.Elapsed() + waitingTerm})
}

// copiesWaiting returns the shards that wait for room. Any goroutine may call it.
func (m *Member) copiesWaiting() string {
	w := m.waitingCopies.Load()
	if w == nil {
		return ""
	}
	return w.at(m.sys.Elapsed())
}

// shardList returns some shards in the form "0-3,7".
func (a *memberActor) shardList(shards []int) string {
	return view.List(len(a.topo.Shards), func(s int) bool { return slices.Contains(shards, s) })
}
