package commit

import (
	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/level"
)

// Nobody can know in advance how long a script with a loop will run. Such scripts share an entry all the same, but an
// entry.Checkpoint follows each of them, or its transaction. All replicas count the same work for a script. If the
// scripts of the entry have run long at a checkpoint, the entry ends there on each replica, and the proposer puts the
// remaining commands into a new entry, which has a new time.
//
//	entry 7, 12:00:00   EVAL quick  CHECK  EVAL slow  CHECK | SET lock 1 PX 300
//	entry 8, 12:00:02   SET lock 1 PX 300
//
// No other entry follows one with checkpoints before that has been applied: see awaitsLong. So no write was admitted on
// the assumption that the remaining commands would run.

// checkpointWork is the work from which an entry ends at a checkpoint. A change needs a new level. It is more than
// cache.LongWork, so that an entry which meets its forecast runs to its end.
const checkpointWork = 12_000_000

// placeCheckpoints sets cache.Call.Checked for the calls of an entry that is being closed.
func (p *Pipeline) placeCheckpoints(e *proposal) {
	due := false
	for r := e.parts.first; r != nil; r = r.next {
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			c.Checked, c.Work = due && (!r.Batch.Whole || c == r.Batch.First), 0
			due = due && !c.Checked || proposed(c) && script.Unbounded(c.Cmd, c.Args)
		}
	}
}

// hasCheckpoints reports whether an entry may have checkpoints. long is its entry.Timing.Long.
func hasCheckpoints(at int, long bool) bool { return long && at >= level.Durations }

// count adds the work of the calls from first up to end, which have run.
func (c *committed) count(first, end *cache.Call) {
	for call := first; c.checks && call != end; call = call.Next {
		// The call of a decoded script has no flag Write. Reads and refused writes are not in the entry.
		if c.reader.Rest() != nil || proposed(call) {
			c.work += int64(call.Work)
		}
	}
}

// overran reports whether the open entry ends at its next checkpoint. It also does if its scripts have used
// much of the bound, so that the scripts of other clients get a new one.
func (c *committed) overran() bool {
	return c.checks && (c.work >= checkpointWork || c.tallies.exceeded())
}

// section returns the last call of a request before its next checkpoint or slice, and the number of its pops up to
// there. A transaction is one section.
func (c *committed) section(r *Request) (last *cache.Call, pops int) {
	if r.Batch.Whole {
		return r.last, len(r.Pops)
	}
	spent := 0
	for last = r.Batch.First; ; last = last.Next {
		for pops < len(r.Pops) && r.Pops[pops].after == last {
			pops++
		}
		spent += cost(last)
		if last == r.last || c.checks && last.Next.Checked || spent >= sliceCalls {
			return last, pops
		}
	}
}

// endWithin ends the open entry at a checkpoint in the middle of a request. The caller places the request.
func (p *Pipeline) endWithin(r *Request) {
	for _, a := range r.Pops {
		p.Waiters.Release(a.Pop)
	}
	r.Pops = nil
	for c := r.Batch.First; c != r.last.Next; c = c.Next {
		c.Tick = 0
	}
	p.proposeAgain(&p.committed.parts)
}

// proposeAgain returns batches of the open entry, which no replica will run, to the head of the writes.
func (p *Pipeline) proposeAgain(parts *Queue) {
	p.detach(parts, true)
	dropNextBatches(parts)
	for r := parts.first; r != nil; r = r.next {
		r.last = nil
	}
	if p.Proposes() || p.Cluster == nil {
		p.writes.precede(parts)
	} else {
		p.back.add(parts)
	}
}
