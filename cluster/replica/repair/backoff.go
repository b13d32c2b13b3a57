package repair

import "time"

const (
	firstPause   = 10 * time.Second
	pauseGrowth  = 4
	longestPause = 30 * time.Minute
	forgetAfter  = 24 * time.Hour
)

// Backoff delays repeated repairs of the same replica. Otherwise a recurring bug would keep the leader busy sending
// snapshots.
type Backoff struct {
	last  time.Duration
	pause time.Duration // the delay before the next repair
}

// Next records that the replica has been found to diverge, and returns how long its repair must wait.
func (b *Backoff) Next(now time.Duration) time.Duration {
	pause := b.pause
	if now-b.last >= forgetAfter {
		pause = 0
	}
	*b = Backoff{last: now, pause: min(max(pause*pauseGrowth, firstPause), longestPause)}
	return pause
}
