package node

import (
	"fmt"
	"slices"
	"time"

	"duva/actor"
	"duva/cache"
)

// removal is an ORIGIN REMOVE under way. New writes of the line's keys wait until the origin has all earlier ones. Then the cache is the
// only place of these keys.
type removal struct {
	line  int
	until time.Duration // by actor.System.Elapsed
	done  func(error)
}

const removePause = time.Millisecond // between two looks at the number of changes under way

// originRemove: ORIGIN REMOVE pattern. It runs while all shard actors are held.
func originRemove(a *nodeActor, c *Client, call *cache.Call) {
	line := slices.IndexFunc(a.node.origins, func(o *originActor) bool { return !o.removed.Load() && o.line.Pattern == string(call.Args[2]) })
	switch {
	case line < 0:
		call.Reply.Error(fmt.Sprintf("ORIGIN no line has the pattern %.100q", call.Args[2]))
		return
	case a.node.origins[line].line.Behind:
		call.Reply.Error("ORIGIN a server cannot remove a line with write behind while it runs")
		return
	case a.fill != nil:
		call.Reply.Error("ORIGIN a FILL is under way")
		return
	}
	a.node.origins[line].leaving = true
	a.removeOrigin(&removal{line, a.node.sys.Elapsed() + 2*a.node.origins[line].line.Timeout, c.laterOK("ORIGIN ")})
}

// removeOrigin removes a line if its origin has all writes, or looks again later. The caller holds the tokens of all actors.
func (a *nodeActor) removeOrigin(r *removal) {
	o := a.node.origins[r.line]
	unsent := o.unsent.Load()
	outdating := slices.ContainsFunc(a.node.shards, func(s *shardActor) bool { return s.fetches.outdating > 0 })
	if (unsent > 0 || outdating) && a.node.sys.Elapsed() < r.until {
		new(actor.Hold).StartAfter(a.node.sys, removePause, func() { a.removeOrigin(r) }, a.node.tokens...)
		return
	}
	var err error
	switch {
	case unsent > 0:
		err = fmt.Errorf("%s does not have %d writes yet", o.line.Pattern, unsent)
	case outdating || isEntire(o.line) && o.outdated.Load() != o.filled: // clients would not see the stale copies any more
		err = fmt.Errorf("the cache has to load keys of %s again: use ORIGIN FILL %[1]s first", o.line.Pattern)
	default:
		for _, s := range a.node.shards {
			s.fetches.remove(r.line)
		}
		a.node.eachLed(func(s *replicated) {
			if s.successions != nil {
				s.successions[r.line] = nil
			}
		})
		o.removed.Store(true)
		o.port.Close()
		a.node.apply(a.node.Config().WithoutOrigin(o.line.Pattern))
		a.node.ports.Logger.Info("an origin was removed", "pattern", o.line.Pattern, "url", o.line.Shown)
	}
	o.leaving = false
	for _, s := range a.node.shards {
		s.fetches.outboxes.resume(r.line)
	}
	r.done(err)
}

// remove makes the cache forget that the keys of a line have an origin.
func (l *fetches) remove(line int) {
	l.table.Remove(line)
	release(l.table.Emptied())
	l.entire = slices.ContainsFunc(l.actor.node.origins, func(o *originActor) bool {
		return o != l.actor.node.origins[line] && !o.removed.Load() && isEntire(o.line)
	})
}

// presentOrigins returns the origins that were not removed.
func (n *Node) presentOrigins() []*originActor {
	return slices.DeleteFunc(slices.Clone(n.origins), func(o *originActor) bool { return o.removed.Load() })
}
