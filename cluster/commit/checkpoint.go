package commit

import (
	"duva/cache"
	"duva/cache/script"
	"duva/cluster/level"
)

// It is impossible to predict how long a script with a loop will run. Such scripts still share an entry, but an
// entry.Checkpoint separates each one that writes (or its transaction) from the next command. A script's work is
// measured in units that are the same on all replicas. If the entry's scripts have done too much work when a checkpoint
// is reached, every replica ends the entry there, and the proposer moves the remaining commands to a new entry with a
// new time.
//
//	entry 7, 12:00:00   EVAL quick  CHECK  EVAL slow  CHECK | SET lock 1 PX 300
//	entry 8, 12:00:02   SET lock 1 PX 300
//
// After an entry with checkpoints, a Pipeline proposes no other until that one has been applied; see awaitsLong. So it
// never admits a write on the assumption that the commands after a checkpoint will run.

// checkpointWork is the amount of work at which an entry ends at its next checkpoint. Changing it requires a new
// feature level. It exceeds cache.LongWork, so that an entry whose forecast was right runs to its end.
const checkpointWork = 12_000_000

// placeCheckpoints sets cache.Call.Checked on the calls of the entry being built.
func (p *Pipeline) placeCheckpoints(e *proposal) {
	due := false
	for r := e.parts.first; r != nil; r = r.next {
		for c := r.Batch.First; c != r.last.Next; c = c.Next {
			c.Checked, c.Work = due && (!r.Batch.Whole || c == r.Batch.First), 0
			due = due && !c.Checked || proposed(c) && script.Unbounded(c.Cmd, c.Args)
		}
	}
}

// hasCheckpoints reports whether an entry at the given feature level may contain checkpoints. long is the entry's
// Timing.Long.
func hasCheckpoints(at int, long bool) bool { return long && at >= level.Durations }

// count adds up the work done by the calls from first up to, but not including, end.
func (c *committed) count(first, end *cache.Call) {
	for call := first; c.checks && call != end; call = call.Next {
		// To agree with the other replicas, count only the calls that are encoded in the entry. If the reader is
		// decoding the entry, they all are, even though a decoded script fails the second test. A local client's batch
		// may also contain reads and rejected writes.
		if c.reader.Rest() != nil || proposed(call) {
			c.work += int64(call.Work)
		}
	}
}

// overran reports whether the entry being applied must end at its next checkpoint, because its scripts have done too
// much work or have used much of its memory limit (cache.Call.Bound). The remaining scripts then get a fresh limit in
// the next entry.
func (c *committed) overran() bool {
	return c.checks && (c.work >= checkpointWork || c.tallies.exceeded())
}

// section picks the calls of a request to run next, and returns the last of them. It stops at the next checkpoint, or
// once their cost reaches sliceCalls, but never splits a transaction. pops is the number of blocked clients' pops that
// are attached to those calls.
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

// endWithin ends the open entry at a checkpoint in the middle of a request. The caller must requeue or finish the
// request.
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

// proposeAgain requeues batches of the open entry that no replica will run. They go to the front of the write queue, or
// back to their senders if this node can no longer propose.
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
