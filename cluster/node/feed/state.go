package feed

import "time"

// State describes a Feed at one instant.
type State struct {
	History    string // empty if there is no history, in which case the offsets are 0
	First, End int64  // the offsets before and after the backlog
	Links      []Link
	Gaps       []Gap
	Failure    Failure
	Syncs      Syncs
}

// Syncs counts replica syncs. Missed counts the full syncs of replicas that had asked for a partial one.
type Syncs struct{ Full, Partial, Missed int64 }

// ResetSyncs sets the counts to 0.
func (f *Feed) ResetSyncs() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.syncs = Syncs{}
}

// Link describes a connected replica.
type Link struct {
	Replica
	Online bool          // it has loaded its RDB file
	Offset int64         // the last offset that it acknowledged
	Silent time.Duration // time since that acknowledgement
}

// Failure describes the last replica that was too slow or did not complete its full sync.
type Failure struct {
	Replica
	Cause error // nil if there was no failure within failureTTL
	age   time.Duration
}

const failureTTL = time.Minute

// Refuse records that a replica cannot get a full sync until an operator intervenes.
func (f *Feed) Refuse(to Replica, cause error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failure = Failure{Replica: to, Cause: cause}
}

// Tick advances the Feed's timers, closes the readers that are too slow, and frees the blocks that are no longer
// needed.
func (f *Feed) Tick(passed time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.trim()
	for _, r := range f.readers {
		r.silent += passed
	}
	f.failure.age += passed
	if f.failure.age >= failureTTL {
		f.failure = Failure{}
	}
}

// State returns the current state.
func (f *Feed) State() State {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := State{History: f.id, First: f.first, End: f.end, Gaps: f.gaps(), Failure: f.failure, Syncs: f.syncs}
	for _, r := range f.readers {
		s.Links = append(s.Links, Link{r.replica, r.online, r.acked, r.silent})
	}
	return s
}

// Behind returns how many of the retained bytes the slowest replica has yet to acknowledge.
func (s State) Behind() (bytes int64) {
	for _, l := range s.Links {
		bytes = max(bytes, s.End-max(l.Offset, s.First))
	}
	return bytes
}
