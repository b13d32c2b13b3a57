package clusterjoin

import (
	"slices"
	"time"

	"duva/raft"
)

// A new process in memory does not know whether its address has belonged to a cluster that still runs, and join need
// not name the nodes of that cluster. So members call the addresses of those that are silent, and a node creates a
// cluster only after quietTime without a call.
const (
	quietTime  = 1500 * time.Millisecond
	maxCallers = 4 // clusters; a further one replaces the oldest, which calls again
)

// Discovery finds the cluster that a new node should join, or decides to create one. All servers of a deployment may
// start at the same time with the same setting join, and one of them may have lost its disk. If two of them created a
// cluster, clients would write to two separate data sets. So a node joins an existing cluster if it finds one, and
// creates a cluster only if all addresses have answered twice that there is none.
//
// In each round, the node asks the addresses that Begin returns, and passes the answers to Decide.
type Discovery struct {
	Targets    []string // as in the setting join
	MayFound   bool     // the node may create a cluster together with them
	Invited    bool     // by CLUSTER MEET: the cluster accepts this node even if it has just removed it
	Claims     bool     // the node creates the cluster if the next round agrees with the last
	Deployment Deployment

	rounds  int
	asked   int           // the number of Targets in the latest round
	quiet   time.Duration // the earliest time at which a node in memory creates a cluster
	callers []caller
}

// caller is the last member of a cluster that has looked for a node at this address.
type caller struct {
	cluster   Cluster
	target    string
	until     time.Duration
	unrelated bool // its last answer had nothing in common with join
}

// Step is the next step of a node without a cluster.
type Step uint8

// The steps.
const (
	Wait    Step = iota // begin the next round after Decision.Pause
	Confirm             // begin the next round at once
	Found               // create the cluster
	Join                // join the cluster of Decision.Through
	Stop                // end the process, because its settings are wrong
)

// Decision is the result of a round.
type Decision struct {
	Step    Step
	Why     string        // Wait, Stop: for the operator
	Pause   time.Duration // Wait
	Through *Contact      // Join

	Founders int // Found: the number of servers that form the cluster
	Level    int // Found: the highest level that all of them know
}

// Invite directs the search to the cluster of a target, as CLUSTER MEET does. No cluster is foreign afterwards.
func (s *Discovery) Invite(target string) {
	s.Targets, s.MayFound, s.Invited, s.Deployment, s.asked = []string{target}, false, true, Deployment{}, 0
}

// ForNextCluster returns the Discovery of a node whose cluster has ended.
func (s *Discovery) ForNextCluster() Discovery {
	return Discovery{Targets: s.Targets, MayFound: s.MayFound, Deployment: s.Deployment}
}

// Called notes that a member of some cluster looks for a node at this address. target is the address of that member.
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

// Begin begins a round, and returns the addresses to ask: Targets, and then those of the callers.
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

// Decide takes the answers of a round, in the order of Begin.
//
// The lowest id is not enough to create a cluster: a node that restarts draws a new id, so two nodes may each have the
// lowest one that they know. Therefore a node first claims the creation, and then asks all others again. Of two nodes
// that do so, at least one sees the claim of the other, and withdraws its own.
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

// pause returns the time between two rounds.
func (s *Discovery) pause(self Process) time.Duration {
	longest := time.Second
	if inMemory(self.Shards) { // each start of a node waits here
		longest = pollPeriod
	}
	return min(longest, time.Duration(s.rounds)*100*time.Millisecond)
}

// filter returns the contacts that belong to this deployment. If a target does not, or may not, obstacle says so.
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

// unrelatedCaller reports whether this node has only inherited the address that a cluster calls: join names other
// servers, and the caller knows none of them. An older release does not tell its own join, so silent servers may be
// its former members.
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

// choose is form with the rules for a node in memory. That joins only a cluster that has a leader, because the others
// are about to dissolve or to recover.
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

// founders returns the number of nodes that have answered, and the highest level that all of them know.
func founders(all []Contact) (n, level int) {
	nodes := map[raft.NodeID]bool{} // join may name a server twice
	for _, c := range all {
		nodes[c.From.Node] = true
		if level == 0 || c.From.Level < level {
			level = c.From.Level
		}
	}
	return len(nodes), level
}
