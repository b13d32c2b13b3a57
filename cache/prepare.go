package cache

import (
	"duva/cache/types"
)

// No other call may run between those of a transaction. So the jobs of its calls run before it begins: each of them up to the
// instant at which it would change a key. Then the transaction runs, which takes little time. If another client or an earlier call of
// the transaction changes a key of a job before this call runs, the work was in vain, and the call runs in one piece.
//
//	Batch.Run ──> a slice of the first SUNIONSTORE     other calls run; the client sends the batch again
//	Batch.Run ──> a slice of the second one
//	Batch.Run ──> all calls, with the results that are ready

// preparation is the progress of a transaction that has not begun.
type preparation struct {
	next   *Call // the call whose slices run now; nil: all of them have run
	slices int   // that have run
	taken  int64 // bytes that the jobs before next have claimed
	long   int   // number of calls up to next that take long
}

// mostPrepared limits the calls of a transaction that are prepared, because their results need memory. The others run in one piece.
const mostPrepared = 16

// preparedPart limits their memory to a quarter of the bound, because it waits while other calls use all of the bound.
const preparedPart = 4

// prepare runs the next slice of a transaction that has not begun. It returns true if there is none, so the transaction can begin.
func (s *Space) prepare(b *Batch, watch *stopwatch) (ready bool) {
	p := preparation{next: b.First}
	if b.prepared != nil {
		p = *b.prepared
	}
	for ; p.next != nil; p.next = p.next.Next {
		c := p.next
		if !c.Cmd.Long || c.Verdict > Accepted {
			continue
		}
		if c.Job == nil {
			if !s.isLong(c) {
				continue
			}
			if p.long == mostPrepared {
				return true
			}
			p.long++
			if c.Reply == nil {
				c.Reply = &b.Reply
			}
			s.beginJob(c)
			c.Job.prepares = true
			if u := &c.Job.claim; u.total != 0 {
				u.total = max(u.total/preparedPart-p.taken, 1)
			}
		}
		if j := c.Job; !j.ready && !j.ended && !c.inVain() {
			watch.start()
			s.runSlice(c)
			s.settle(c.Keys)
			watch.pause(c)
			p.slices++
			if b.prepared == nil {
				b.prepared = new(preparation)
			}
			*b.prepared = p
			return false
		}
		p.taken += c.Job.claim.kept + c.Job.claim.working
	}
	return true
}

// ready ends the slice if the job belongs to a transaction that has not begun. A command with Command.Long calls it, or
// containers.ready, before it changes a key.
func (s *Space) ready(c *Call) {
	if j := c.Job; j != nil && j.prepares {
		j.ready = true
		j.pause()
	}
}

// ready is Space.ready for a command that has completed a new container.
func (m *containers) ready(result *types.Container) {
	if j := m.job; j != nil && j.prepares {
		result.Value() // completes the index of a sorted set, perhaps in several slices
		j.ready = true
		result.Rest(jobWork)
	}
}
