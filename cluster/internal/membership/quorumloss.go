package membership

import (
	"slices"
	"strings"
	"time"

	"duva/cluster/topology"
)

const (
	censusPeriod  = 250 * time.Millisecond
	strandedTime  = 3 * time.Second // after which a node without a topology gives up a cluster that has no leader
	newcomersTime = 5 * time.Second // for which a closed shard waits until the new processes are members
	silenceTime   = 5 * time.Second // without a result, after which the log names the addresses that do not answer
)

// Census is the search for groups in memory that have lost their majority. Such a group cannot continue, and its
// survivors may lack acknowledged writes. So it begins anew, without keys. A Count asks the address of each member:
//
//	the member answers    its answer describes its replicas
//	another node answers  the member has ended, because an address has one process at a time
//	nobody answers        the count has no result: the member may still serve clients behind a partition
//
// A group is lost if two counts in a row find the same replicas, and none of them can be elected. For a shard, the
// leader of the meta group counts, closes the shard, and opens it when all members have dropped their replicas: see
// topology.Shard.Closed. For the meta group each survivor does so itself. It drops all replicas, and leaves the cluster
// when all others have dropped theirs. Until then it keeps the new processes from creating a cluster.
type Census struct {
	Dissolved bool          // the meta group is lost, and this node drops its replicas
	Entered   time.Duration // when this node entered the cluster

	next         time.Duration // when to ask again
	last, before *Count        // the latest ones with a result; nil: none
	roll         roll          // from another survivor, which has a later topology than this node

	led      time.Duration // when this node last knew a leader of the meta group, or entered
	held     time.Duration // since when closed shards wait for newcomers; 0: they do not
	answered time.Duration // when a count last had a result, or was not needed
	told     string        // the silent addresses that the log has named since then
}

// Task is the next step of a Census.
type Task uint8

// The tasks.
const (
	Rest        Task = iota
	CallSilent       // call the addresses of silent members: see Search.Called
	CountAll         // ask the addresses of Census.Count
	TellSilent       // tell the operator of Census.Silent
	RenewShards      // propose Census.Renewal
	Dissolve         // drop all replicas, and set Dissolved
	StartOver        // leave the cluster, and look for its successor
)

// Enter notes that this node has entered a cluster.
func (s *Census) Enter(now time.Duration) { *s = Census{Entered: now, led: now, answered: now} }

// Due reports whether it is time for Next. The node calls it at each beat.
func (s *Census) Due(f Facts) bool {
	if f.Led {
		s.led = f.Now
	}
	return f.Now >= s.next && !f.Forgotten && !f.Stopping && !f.Abandoned
}

// Next returns the periodic task. unled reports whether some shard has no leader.
func (s *Census) Next(f Facts, unled bool) Task {
	s.next = f.Now + censusPeriod
	switch {
	case f.Version == 0 && f.Now > s.led+strandedTime && !f.Votes:
		return StartOver
	case f.Version == 0:
		return Rest
	case s.Dissolved || !f.Led || f.Leads && unled:
		return CountAll
	}
	s.last, s.before, s.held, s.answered, s.told = nil, nil, 0, f.Now, ""
	return CallSilent
}

// Judge takes a count whose answers have all come.
func (s *Census) Judge(f Facts, c *Count) Task {
	c.ended = f.Now
	switch {
	case c.cluster != f.Self.Repl || f.Abandoned:
		return Rest
	case s.Dissolved && c.led: // the cluster has continued with members that this node has never known
		return StartOver
	case c.newer.version > s.roll.version:
		s.roll = c.newer
		return Rest
	case c.version < max(s.roll.version, f.Version):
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

func (s *Census) noteSilent(silent []string, now time.Duration) Task {
	slices.Sort(silent)
	list := strings.Join(silent, ",")
	if now < s.answered+silenceTime || list == s.told {
		return Rest
	}
	s.told = list
	return TellSilent
}

// Silent returns the addresses that have kept the counts from having a result for a while.
func (s *Census) Silent() string { return s.told }

// Follows reports whether this node starts over when another one has dissolved the cluster. It does so if it takes no
// census of its own.
func (f Facts) Follows() bool { return (f.Forgotten || f.Version == 0) && !f.Led && !f.Abandoned }

// NeedsNewID reports whether a node that starts over must change its id. One that has never had an entry has promised
// nothing. It may find the same cluster again, whose connections to the old id would bring it the entries of another
// replica.
func (s *Census) NeedsNewID(f Facts) bool { return s.Dissolved || f.Forgotten || f.Promised }

// Renewal returns the entry that closes the lost shards, and opens those of which no member has a replica any more.
// It returns nil if there are none.
func (s *Census) Renewal(t *topology.Topology, now time.Duration) *topology.Entry {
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
		case shard.Splitting && c.lost(groupOf(i), s.before): // its children may live, and the next counts judge them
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
func (s *Census) awaitsNewcomers(t *topology.Topology, now time.Duration) bool {
	if !s.last.findsJoining(t) || len(s.last.witnesses) >= t.Factor {
		return false
	}
	if s.held == 0 {
		s.held = now
	}
	return now < s.held+newcomersTime
}
