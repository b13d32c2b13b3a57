package commit

import "time"

// linger decides whether queued writes should wait for more to arrive. On three nodes, an entry costs as much work as
// about twenty writes. Clients that have just received their replies usually send their next writes soon, but not all
// at the same instant. If the first write were proposed immediately, the rest would have to wait for it and would need
// another entry.
//
// So the Pipeline expects as many batches as were in the last entry, plus those that were queued when it committed. It
// waits for them for at most twice as long as that entry took. This is only for clients that have their own goroutines.
// An event loop collects its clients' writes in a batch instead.
type linger struct {
	expected int
	proposed time.Duration // when the last entry was proposed, according to Env.Elapsed
	returned time.Duration // when it was committed

	misses int // consecutive waits in which fewer than half of the expected batches arrived
	skip   int // how many of the next entries skip the wait because of misses
}

const (
	maxLinger       = 5 * time.Millisecond
	toleratedMisses = 3 // beyond this many misses, the Pipeline waits exponentially less often
	maxMisses       = 9 // the cap on misses; 64 entries then skip the wait after each miss
)

// Linger returns how long the queued writes should wait for more to arrive. A Log may use it in Due.
func (p *Pipeline) Linger() time.Duration {
	if p.proposing() {
		return 0
	}
	return p.linger.wait(p.writes.n, p.Env.Elapsed())
}

// wait returns how long n queued batches should wait for more.
func (l *linger) wait(n int, now time.Duration) time.Duration {
	if n >= l.expected || l.skip > 0 {
		return 0
	}
	return max(0, l.returned+min(2*(l.returned-l.proposed), maxLinger)-now)
}

// noteProposed records that an entry with n batches is being proposed.
func (l *linger) noteProposed(n int, now time.Duration) {
	switch {
	case l.skip > 0:
		l.skip--
	case 2*n >= l.expected:
		l.misses = 0
	default:
		l.misses = min(l.misses+1, maxMisses)
		if l.misses > toleratedMisses {
			l.skip = 1 << (l.misses - toleratedMisses)
		}
	}
	l.proposed = now
}

// noteCommitted records that the last entry was committed. n counts its batches plus those in the queue.
func (l *linger) noteCommitted(n int, now time.Duration) { l.expected, l.returned = n, now }
