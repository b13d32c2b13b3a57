package session

import (
	"time"

	"duva/cache"
)

// Each command that can be slow has a time of its own in Call.Spent, or is alone in its batch or round. The others
// only have an equal share of the remaining time: see cache.Timing.

// quickTime is more than a command without a time of its own can take. If its share is longer, something else has taken
// the time, such as evictions or the wait for another node.
const quickTime = 100 * time.Microsecond

// roundTiming has the times of a round that no batch has.
type roundTiming struct {
	own        cache.Timing  // of the commands that the session or the node runs
	uncounted  time.Duration // of the parts of the present remainder, since the last Count
	unreported bool          // that remainder is complete, and Slow has to report its command
}

// SetClock makes the round measure the time of each command that can be slow. Reset keeps the clock.
func (r *Round) SetClock(clock func() time.Duration) {
	r.clock = clock
	for i := range r.batches {
		r.batches[i].Clock = clock
	}
}

// Spend adds to the time taken by the session's own commands, by the walk, or by the node.
func (r *Round) Spend(d time.Duration) {
	r.spent += d
	if r.kind == Exec {
		r.spendOn(&r.calls[r.alone].Call, d)
	}
}

// spendOn adds to the time of a command that is in no batch.
func (r *Round) spendOn(c *cache.Call, d time.Duration) {
	if c.Spent == 0 {
		r.timing.own.Calls++
	}
	c.Spent += max(d, 1)
	r.timing.own.Spent += d
}

// SpendOnPart adds the time for which the owner of Remainder has worked on its next part.
func (r *Round) SpendOnPart(d time.Duration) {
	c := &r.calls[r.emitted]
	before, _ := r.timeOf(c)
	c.Spent = before + d
	r.timing.uncounted += d
	r.timing.unreported = c.Remainder.Done()
}

// runOwn runs a command that the session answers.
func (s *Session) runOwn(r *Round, c *call) {
	const shortBytes = 4 << 10 // ECHO and PING copy their argument
	run := c.Cmd.Handler.(handler)
	if r.clock == nil || c.Cmd.Flags&cache.Fast != 0 && c.mostBytes() < shortBytes {
		run(s, c.Args, &r.mine)
		return
	}
	began := r.clock()
	run(s, c.Args, &r.mine)
	r.spendOn(&c.Call, r.clock()-began)
}

// timeOf returns the time of a call that has run, or else its share. measured reports whether either is known.
func (r *Round) timeOf(c *call) (spent time.Duration, measured bool) {
	if c.Spent != 0 {
		return c.Spent, true
	}
	return r.share(c.by)
}

// share returns the average time of the calls without a time of their own: in a batch, or among those that the session
// or the node ran. measured reports whether that time is known.
func (r *Round) share(by int) (share time.Duration, measured bool) {
	switch {
	case by != own:
		b := &r.batches[by]
		return shareOf(b.Spent, b.Ran, &b.Timing), true
	case r.kind == Replied || r.kind >= Walk:
		return shareOf(r.spent, len(r.calls), &r.timing.own), true
	}
	return 0, false
}

func shareOf(spent time.Duration, calls int, timed *cache.Timing) time.Duration {
	return max(0, spent-timed.Spent) / time.Duration(max(1, calls-timed.Calls))
}

// Slow calls f for each command that took limit or longer, for SLOWLOG and LATENCY. Call it before each
// Emit, and Noted before the next Slow, so that no command is reported twice.
//
// The time of a command is the sum of its slices, and of the parts of its reply. A command that has only a share of
// some time is reported only if the limit is so low that it asks for quick commands.
func (r *Round) Slow(limit time.Duration, f func(c *cache.Call, spent time.Duration)) {
	if r.timing.unreported {
		r.reportSlow(&r.calls[r.emitted], limit, f)
	}
	ownTime := max(r.spent, r.timing.own.Spent)
	if r.kind == Exec { // its commands are reported in their order, whoever has run them
		if max(ownTime, r.batches[0].Spent) >= limit && !r.reported[own+1] {
			for i := range r.calls {
				r.reportSlow(&r.calls[i], limit, f)
			}
		}
		return
	}
	if ownTime >= limit && !r.reported[own+1] {
		r.slowCalls(own, nil, limit, f)
	}
	for i := range r.used() {
		if b := &r.batches[i]; b.Spent >= limit && !r.reported[i+1] {
			r.slowCalls(i, b.First, limit, f)
		}
	}
}

// Noted marks all commands that have been run until now as reported by Slow.
func (r *Round) Noted() {
	for i := range 1 + r.used() {
		r.reported[i] = true
	}
	r.timing.unreported = false
}

// slowCalls passes the slow commands of a batch to f. by is the number of the batch. Commands that were emitted, and
// those from stop on, are left out.
func (r *Round) slowCalls(by int, stop *cache.Call, limit time.Duration, f func(*cache.Call, time.Duration)) {
	for i := r.emitted; i < len(r.calls) && &r.calls[i].Call != stop; i++ {
		if c := &r.calls[i]; c.by == by {
			r.reportSlow(c, limit, f)
		}
	}
}

// reportSlow passes a call that has run to f if it was slow.
func (r *Round) reportSlow(c *call, limit time.Duration, f func(*cache.Call, time.Duration)) {
	switch {
	case c.refused || c.Cmd == nil || c.Cmd.Flags&cache.SkipSlowlog != 0:
	case r.clock != nil && c.Remainder != nil && !c.silent && !c.Remainder.Done(): // see SpendOnPart
	case c.Spent != 0 || limit < quickTime || r.ranAlone(c):
		if spent, _ := r.timeOf(c); spent >= limit {
			f(&c.Call, spent)
		}
	}
}

// ranAlone reports whether the share of a call is a time that has been measured for no other call.
func (r *Round) ranAlone(c *call) bool {
	if c.by == own {
		return r.Calls() == 1
	}
	if leg := r.LegOf(c.by); leg != nil {
		return len(leg.calls) == 1
	}
	b := &r.batches[c.by]
	return b.Ran == 1 && b.Timing.Spent == 0 // the next call may have begun
}
