package health

import (
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/member/groups"
	"duva/cluster/member/neighbours"
	"duva/cluster/replica"
	"duva/raft"
)

const (
	// batchTime is the longest that a Change waits for more shards, so that a node with many shards logs few lines.
	batchTime = time.Second

	// electionTime is Raft's shortest election timeout. A leader that hands over voluntarily keeps sending heartbeats,
	// so one that has been silent for this long must have been replaced by an election.
	electionTime = 150 * time.Millisecond

	// quorumTime is how long a shard must be leaderless, with too many of its voters silent, before its quorum counts
	// as lost.
	quorumTime = 2 * time.Second

	// startupTime replaces quorumTime for a shard that has had no leader yet, because nodes rarely start together.
	startupTime = 10 * time.Second

	// pauseTime is the shortest pause of this process that is logged.
	pauseTime = 2 * time.Second
)

// ChangeKind says what has happened to the shards of a Change.
type ChangeKind uint8

// The kinds of Change.
const (
	Elected          ChangeKind = iota // a first leader, the same one again, or a new one for an unknown reason
	FailedOver                         // a new leader has replaced one that failed
	Transferred                        // a healthy leader has handed over to another node
	LeaderLost                         // there has been no leader for longGap
	QuorumLost                         // there is no leader, and the reachable voters are not a majority
	QuorumRestored                     // there is a leader again after QuorumLost
	FullSyncStarted                    // the leader is sending a snapshot to this node
	FullSyncFinished                   // this node has loaded that snapshot
	Paused                             // this node did not run for Duration; Shards is empty
)

// Change is one line of the server log.
type Change struct {
	Kind        ChangeKind
	Shards      []int
	Leader      raft.NodeID   // zero if there is none, or it is irrelevant
	Previous    raft.NodeID   // the leader before the change; zero if there was none, or it is irrelevant
	Unreachable []raft.NodeID // the silent voters, for QuorumLost
	Duration    time.Duration // the longest leaderless time or full sync among the shards; see also Paused

	since time.Duration // when the first shard was added
}

// Announcer turns this node's view of the shards into lines for the server log: one for each change of state, however
// long that state lasts. The zero value is ready to use.
type Announcer struct {
	shards   []announced
	pending  []Change      // oldest first; none waits longer than batchTime
	observed time.Duration // the time of the last Observe
	resumed  time.Duration // the end of this node's last pause
	pause    time.Duration // the length of that pause
	started  bool          // a leader has been seen; until then, a gap between calls is not a pause
}

// announced is the last reported state of a shard.
type announced struct {
	leader     raft.NodeID   // the last known leader
	lostAt     time.Duration // when the shard became leaderless; 0 while it has a leader
	leaderLost bool
	quorumLost bool

	snapshot raft.Index    // the last Report.FullSync
	syncedAt time.Duration // when the running full sync started; 0 if there is none
}

// Observe returns the changes that are due. Call it on every timer tick, because it treats a gap of electionTime or
// more between calls as a pause of this node.
func (a *Announcer) Observe(f groups.Facts, nodes *neighbours.Table) []Change {
	if pause := f.Now - a.observed; a.started && pause >= electionTime {
		a.resumed, a.pause = f.Now, pause
		if pause >= pauseTime {
			a.pending = append(a.pending, Change{Kind: Paused, Duration: pause, since: f.Now})
		}
	}
	a.observed = f.Now
	a.shards = sliceutil.Padded(a.shards, len(f.Shown.Shards))
	for shard := range a.shards {
		if !f.Shown.Has(shard) {
			a.shards[shard] = announced{}
			continue
		}
		if leader, known := f.Leader(groups.Of(shard)); known {
			a.observeLeader(f, nodes, shard, leader)
		} else {
			a.observeLeaderless(f, nodes, shard)
		}
		a.observeFullSync(f.Now, shard, &f.Reports[groups.Of(shard)])
	}
	return a.takeDue(f)
}

// justResumed reports whether this node was paused so recently that its own pause could explain other nodes' silence.
func (a *Announcer) justResumed(now time.Duration) bool {
	return a.resumed != 0 && now-a.resumed < electionTime
}

func (a *Announcer) observeLeader(f groups.Facts, nodes *neighbours.Table, shard int, leader raft.NodeID) {
	s := &a.shards[shard]
	c := Change{Leader: leader, Previous: s.leader}
	if s.lostAt != 0 {
		c.Duration = f.Now - s.lostAt
	}
	if s.quorumLost {
		a.add(Change{Kind: QuorumRestored, Duration: c.Duration}, shard, f.Now)
	}
	if leader != s.leader || s.leaderLost {
		c.Kind = a.cause(f, nodes, s, leader)
		if c.Kind == FailedOver && s.leader != f.Self && !a.justResumed(f.Now) {
			// A frozen leader is still listed as the leader for a while, so count its whole silence.
			c.Duration = max(c.Duration, nodes.Of(s.leader).Silence(f.Now))
		}
		a.add(c, shard, f.Now)
	}
	s.leader, s.lostAt, s.leaderLost, s.quorumLost = leader, 0, false, false
	a.started = true
}

