package persist

// A start reads the whole log, and replays the entries since the last snapshots. So the log is only as long as its aim
// while that has a use: it spares fast writers frequent snapshots, and it lets an absent peer catch up without one.
// Otherwise it follows the size of the snapshots. Only the aim makes writes wait, so the shorter goal never does.

// calmBytes is the least part of the goal that does not depend on the data.
const calmBytes = 16 << 20

// paceSeconds is the time over which the log measures the rate of its writes. Steady writers cause a snapshot about
// that often, and so does each longer pause between bursts. A few seconds would cost noticeable CPU time.
const paceSeconds = 60

// Usage is what the owner of a log knows about its entries.
type Usage struct {
	PeerLags   bool // another node will ask for old entries
	SlowReplay bool // a byte of an entry costs many times as much as a byte of a snapshot
}

// pace is the result of Tick.
type pace struct {
	Usage
	ticks   uint64
	written [paceSeconds]int64 // Log.written at the last ticks, by ticks modulo paceSeconds
}

// Tick lets the log follow the rate of its writes. Call it every second, or never to keep the log long. It reports
// whether the log should now be shorter, so that it is time for Wanted and Clean.
func (l *Log) Tick(u Usage) (shorter bool) {
	before, p := l.goal(), &l.pace
	p.Usage = u
	p.written[p.ticks%paceSeconds] = l.written
	p.ticks++
	return p.ticks > 1 && l.goal() < before // at the first tick, the owner does not know its peers yet
}

// goal returns the length at which Wanted and Clean keep the log. It is at most the aim.
func (l *Log) goal() int64 {
	p := &l.pace
	if p.ticks == 0 || p.PeerLags {
		return l.aim()
	}
	fixed := int64(calmBytes)
	if !p.SlowReplay {
		recent := l.written - p.written[p.ticks%paceSeconds]
		fixed = max(fixed, 2*recent)
	}
	s := l.snapshots()
	return min(l.aim(), fixed+2*s.all-s.largest)
}
