package session

import (
	"time"

	"duva/cache"
	"duva/resp"
)

// Slow calls f for each command that took limit or longer, for SLOWLOG and LATENCY. Call it before each
// Emit, and Noted before the next Slow, so that no command is reported twice.
//
// Only the time of a whole batch is measured; most batches have one command. It is divided evenly among the
// commands. If the batch was slow but no share reaches the limit, Slow reports only the command that moved
// the most bytes (arguments and reply), with the time of the whole batch: other clients had to wait that
// long. The time of a walk is the sum of its slices. The commands of a transaction have times of their own.
func (r *Round) Slow(limit time.Duration, f func(c *cache.Call, spent time.Duration)) {
	switch r.kind {
	case Exec:
		if !r.reported[own+1] {
			r.slowQueued(limit, f)
		}
	case Spread, Hold, Log:
		// No other client waits for the commands that the session ran itself, so they count only if the limit asks for all commands.
		if limit <= 0 && !r.reported[own+1] {
			r.slowCalls(own, nil, &r.mine, 0, len(r.calls), limit, f)
		}
		for i := range r.used() {
			b := &r.batches[i]
			quick := b.Ran > maxCalls && b.Slice < limit // other clients have run between its slices
			if !quick && b.Spent >= limit && !r.reported[i+1] {
				r.slowCalls(i, b.First, &b.Reply, b.Spent, b.Ran, limit, f)
			}
		}
	default:
		if r.spent >= limit && !r.reported[own+1] {
			r.slowCalls(own, nil, &r.mine, r.spent, len(r.calls), limit, f)
		}
	}
}

// slowQueued passes the slow commands of a complete transaction to f, in their order. The work that a long command has done before the
// transaction began counts for the first such command.
func (r *Round) slowQueued(limit time.Duration, f func(*cache.Call, time.Duration)) {
	before := r.batches[0].Spent
	if before < limit && r.spent < limit {
		return
	}
	for i := range r.calls {
		if c := &r.calls[i]; c.by != own {
			before -= c.Spent
		}
	}
	for i := range r.calls {
		c := &r.calls[i]
		if c.refused || c.Cmd == nil || c.Cmd.Flags&cache.SkipSlowlog != 0 {
			continue
		}
		spent := c.Spent
		if c.Cmd.Long {
			spent, before = spent+max(0, before), 0
		}
		if spent >= limit {
			f(&c.Call, spent)
		}
	}
}

// Noted marks all commands that have been run until now as reported by Slow.
func (r *Round) Noted() {
	for i := range 1 + r.used() {
		r.reported[i] = true
	}
}

// slowCalls passes the slow commands of a batch to f. by is the number of the batch, and n of its commands
// ran together in the time spent. Each of them counts with an equal share of that time. If the share is below
// the limit, f gets only the heaviest command, with the whole time. Commands that were emitted, and those
// from stop on, are left out.
func (r *Round) slowCalls(by int, stop *cache.Call, reply *resp.Reply, spent time.Duration, n int, limit time.Duration,
	f func(*cache.Call, time.Duration)) {
	share := spent / time.Duration(max(1, n))
	var heaviest *cache.Call
	most := -1
	for i := r.emitted; i < len(r.calls) && &r.calls[i].Call != stop; i++ {
		c := &r.calls[i]
		switch {
		case c.by != by || c.refused || c.Cmd == nil || c.Cmd.Flags&cache.SkipSlowlog != 0:
		case share >= limit:
			f(&c.Call, share)
		default:
			if w := weight(&c.Call, reply); w > most {
				heaviest, most = &c.Call, w
			}
		}
	}
	if heaviest != nil {
		f(heaviest, spent)
	}
}

// weight returns the bytes that a command has moved, with a small extra for each argument.
func weight(c *cache.Call, reply *resp.Reply) int {
	n := reply.Span(c.From, c.To)
	for _, arg := range c.Args {
		n += 16 + len(arg)
	}
	return n
}
