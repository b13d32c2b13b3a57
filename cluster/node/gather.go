package node

import (
	"time"

	"duva/actor"
)

// gathering decides whether the writes that wait for a shard's log should wait for further ones. An entry costs three nodes
// as much work as some twenty writes. Clients that have received the replies to an entry usually send their next writes soon,
// but not all at the same instant. If the first of these writes left at once, the others would have to wait for it, and would
// need another entry.
//
// So a shard expects as many batches as the last entry had and as waited at its end. It waits for them at most twice as long
// as that entry took. This is for clients with goroutines of their own. A loop collects the writes of its clients in a batch instead.
type gathering struct {
	expected int
	proposed time.Duration // when the last entry left, by actor.System.Elapsed
	returned time.Duration // when it came back

	postponed bool                         // a collected message is on its way
	collected actor.Envelope[shardMessage] // carries it
	post      func()                       // sends it

	timed bool // a gathered message is on its way
	vain  int  // waits after which most of the expected batches were missing, one after the other
	skip  int  // the number of next entries that do not wait, because of vain
}

const (
	longestGather = 5 * time.Millisecond
	fewVain       = 3 // after so many waits in vain, the shard waits less and less often
	mostVain      = 9 // after so many, one entry in 64 waits
)

// gathered makes a shard actor propose the writes of a shard, which have waited long enough for further ones.
type gathered struct{ shard int }

func (gathered) toShard() {}

// collected makes a shard actor advance a shard, because all requests of a batch have arrived.
type collected struct{ shard int }

func (collected) toShard() {}

// postpone makes a shard advance when all requests of an open batch have arrived, and reports whether there is such a batch.
func (a *shardActor) postpone(s *replicated) bool {
	g := &s.gather
	if g.post == nil {
		g.collected.Message, g.post = collected{s.number}, func() { a.node.shardRefs[a.owner].Post(&g.collected) }
	}
	g.postponed = g.postponed || a.node.sys.Postpone(actor.Collect, g.post)
	return g.postponed
}

// wait returns how long n waiting batches should wait for others.
func (g *gathering) wait(n int, now time.Duration) time.Duration {
	if n >= g.expected || g.skip > 0 {
		return 0
	}
	return max(0, g.returned+min(2*(g.returned-g.proposed), longestGather)-now)
}

// left notes that an entry with n batches leaves.
func (g *gathering) left(n int, now time.Duration) {
	switch {
	case g.skip > 0:
		g.skip--
	case 2*n >= g.expected:
		g.vain = 0
	default:
		g.vain = min(g.vain+1, mostVain)
		if g.vain > fewVain {
			g.skip = 1 << (g.vain - fewVain)
		}
	}
	g.proposed = now
}

// back notes that the last entry has come back. n is the number of its batches and of those that wait.
func (g *gathering) back(n int, now time.Duration) { g.expected, g.returned = n, now }

// gathers reports whether the writes that wait for a shard's log should wait for others.
func (a *shardActor) gathers(s *replicated) bool {
	if s.front.writing() || a.node.sys.Batching() {
		return false
	}
	wait := s.gather.wait(s.writes.n, a.node.sys.Elapsed())
	if wait > 0 && !s.gather.timed {
		s.gather.timed = true
		actor.After(a.node.sys, wait, a.node.shardRefs[a.owner], shardMessage(gathered{s.number}))
	}
	return wait > 0
}
