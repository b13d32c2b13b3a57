package quota

import "time"

// stallTime is how long a node may lag without applying any entry before it counts as stalled.
const stallTime = time.Second

// Stall detects a node that has stopped applying entries, typically because its disk hangs. Such a node cannot reassign
// the memory that evictions free in one shard, so its quotas would block the writes to the other shards indefinitely.
// The zero value is ready.
type Stall struct {
	applied uint64        // the sum of the indexes in the last report
	behind  bool          // the node was behind at the last report
	since   time.Duration // when it fell behind or last made progress, whichever is later
}

// Note records this node's latest report, and whether another node is ahead of it (see Report.Behind). It reports
// whether this node is stalled.
func (s *Stall) Note(own *Report, behind bool, now time.Duration) bool {
	var applied uint64
	for _, row := range own.Rows {
		applied += row.Index
	}
	if applied != s.applied || !s.behind {
		s.since = now
	}
	s.applied, s.behind = applied, behind
	return behind && now-s.since > stallTime
}

// Behind reports whether the sender of other has applied an entry that the sender of r has not. It ignores shards that
// have applied nothing since a snapshot, because their index is unknown and stays so while the cluster is idle.
func (r *Report) Behind(other *Report) bool {
	for _, row := range r.Rows {
		theirs := other.Row(row.Shard)
		if row.Index != 0 && theirs != nil && theirs.Index > row.Index {
			return true
		}
	}
	return false
}
