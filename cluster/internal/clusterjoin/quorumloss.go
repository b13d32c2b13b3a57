package clusterjoin

import (
	"slices"
	"strings"
	"time"

	"duva/cluster/topology"
)

const (
	pollPeriod     = 250 * time.Millisecond
	leaderlessTime = 3 * time.Second // after which a node without a topology gives up a cluster that has no leader
	newcomersTime  = 5 * time.Second // for which a closed shard waits until the new processes are members
	silenceTime    = 5 * time.Second // without a result, after which the log names the addresses that do not answer
)

// QuorumLossCheck finds the Raft groups in memory that have lost their majority for good. With --storage memory, a
// restart loses all replicas of a node. A group without a majority can never elect a leader again, and its survivors
// may lack acknowledged writes. So it begins anew, without keys. But a partition looks the same at first, and a group
// that began anew during one would have two leaders. Therefore a Poll asks the address of each member:
//
//	the member answers    its answer describes its replicas
//	another node answers  the member has ended, because an address has one process at a time
//	nobody answers        the poll has no result: the member may still serve clients behind a partition
//
// A group is lost if two polls in a row find the same replicas, and none of them can be elected. For a shard, the
// leader of the meta group polls, closes the shard, and opens it when all members have dropped their replicas: see
// topology.Shard.Closed. For the meta group each survivor does so itself. It drops all replicas, and leaves the cluster
// when all others have dropped theirs. Until then it keeps the new processes from creating a cluster.
type QuorumLossCheck struct {
	Dissolved bool          // the meta group is lost, and this node drops its replicas
	Entered   time.Duration // when this node entered the cluster

	next         time.Duration // when to ask again
	last, before *Poll         // the latest ones with a result; nil: none
	members      memberList    // from another survivor, which has a later topology than this node

	led      time.Duration // when this node last knew a leader of the meta group, or entered
	held     time.Duration // since when closed shards wait for newcomers; 0: they do not
	answered time.Duration // when a poll last had a result, or was not needed
	told     string        // the silent addresses that the log has named since then
}

// Task is the next step of a QuorumLossCheck.
type Task uint8

// The tasks.
const (
	Rest        Task = iota
	CallSilent       // call the addresses of silent members: see Discovery.Called
	PollAll          // ask the addresses of QuorumLossCheck.NewPoll
	TellSilent       // tell the operator of QuorumLossCheck.Silent
	RenewShards      // propose QuorumLossCheck.Renewal
	Dissolve         // drop all replicas, and set Dissolved
	StartOver        // leave the cluster, and look for the one that replaces it
)

// Enter notes that this node has entered a cluster.
func (s *QuorumLossCheck) Enter(now time.Duration) {
	*s = QuorumLossCheck{Entered: now, led: now, answered: now}
}

// Due reports whether it is time for Next. The node calls it at each beat.
func (s *QuorumLossCheck) Due(f Facts) bool {
	if f.Led {
		s.led = f.Now
	}
	return f.Now >= s.next && !f.Forgotten && !f.Stopping && !f.Abandoned
}

// Next returns the periodic task. unled reports whether some shard has no leader.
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
	s.last, s.before, s.held, s.answered, s.told = nil, nil, 0, f.Now, ""
	return CallSilent
}

// Judge takes a poll whose answers have all come.
func (s *QuorumLossCheck) Judge(f Facts, c *Poll) Task {
	c.ended = f.Now
	switch {
	case c.cluster != f.Self.Repl || f.Abandoned:
		return Rest
	case s.Dissolved && c.led: // the cluster has continued with members that this node has never known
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
	s.before, s.last, s.answered, s.told = s.last, c, f.Now, ""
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
	if now < s.answered+silenceTime || list == s.told {
		return Rest
	}
	s.told = list
	return TellSilent
}

// Silent returns the addresses that have kept the polls from having a result for a while.
func (s *QuorumLossCheck) Silent() string { return s.told }

// Follows reports whether this node starts over when another one has dissolved the cluster. It does so if it makes no
// polls of its own.
func (f Facts) Follows() bool { return (f.Forgotten || f.Version == 0) && !f.Led && !f.Abandoned }

// NeedsNewID reports whether a node that starts over must change its id. One that has never had an entry has promised
// nothing. It may find the same cluster again, whose connections to the old id would bring it the entries of another
// replica.
func (s *QuorumLossCheck) NeedsNewID(f Facts) bool { return s.Dissolved || f.Forgotten || f.Promised }

// Renewal returns the entry that closes the lost shards, and opens those of which no member has a replica any more.
// It returns nil if there are none.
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
		case shard.Splitting && c.lost(groupOf(i), s.before): // its children may live, and the next polls judge them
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

// awaitsNewcomers reports whether closed shards should wait, because they would have too few copies without the nodes
// that are joining.
func (s *QuorumLossCheck) awaitsNewcomers(t *topology.Topology, now time.Duration) bool {
	if !s.last.findsJoining(t) || len(s.last.answers) >= t.Factor {
		return false
	}
	if s.held == 0 {
		s.held = now
	}
	return now < s.held+newcomersTime
}
