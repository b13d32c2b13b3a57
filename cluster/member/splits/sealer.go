package splits

import (
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/moves"
	"duva/cluster/member/view"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/raft"
)

const (
	// sealPause is the delay after an attempt that blocked writes without succeeding.
	sealPause = 3 * time.Second

	// announcePeriod is the interval between announcements to all members about a waiting split.
	announcePeriod = time.Second
)

// Sealer tracks the splits of the shards that this node leads. To split a shard, its leader asks the members to divide
// their hash tables, and then appends the seal, the log entry at which all replicas split. The zero value is ready to
// use.
//
// An Attempt goes through Begin, Answered and Ended. Unblock then allows the next seal.
type Sealer struct {
	attempts []*Attempt     // by shard; nil if this node doesn't have to seal that shard
	busy     bool           // a seal is waiting for writes to reach their origins, or for Raft
	waits    []moves.Notice // by shard, whichever node leads it: why its split is waiting
}

// Attempt tracks the work of sealing one shard, for as long as this node leads it.
type Attempt struct {
	Shard int

	open        bool          // answers or an outcome are still pending
	next        time.Duration // the earliest time for the next Begin
	announcedAt time.Duration // when the other members were last told why it waits, or when the attempt began
	why         string
}

// Attempts returns an attempt for each shard that this node has to seal, and drops all others.
func (s *Sealer) Attempts(f groups.Facts) (all []*Attempt) {
	s.attempts = sliceutil.Padded(s.attempts, len(f.Topology.Shards))
	for shard := range s.attempts {
		if !mustSeal(f, shard) {
			s.attempts[shard] = nil
			continue
		}
		if s.attempts[shard] == nil {
			s.attempts[shard] = &Attempt{Shard: shard, announcedAt: f.Now}
		}
		all = append(all, s.attempts[shard])
	}
	return all
}

func mustSeal(f groups.Facts, shard int) bool {
	marked := shard < len(f.Topology.Shards) && f.Topology.Shards[shard].Splitting
	return marked && f.Serves(shard) && !f.Reports[groups.Of(shard)].View.Sealed
}

// Begin reports whether the leader should now ask the shard's members to divide their tables. stopping says whether
// this node is about to stop or leave its cluster.
func (s *Sealer) Begin(f groups.Facts, at *Attempt, stopping bool) bool {
	if at.open || f.Now < at.next {
		return false
	}
	if why := s.obstacle(f, at.Shard, stopping); why != "" {
		at.why = why
		return false
	}
	at.open = true
	return true
}

// Answered reports whether the leader should append the seal now. refusal says why a member isn't ready, or is "".
func (s *Sealer) Answered(f groups.Facts, at *Attempt, refusal string, stopping bool) bool {
	if !slices.Contains(s.attempts, at) {
		return false
	}
	ready := refusal == "" && mustSeal(f, at.Shard) && s.obstacle(f, at.Shard, stopping) == ""
	at.open, at.why = ready, refusal
	s.busy = s.busy || ready
	return ready
}

// Ended records that the seal was appended or failed. why is the reason for a failure, if known.
func (at *Attempt) Ended(why string, now time.Duration) {
	at.open, at.why, at.next = false, why, now+sealPause
}

// Unblock records that no seal is blocking writes anymore.
func (s *Sealer) Unblock() { s.busy = false }

// obstacle returns the reason why the leader cannot seal a shard even if its members are ready, or "".
func (s *Sealer) obstacle(f groups.Facts, shard int, stopping bool) string {
	have, want := f.Reports[groups.Of(shard)].Config.Members, f.Topology.Shards[shard].Want
	unwanted := func(m raft.Member) bool { return !slices.Contains(want, topology.Want{Node: m.Node, Voter: m.Voter}) }
	switch _, leadsSealed := f.Reports.SealedParents(); {
	case len(have) != len(want) || slices.ContainsFunc(have, unwanted):
		return "its replicas are moving"
	case !f.Led(groups.Meta):
		return "the meta group has no leader"
	case stopping:
		return "its leader is stopping"
	case leadsSealed || s.busy:
		return "other shards split first"
	}
	return ""
}

// Backlogged reports whether this node must write the snapshots for earlier splits before it divides a group.
func Backlogged(f groups.Facts, g raft.Group) bool {
	parent, isChild := groups.Lineage{Layout: f.Shown.Layout()}.Parent(g)
	sealed, _ := f.Reports.SealedParents()
	return sealed >= replica.SplitsAtOnce || isChild && f.Reports[parent].View.Self != 0
}

// Announce records locally why an attempt is waiting. If the wait continues, it returns the reason once per
// announcePeriod, to be sent to the other members. Otherwise it returns "".
func (s *Sealer) Announce(f groups.Facts, at *Attempt) string {
	s.NoteWait(f, at.Shard, at.why)
	if at.why == "" || f.Now < at.announcedAt+announcePeriod {
		return ""
	}
	at.announcedAt = f.Now
	return at.why
}

// NoteWait records why a shard's split is waiting, unless the shard is not in the topology.
func (s *Sealer) NoteWait(f groups.Facts, shard int, why string) {
	if f.Topology.Has(shard) {
		s.waits = sliceutil.Padded(s.waits, shard+1)
		s.waits[shard] = moves.NewNotice(why, f.Now)
	}
}

// Describe returns the splits that are in progress.
func (s *Sealer) Describe(f groups.Facts) (all []view.Split) {
	for shard := range f.Topology.Shards {
		if f.Topology.Shards[shard].Splitting {
			all = append(all, view.Split{Shard: shard, State: s.state(f, shard)})
		}
	}
	return all
}

func (s *Sealer) state(f groups.Facts, shard int) string {
	switch {
	case f.Shown.HasSplit(shard):
		return "finishing"
	case shard < len(s.waits) && s.waits[shard].At(f.Now) != "":
		return "waiting: " + s.waits[shard].At(f.Now)
	}
	return "preparing"
}
