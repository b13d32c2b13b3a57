package clusterjoin

import (
	"slices"
	"time"

	"duva/raft"
)

// A new in-memory process doesn't know whether its address belonged to a cluster that is still running, and the join
// setting need not list that cluster's nodes. Members therefore call (send a request to) the addresses of silent
// members, and an in-memory node creates a cluster only after quietTime without a call from a related cluster.
const (
	quietTime  = 1500 * time.Millisecond
	maxCallers = 4 // one per cluster; another caller evicts the oldest, which will call again
)

// Discovery finds the cluster that a new node should join, or decides to create one. All servers in a deployment may
// start at once with the same join setting, and one of them may have lost its disk. If two of them each created a
// cluster, clients would write to two separate data sets. A node therefore joins an existing cluster if it finds one,
// and creates a cluster only after every address has answered twice that there is none.
//
// In each round, the node asks the addresses that Begin returns, and passes the answers to Decide.
type Discovery struct {
	Targets    []string // the addresses in the join setting
	MayFound   bool     // the node may create a cluster together with the targets
	Invited    bool     // CLUSTER MEET invited the node, so it is accepted even if it was just removed
	Claims     bool     // the node will create the cluster if the next round confirms the last one
	Deployment Deployment

	rounds  int
	asked   int           // the number of Targets in the latest round
	quiet   time.Duration // the earliest time at which an in-memory node may create a cluster
	callers []caller
}

// caller is the member of a cluster that most recently looked for a node at this address.
type caller struct {
	cluster   Cluster
	target    string
	until     time.Duration
	unrelated bool // its cluster is foreign, or has nothing in common with the join setting
}

// Step is the next step for a node without a cluster.
type Step uint8

// The possible steps.
const (
	Wait    Step = iota // begin the next round after Decision.Pause
	Confirm             // begin the next round immediately
	Found               // create the cluster
	Join                // join the cluster of Decision.Through
	Stop                // exit, because the configuration is wrong
)

// Decision is the result of a round.
type Decision struct {
	Step    Step
	Why     string        // for Wait and Stop: the reason, for the operator
	Pause   time.Duration // for Wait
	Through *Contact      // for Join

	Founders int // for Found: the number of servers that form the cluster
	Level    int // for Found: the highest feature level that all of them support
}

// Invite directs the search to target's cluster, for CLUSTER MEET. It also forgets which clusters are foreign.
func (s *Discovery) Invite(target string) {
	s.Targets, s.MayFound, s.Invited, s.Deployment, s.asked = []string{target}, false, true, Deployment{}, 0
}

// ForNextCluster returns the Discovery for a node whose cluster has dissolved.
func (s *Discovery) ForNextCluster() Discovery {
	return Discovery{Targets: s.Targets, MayFound: s.MayFound, Deployment: s.Deployment}
}

// Called records that a member of some cluster is looking for a node at this address. target is that member's address.
func (s *Discovery) Called(f Facts, by Process, target string) {
	if by.Shards != f.Self.Shards || s.Deployment.Foreign(by.Repl) {
		return
	}
	i := slices.IndexFunc(s.callers, func(c caller) bool { return c.cluster == by.Repl })
	if i < 0 {
		s.callers = appendRecent(s.callers, caller{cluster: by.Repl}, maxCallers)
		i = len(s.callers) - 1
	}
	s.callers[i].target, s.callers[i].until = target, f.Now+quietTime
}

// Begin starts a round, and returns the addresses to ask: Targets, followed by the callers' addresses.
func (s *Discovery) Begin(now time.Duration) []string {
	if s.rounds == 0 {
		s.quiet = now + quietTime
	}
	s.rounds++
	s.asked = len(s.Targets)
	all := slices.Clone(s.Targets)
	for _, c := range s.callers {
		if now < c.until {
			all = append(all, c.target)
		}
	}
	return all
}

