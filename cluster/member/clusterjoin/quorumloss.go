package clusterjoin

import (
	"slices"
	"strings"
	"time"

	"duva/cluster/topology"
)

const (
	pollPeriod     = 250 * time.Millisecond
	leaderlessTime = 3 * time.Second // a non-voter without a topology leaves a leaderless cluster after this
	newcomersTime  = 5 * time.Second // how long a closed shard waits for new processes to become members
	silenceTime    = 5 * time.Second // after this long without a result, silent addresses are logged
)

// QuorumLossCheck finds the in-memory Raft groups that have permanently lost their quorum. With --storage memory, a
// restart loses all of a node's replicas. A group without a quorum can never elect a leader again, and its survivors
// may be missing acknowledged writes, so it starts over without keys. But a partition looks the same at first, and a
// group that started over during one would have two leaders. A Poll therefore asks each member's address:
//
//	the member answers    its answer describes its replicas
//	another node answers  the member has exited, because an address has only one process at a time
//	nobody answers        the poll has no result: the member may still be serving clients behind a partition
//
// A group is lost if two consecutive polls find the same replicas, and none of them can be elected. For a shard, the
// meta group's leader polls, closes the shard, and reopens it once all members have dropped their replicas; see
// topology.Shard.Closed. For the meta group, each survivor polls on its own. It drops all its replicas, and leaves the
// cluster once all other survivors have dropped theirs. Until then, it keeps the new processes from creating a cluster.
type QuorumLossCheck struct {
	Dissolved bool          // the meta group is lost, and this node is dropping its replicas
	Entered   time.Duration // when this node entered the cluster

	next         time.Duration // when to poll again
	last, before *Poll         // the last two polls that had a result; nil if none
	members      memberList    // the member list of another survivor whose topology is newer than ours

	led       time.Duration // when this node last knew the meta group's leader, or entered the cluster
	waitBegan time.Duration // when closed shards began to wait for new members; 0 if they haven't
	answered  time.Duration // when a poll last had a result, or no poll was needed
	reported  string        // the silent addresses that have been logged since then
}

// Task is the next step of a QuorumLossCheck.
type Task uint8

// The possible tasks.
const (
	Rest         Task = iota
	CallSilent        // contact silent members, in case they have restarted: see Discovery.Called
	PollAll           // ask the addresses returned by QuorumLossCheck.NewPoll
	ReportSilent      // report QuorumLossCheck.Silent to the operator
	RenewShards       // propose QuorumLossCheck.Renewal
	Dissolve          // drop all replicas, and set Dissolved
	StartOver         // leave the cluster, and look for the one that replaces it
)

// Enter records that this node has entered a cluster.
func (s *QuorumLossCheck) Enter(now time.Duration) {
	*s = QuorumLossCheck{Entered: now, led: now, answered: now}
}

// Due reports whether it is time to call Next. The node calls it on every timer tick.
func (s *QuorumLossCheck) Due(f Facts) bool {
	if f.Led {
		s.led = f.Now
	}
	return f.Now >= s.next && !f.Forgotten && !f.Stopping && !f.Abandoned
}

// Next returns the next periodic task. unled says whether any shard has no leader.
func (s *QuorumLossCheck) Next(f Facts, unled bool) Task {
	s.next = f.Now + pollPeriod
	switch {
	case f.Version == 0 && f.Now > s.led+leaderlessTime && !f.Votes:
		return StartOver
	case f.Version == 0:
		return Rest
	case s.Dissolved || !f.Led || f.Leads && unled:
		return PollAll
	}
	s.last, s.before, s.waitBegan, s.answered, s.reported = nil, nil, 0, f.Now, ""
	return CallSilent
}

// Judge evaluates a completed poll.
func (s *QuorumLossCheck) Judge(f Facts, c *Poll) Task {
	c.ended = f.Now
	switch {
	case c.cluster != f.Self.Repl || f.Abandoned:
		return Rest
	case s.Dissolved && c.led: // the cluster has continued with members that this node never knew about
		return StartOver
	case c.newer.version > s.members.version:
		s.members = c.newer
		return Rest
	case c.version < max(s.members.version, f.Version):
		return Rest
	case len(c.silent) > 0:
		return s.noteSilent(c.silent, f.Now)
	case s.last != nil && c.began < s.last.ended:
		return Rest
	}
	s.before, s.last, s.answered, s.reported = s.last, c, f.Now, ""
	switch {
	case s.Dissolved && c.allDissolved():
		return StartOver
	case s.Dissolved:
		return Rest
	case f.Leads:
		return RenewShards
	case !c.led && c.lost(metaGroup, s.before):
		return Dissolve
	}
	return Rest
}

func (s *QuorumLossCheck) noteSilent(silent []string, now time.Duration) Task {
	slices.Sort(silent)
	list := strings.Join(silent, ",")
	if now < s.answered+silenceTime || list == s.reported {
		return Rest
	}
	s.reported = list
	return ReportSilent
}

// Silent returns the addresses that have been preventing polls from reaching a result for a while.
func (s *QuorumLossCheck) Silent() string { return s.reported }

// FollowsDissolution reports whether this node starts over when it hears that another node has dissolved the cluster.
// That applies to a node that knows no leader and cannot poll, because it was removed or has no topology.
func (f Facts) FollowsDissolution() bool {
	return (f.Forgotten || f.Version == 0) && !f.Led && !f.Abandoned
}

// NeedsNewID reports whether a node that starts over must change its ID. It may find the same cluster again, whose
// connections to the old ID would deliver entries meant for a different replica. A node that has never held an entry
// has made no promises, so it keeps its ID unless it was forgotten or has dissolved the cluster.
func (s *QuorumLossCheck) NeedsNewID(f Facts) bool { return s.Dissolved || f.Forgotten || f.HasEntries }

// Renewal returns the next topology change for lost shards, or nil if there is none or the last poll is out of date.
// The entry closes the lost shards, and reopens those that no member has a replica of anymore. If a lost shard is being
// split, the entry completes the split instead.
func (s *QuorumLossCheck) Renewal(t *topology.Topology, now time.Duration) *topology.Entry {
	c := s.last
	if c.version != t.Version {
		return nil
	}
	var places []topology.Place
	for _, i := range t.Present() {
		switch shard := &t.Shards[i]; {
		case !c.allIn(groupOf(i), shard.Branch+FirstBranch):
		case shard.Closed() && !s.awaitsNewcomers(t, now):
			places = append(places, topology.Place{Shard: i, Want: c.foundersOf(t, i)})
		case shard.Splitting && c.lost(groupOf(i), s.before): // its children may be alive; later polls will check them
			return &topology.Entry{Kind: topology.SplitDoneEntry, Places: []topology.Place{{Shard: i}}}
		case !shard.Closed() && c.lost(groupOf(i), s.before):
			places = append(places, topology.Place{Shard: i})
		}
	}
	if len(places) == 0 {
		return nil
	}
	return &topology.Entry{Kind: topology.BranchEntry, Base: c.version, Places: places}
}

// awaitsNewcomers reports whether closed shards should wait for joining nodes, without which they would have too few
// replicas.
func (s *QuorumLossCheck) awaitsNewcomers(t *topology.Topology, now time.Duration) bool {
	if !s.last.findsJoining(t) || len(s.last.answers) >= t.Factor {
		return false
	}
	if s.waitBegan == 0 {
		s.waitBegan = now
	}
	return now < s.waitBegan+newcomersTime
}