// cause decides why a shard has a new leader. Raft doesn't report the reason to other nodes, so cause infers it from
// the old leader's state.
func (a *Announcer) cause(f groups.Facts, nodes *neighbours.Table, s *announced, leader raft.NodeID) ChangeKind {
	remote := s.leader != f.Self
	switch {
	case s.leader == raft.NodeID{} || s.leader == leader:
		return Elected
	case s.leaderLost || remote && !nodes.Linked(s.leader):
		return FailedOver
	case a.justResumed(f.Now):
		return Elected
	case remote && f.Now-nodes.Of(s.leader).Heard >= electionTime:
		return FailedOver
	}
	return Transferred
}

func (a *Announcer) observeLeaderless(f groups.Facts, nodes *neighbours.Table, shard int) {
	s := &a.shards[shard]
	if s.lostAt == 0 {
		s.lostAt = f.Now
	}
	if s.quorumLost || a.justResumed(f.Now) && a.pause >= longGap {
		return
	}
	gap, timeout := f.Now-s.lostAt, quorumTime
	if s.leader == (raft.NodeID{}) {
		timeout = startupTime
	} else if gap >= longGap && !s.leaderLost {
		s.leaderLost = true
		a.add(Change{Kind: LeaderLost, Previous: s.leader, Duration: gap}, shard, f.Now)
	}
	if gap < timeout {
		return
	}
	all := voters(f, shard)
	majority, total := len(all)/2+1, len(all)
	silent := slices.DeleteFunc(all, func(id raft.NodeID) bool {
		return id == f.Self || nodes.Of(id).Silence(f.Now) < quorumTime
	})
	if total > 0 && total-len(silent) < majority {
		s.quorumLost = true
		a.add(Change{Kind: QuorumLost, Unreachable: silent, Duration: gap}, shard, f.Now)
	}
}

// voters returns a shard's voters. If this node has no replica of the shard, it returns the voters that the topology
// has planned.
func voters(f groups.Facts, shard int) (ids []raft.NodeID) {
	for _, m := range f.Reports[groups.Of(shard)].Config.Members {
		if m.Voter {
			ids = append(ids, m.Node)
		}
	}
	if len(ids) > 0 {
		return ids
	}
	for _, w := range f.Shown.Shards[shard].Want {
		if w.Voter {
			ids = append(ids, w.Node)
		}
	}
	return ids
}

// observeFullSync reports the start and end of a full sync. If a new leader or a newer snapshot restarts the transfer,
// it still counts as the same full sync.
func (a *Announcer) observeFullSync(now time.Duration, shard int, r *replica.Report) {
	s, v := &a.shards[shard], &r.View
	fresh := r.FullSync != s.snapshot && r.FullSync != 0
	s.snapshot = r.FullSync
	if v.Self == 0 {
		s.syncedAt = 0
		return
	}
	if fresh && s.syncedAt == 0 {
		s.syncedAt = now
		a.add(Change{Kind: FullSyncStarted, Leader: s.leader}, shard, now)
	}
	if s.syncedAt != 0 && !v.Installing && v.Applied >= s.snapshot {
		a.add(Change{Kind: FullSyncFinished, Leader: s.leader, Duration: now - s.syncedAt}, shard, now)
		s.syncedAt = 0
	}
}

// add adds a shard to the pending change with the same kind and leaders as c, creating that change if necessary.
func (a *Announcer) add(c Change, shard int, now time.Duration) {
	i := slices.IndexFunc(a.pending, func(p Change) bool {
		return p.Kind == c.Kind && p.Leader == c.Leader && p.Previous == c.Previous
	})
	if i < 0 {
		i = len(a.pending)
		a.pending = append(a.pending, Change{Kind: c.Kind, Leader: c.Leader, Previous: c.Previous, since: now})
	}
	p := &a.pending[i]
	p.Shards, p.Duration = sliceutil.AppendNew(p.Shards, shard), max(p.Duration, c.Duration)
	for _, id := range c.Unreachable {
		p.Unreachable = sliceutil.AppendNew(p.Unreachable, id)
	}
}

// takeDue removes the changes that are due, together with all earlier ones, so that the log keeps their order.
func (a *Announcer) takeDue(f groups.Facts) []Change {
	due := 0
	for i := range a.pending {
		if c := &a.pending[i]; f.Now-c.since >= batchTime || !a.mayGrow(f, c) {
			due = i + 1
		}
	}
	changes := slices.Clone(a.pending[:due])
	a.pending = slices.Delete(a.pending, 0, due)
	return changes
}

// mayGrow reports whether another shard is likely to join a pending change.
func (a *Announcer) mayGrow(f groups.Facts, c *Change) bool {
	for shard := range a.shards {
		if !f.Shown.Has(shard) || slices.Contains(c.Shards, shard) {
			continue
		}
		switch s := &a.shards[shard]; c.Kind {
		case Elected, FailedOver, Transferred, LeaderLost:
			if s.leader == c.Previous {
				return true
			}
		case QuorumLost, QuorumRestored:
			if s.lostAt != 0 {
				return true
			}
		case FullSyncStarted, FullSyncFinished:
			return true
		}
	}
	return false
}