// Decide processes a round's answers, which must be in the order that Begin returned.
//
// Normally the node with the lowest ID creates the cluster. But a node that restarts picks a new ID, so two nodes may
// each have the lowest ID that they know of. A node therefore first announces its intent (see Claims), and then asks
// all other nodes again. If two nodes do this, at least one sees the other's claim and withdraws its own.
func (s *Discovery) Decide(f Facts, all []Contact) Decision {
	if s.asked == 0 { // Invite has replaced the targets
		s.Claims = false
		return Decision{Step: Confirm}
	}
	all, obstacle := s.filter(f.Self, all[:s.asked], all[s.asked:])
	d := s.choose(f, all)
	outvoted, mixed := mixedModes(f.Self.Shards, all)
	switch {
	case d.Step == Join && d.Through.From.Shards != f.Self.Shards:
		d = Decision{Step: Stop, Why: otherLayout(d.Through.Target, d.Through.From.Shards, f.Self.Shards)}
	case d.Step == Join:
	case obstacle != "":
		d = Decision{Why: obstacle}
	case outvoted:
		d = Decision{Step: Stop, Why: mixed}
	case mixed != "":
		d = Decision{Why: mixed}
	}
	s.Claims = d.Step == Found && !s.Claims
	switch {
	case s.Claims:
		d.Step = Confirm
	case d.Step == Found:
		d.Founders, d.Level = founders(all)
	case d.Step == Wait:
		d.Pause = s.pause(f.Self)
	}
	return d
}

// pause returns the delay between rounds.
func (s *Discovery) pause(self Process) time.Duration {
	longest := time.Second
	if inMemory(self.Shards) { // keep it short, because an in-memory node waits here on every startup
		longest = pollPeriod
	}
	return min(longest, time.Duration(s.rounds)*100*time.Millisecond)
}

// filter drops the answers from clusters that are foreign, or might be. If it drops a target's answer, obstacle
// explains why.
func (s *Discovery) filter(self Process, targets, callers []Contact) (kept []Contact, obstacle string) {
	join := make([]string, len(targets))
	for i := range targets {
		join[i] = targets[i].Peer
	}
	s.Deployment.observeRound(self, join, targets)
	for _, c := range targets {
		switch {
		case c.inCluster() && s.Deployment.Foreign(c.From.Repl):
			obstacle = c.Target + " belongs to another cluster: start a node of this one at that address, or " +
				"restart the nodes without it in join. CLUSTER MEET joins the other cluster"
		case s.Deployment.doubts(&c) && len(c.Members) == 0:
			obstacle = c.Target + " is entering a cluster"
		default:
			kept = append(kept, c)
		}
	}
	for _, c := range callers {
		if !c.inCluster() {
			continue
		}
		unrelated := s.Deployment.Foreign(c.From.Repl) ||
			c.From.Repl != s.Deployment.former && unrelatedCaller(self, targets, &c)
		for i := range s.callers {
			if s.callers[i].cluster == c.From.Repl {
				s.callers[i].unrelated = unrelated
			}
		}
		if !unrelated {
			kept = append(kept, c)
		}
	}
	return kept, obstacle
}

// unrelatedCaller reports whether this node has merely inherited the address that a cluster is calling. That is the
// case if the join setting lists other servers, and the caller knows none of them. A caller on an older release doesn't
// report its join setting, so a server that doesn't answer may be its former member, and is ignored.
func unrelatedCaller(self Process, targets []Contact, caller *Contact) (unrelated bool) {
	for _, t := range targets {
		answered := t.Err == nil
		switch {
		case t.Peer == self.Peer || answered && t.From.Node == self.Node:
		case caller.knows(t.Peer) || answered && caller.knows(t.From.Peer):
			return false
		case answered || caller.Deployment != nil:
			unrelated = true
		}
	}
	return unrelated
}

// choose is like form, but adds the rules for an in-memory node. Such a node joins only a cluster that has a leader,
// because a leaderless one is about to dissolve or recover.
func (s *Discovery) choose(f Facts, all []Contact) Decision {
	if !inMemory(f.Self.Shards) {
		return form(f.Self.Node, s.MayFound, all)
	}
	var counted []Contact
	leaderless := ""
	for _, c := range all {
		switch {
		case c.Removed:
		case c.Member && !c.Led && c.From.Shards == f.Self.Shards:
			leaderless = c.Target
		default:
			counted = append(counted, c)
		}
	}
	called := slices.ContainsFunc(s.callers, func(c caller) bool { return !c.unrelated && f.Now < c.until })
	d := form(f.Self.Node, s.MayFound, counted)
	switch {
	case d.Step == Join:
	case leaderless != "":
		return Decision{Why: "the cluster of " + leaderless + " has no leader: " +
			"it continues or begins anew when a node runs at each of its addresses"}
	case d.Step == Found && (called || f.Now < s.quiet):
		return Decision{Why: "an earlier cluster may still look for this address"}
	}
	return d
}

// founders returns the number of nodes that answered, and the highest feature level that all of them support.
func founders(all []Contact) (n, level int) {
	nodes := map[raft.NodeID]bool{} // join may list a server twice
	for _, c := range all {
		nodes[c.From.Node] = true
		if level == 0 || c.From.Level < level {
			level = c.From.Level
		}
	}
	return len(nodes), level
}
