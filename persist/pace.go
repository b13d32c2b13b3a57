package persist

// Startup reads the whole log and replays the entries since the last snapshots, so a short log is better. A long log is
// useful in only two cases: it spares a heavy write load frequent snapshots, and it lets a lagging peer catch up
// without one. In those cases the log may grow to its soft limit. Otherwise it is kept at a shorter goal, which follows
// the size of the snapshots. Write stalls depend on the soft limit and not on the goal, so a short goal never delays
// writes.

// minGoalBytes is the minimum for the part of the goal that does not depend on the size of the data.
const minGoalBytes = 16 << 20

// paceSeconds is the window over which the log measures its write rate. A steady write load triggers a snapshot about
// once per window. A pause that outlasts the window lowers the goal, so it can trigger a snapshot too. With a window of
// a few seconds, these snapshots would cost noticeable CPU time.
const paceSeconds = 60

// Usage describes how the log's entries will be used, which only the log's owner knows.
type Usage struct {
	PeerLags   bool // another node will ask for old entries
	SlowReplay bool // replaying entries costs many times more per byte than loading a snapshot
}

// pace holds the state that Tick maintains.
type pace struct {
	Usage
	ticks   uint64
	written [paceSeconds]int64 // ring buffer of Log.written at recent ticks, indexed by ticks % paceSeconds
}

// Tick samples the write rate so that the log can adapt its length. Call it every second. If it is never called, the
// log stays long. Tick reports whether the goal has decreased, in which case the owner should call Wanted and Clean.
func (l *Log) Tick(u Usage) (shorter bool) {
	before, p := l.goal(), &l.pace
	p.Usage = u
	p.written[p.ticks%paceSeconds] = l.written
	p.ticks++
	return p.ticks > 1 && l.goal() < before // at the first tick, the owner does not know its peers yet
}

// goal returns the log length that Wanted and Clean try to maintain. It never exceeds softLimit.
func (l *Log) goal() int64 {
	p := &l.pace
	if p.ticks == 0 || p.PeerLags {
		return l.softLimit()
	}
	fixed := int64(minGoalBytes)
	if !p.SlowReplay {
		recent := l.written - p.written[p.ticks%paceSeconds]
		fixed = max(fixed, 2*recent)
	}
	s := l.snapshots()
	return min(l.softLimit(), fixed+2*s.all-s.largest)
}
