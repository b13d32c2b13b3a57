package commit

import "time"

// linger decides whether the writes that wait for a log should wait for further ones. An entry costs three nodes
// as much work as some twenty writes. Clients that have received the replies to an entry usually send their next writes soon,
// but not all at the same instant. If the first of these writes left at once, the others would have to wait for it, and would
// need another entry.
//
// So a Pipeline expects as many batches as the last entry had and as waited at its end. It waits for them at most twice as long
// as that entry took. This is for clients with goroutines of their own. A loop collects the writes of its clients in a batch instead.
type linger struct {
	expected int
	proposed time.Duration // when the last entry left, by Env.Elapsed
	returned time.Duration // when it came back

	vain int // waits after which most of the expected batches were missing, one after the other
	skip int // the number of next entries that do not wait, because of vain
}

const (
	longestLinger = 5 * time.Millisecond
	fewVain       = 3 // after so many waits in vain, the Pipeline waits less and less often
	mostVain      = 9 // after so many, one entry in 64 waits
)

// Linger returns how long the writes that wait should wait for others. A Log may use it in Due.
func (p *Pipeline) Linger() time.Duration {
	if p.proposing() {
		return 0
	}
	return p.linger.wait(p.writes.n, p.Env.Elapsed())
}

// wait returns how long n waiting batches should wait for others.
func (l *linger) wait(n int, now time.Duration) time.Duration {
	if n >= l.expected || l.skip > 0 {
		return 0
	}
	return max(0, l.returned+min(2*(l.returned-l.proposed), longestLinger)-now)
}

// left notes that an entry with n batches leaves.
func (l *linger) left(n int, now time.Duration) {
	switch {
	case l.skip > 0:
		l.skip--
	case 2*n >= l.expected:
		l.vain = 0
	default:
		l.vain = min(l.vain+1, mostVain)
		if l.vain > fewVain {
			l.skip = 1 << (l.vain - fewVain)
		}
	}
	l.proposed = now
}

// back notes that the last entry has come back. n is the number of its batches and of those that wait.
func (l *linger) back(n int, now time.Duration) { l.expected, l.returned = n, now }
