package moves

import (
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/placement"
	"duva/cluster/topology"
	"duva/raft"
)

// A new replica must not push its node over maxmemory, so a replica moves only to a node where it fits, or where
// eviction can make room. Before the meta group's leader plans a copy, it takes a survey, asking all members for their
// maxmemory and the sizes of their replicas. While copies are waiting for room, it repeats the survey, which also tells
// the members which shards are waiting.

const (
	surveyTTL = time.Second                   // how long a survey is valid
	noticeTTL = 2*surveyTTL + 2*answerTimeout // how long a Notice is valid; outlasts one missed survey
)

// Measures is a member's reply to a survey. It is sent as JSON.
type Measures struct {
	Limit int64   // maxmemory
	Sizes []int64 // by shard: the bytes that eviction cannot free; 0 for an incomplete replica

	Fixed   bool             `json:",omitempty"` // auto-split is off
	Hazards map[int][]string `json:",omitempty"` // by shard: the reasons why a split could break clients

	Examples map[int]string `json:",omitempty"` // by shard: two keys that illustrate one of its Hazards
}

// Survey holds the members' replies. The zero value has already expired.
type Survey struct {
	Complete bool             // all members that were asked have answered
	Fixed    bool             // a member has turned auto-split off
	Hazards  map[int][]string // combined from all members
	Examples map[int]string   // one member's example for each shard

	sizes   []int64 // as in placement.Input
	limits  map[raft.NodeID]int64
	version raft.Index // the topology version when the survey began
	until   time.Duration
}

// NewSurvey returns the result of a survey that began at the given topology version.
func NewSurvey(f groups.Facts, version raft.Index, answers map[raft.NodeID]Measures, complete bool) Survey {
	s := Survey{
		Complete: complete, Hazards: map[int][]string{}, Examples: map[int]string{},
		limits: map[raft.NodeID]int64{}, version: version, until: f.Now + surveyTTL,
	}
	for id, m := range answers {
		s.limits[id] = m.Limit
		s.Fixed = s.Fixed || m.Fixed
		for shard, used := range m.Hazards {
			s.Hazards[shard] = sliceutil.AppendNew(s.Hazards[shard], used...)
			slices.Sort(s.Hazards[shard])
			s.Examples[shard] = max(s.Examples[shard], m.Examples[shard])
		}
	}
	for shard := range f.Topology.Shards {
		s.sizes = append(s.sizes, sizeOf(shard, f.Members(groups.Of(shard)), answers))
	}
	return s
}

// Valid reports whether a plan may rely on the survey.
func (s *Survey) Valid(f groups.Facts) bool {
	return f.Now < s.until && s.version == f.Topology.Version
}

// Expire invalidates the survey.
func (s *Survey) Expire() { s.until = 0 }

// Limit adds the sizes and limits to a plan's input. A member that didn't answer gets a limit of 0, so that the plan
// gives it no more data.
func (s *Survey) Limit(in *placement.Input) {
	in.Sizes, in.Limits = s.sizes, map[raft.NodeID]int64{}
	for _, m := range in.Topology.Members {
		limit, answered := s.limits[m.ID]
		if limit != 0 || !answered {
			in.Limits[m.ID] = limit
		}
	}
}

// Missing returns the address of a member that has not answered, or "".
func (s *Survey) Missing(members []topology.Member) string {
	for _, m := range members {
		if _, answered := s.limits[m.ID]; !answered {
			return m.Client
		}
	}
	return ""
}

// sizeOf returns the mean of the sizes reported by a shard's voters or, failing that, the largest size on any node.
// Using the mean lets measurement errors cancel out when a node takes over all of another node's replicas.
func sizeOf(shard int, have []raft.Member, all map[raft.NodeID]Measures) int64 {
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

// Notice is a message for operators about something that is waiting, such as shards for which no node has room. The
// node that knows the reason keeps repeating the notice, so it expires once the reason is gone.
type Notice struct {
	text  string
	until time.Duration
}

// NewNotice returns a notice that is valid from now.
func NewNotice(text string, now time.Duration) Notice { return Notice{text, now + noticeTTL} }

// At returns the text, or "" if the notice has expired.
func (n Notice) At(now time.Duration) string {
	if now >= n.until {
		return ""
	}
	return n.text
}
