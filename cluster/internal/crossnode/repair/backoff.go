package repair

import "time"

const (
	firstPause   = 10 * time.Second
	pauseGrowth  = 4
	longestPause = 30 * time.Minute
	forgetAfter  = 24 * time.Hour
)

// Backoff delays the repeated repairs of a replica. A fault that always returns would otherwise keep its leader busy
// with snapshots.
type Backoff struct {
	last  time.Duration
	pause time.Duration // before the next repair
}

// Next records that the replica is found wrong now, and returns the time for which its repair must wait.
func (b *Backoff) Next(now time.Duration) time.Duration {
	pause := b.pause
	if now-b.last >= forgetAfter {
		pause = 0
	}
	*b = Backoff{last: now, pause: min(max(pause*pauseGrowth, firstPause), longestPause)}
	return pause
}
