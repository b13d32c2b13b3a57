package origins

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/resp"
)

// removal is an ORIGIN REMOVE under way. New writes of the line's keys wait until the origin has all earlier ones. Then the cache is the
// only place of these keys.
//
// If the keys move here from a Redis server, a fill comes first. It finds those that the server has got or the cache has lost since the last
// ORIGIN FILL. Keys that others change during that fill are loaded again afterwards: see fetches.miss.
type removal struct {
	originID int
	force    bool          // keys may be left out
	fills    bool          // a fill has to come first
	losses   int64         // the result of Node.losses at the beginning
	until    time.Duration // by actor.System.Elapsed; 0: the wait for the writes has not begun
	done     func(error)
}

const removePause = time.Millisecond // between two looks at the number of changes under way

// originRemove: ORIGIN REMOVE pattern [FORCE]. It runs while all shard actors are held.
func originRemove(a *operator, c Caller, call *cache.Call) {
	line := slices.IndexFunc(a.engine.origins, func(o *originActor) bool { return !o.removed.Load() && o.cfg.Pattern == string(call.Args[2]) })
	force := len(call.Args) == 4 && cache.Is(call.Args[3], "force")
	switch {
	case len(call.Args) > 3 && !force:
		call.Reply.Error("ERR syntax error")
		return
	case line < 0:
		call.Reply.Error(fmt.Sprintf("ORIGIN no line has the pattern %.100q", call.Args[2]))
		return
	case a.engine.origins[line].cfg.Behind:
		call.Reply.Error("ORIGIN a server cannot remove a line with write behind while it runs")
		return
	case a.fill != nil:
		call.Reply.Error("ORIGIN a FILL is under way")
		return
	case slices.ContainsFunc(a.engine.origins, func(o *originActor) bool { return o.leaving || o.completing }):
		call.Reply.Error("ORIGIN another REMOVE is under way")
		return
	}
	o := a.engine.origins[line]
	r := &removal{originID: line, force: force, losses: a.engine.losses([]int{line}), done: laterOr(c, "ORIGIN ", (*resp.Reply).OK)}
	r.fills = !force && o.cfg.KeepsLifetimes() && (o.cfg.Through || o.warmed.Load())
	if o.completing = r.fills && !a.hasStale(o); o.completing {
		a.complete(r)
		a.fillNext()
		return
	}
	a.removeOrigin(r)
}

// hasStale reports whether values of a line may have become stale copies since the last ORIGIN FILL. Clients would not see them any more.
func (a *operator) hasStale(o *originActor) bool {
	return a.outdating() || isEntire(o.cfg) && o.outdated.Load() != o.filled
}

// outdating reports whether commands that make stale copies are on their way through the log.
func (a *operator) outdating() bool {
	return slices.ContainsFunc(a.engine.shards, func(s *Shard) bool { return s.loader.staleJobs > 0 })
}

// complete prepares a fill of the line, after which the removal continues.
func (a *operator) complete(r *removal) {
	a.newFill(globOf(a.engine.origins[r.originID].cfg.Pattern), []int{r.originID}, func(err error) {
		if err != nil {
			a.endRemoval(r, keptBecause(err))
			return
		}
		a.removeOrigin(r)
	})
}

// globOf returns the glob pattern for the keys that fit the pattern of a line.
var globOf = strings.NewReplacer(`\`, `\\`, "?", `\?`, "[", `\[`).Replace

func keptBecause(err error) error {
	return fmt.Errorf("the line stays, because the cache may lack keys of the origin: %w; try again, or add FORCE to go on without them", err)
}

// mostMissed is the number of keys in fetches.missed. If there are more, ORIGIN REMOVE fails.
const mostMissed = 10_000

// noteMissed notes that the origin of a line may have a value for a key that the cache lacks.
func (l *loader) noteMissed(line int, key []byte) {
	l.maintenance[line].changed(key)
	switch o := l.shard.engine.origins[line]; {
	case !o.completing:
	case len(l.missed) < mostMissed:
		l.missed = append(l.missed, bytes.Clone(key))
	default:
		o.gaps.Add(1)
	}
}

// takeMissed returns the keys of all calls of miss since the last time. The caller holds all shard actors.
func (n *Engine) takeMissed() (keys [][]byte) {
	for _, s := range n.shards {
		keys, s.loader.missed = append(keys, s.loader.missed...), nil
	}
	return keys
}

// removeOrigin removes a line if its origin has all writes, or looks again later. The caller holds the tokens of all actors.
func (a *operator) removeOrigin(r *removal) {
	o, now := a.engine.origins[r.originID], a.engine.sys.Elapsed()
	if r.until == 0 {
		o.leaving, r.until = true, now+2*o.cfg.Timeout
	}
	unsent := o.unsent.Load()
	if (unsent > 0 || a.outdating() || a.fill != nil) && now < r.until {
		new(actor.Hold).StartAfter(a.engine.sys, removePause, func() { a.removeOrigin(r) }, a.engine.allTokens()...)
		return
	}
	var err error
	switch missed, unfollowed := a.engine.takeMissed(), o.unfollowed.Load(); {
	case unsent > 0:
		err = fmt.Errorf("%s does not have %d writes yet", o.cfg.Pattern, unsent)
	case a.fill != nil:
		err = errors.New("a FILL is under way")
	case !r.force && a.hasStale(o):
		err = fmt.Errorf("the cache has to load keys of %s again: use ORIGIN FILL %[1]s first", o.cfg.Pattern)
	case r.fills && (!o.completing || a.engine.losses([]int{r.originID}) != r.losses):
		err = keptBecause(errKeysLost)
	case r.fills && unfollowed != nil:
		err = keptBecause(errors.New("it does not report its changes: " + *unfollowed))
	case missed != nil && now >= r.until:
		err = keptBecause(errors.New("others still change its keys"))
	case missed != nil:
		a.complete(r)
		a.fill.began = -1
		a.filled(&fillPage{keys: missed})
		return
	default:
		for _, s := range a.engine.shards {
			s.loader.remove(r.originID)
		}
		a.engine.eachLed(func(s *Log) {
			if s.fencings != nil {
				s.fencings[r.originID] = nil
			}
		})
		o.removed.Store(true)
		o.port.Close()
		a.engine.server.RemoveSetting(o.cfg.Pattern)
		a.engine.logger.Info("an origin was removed", "pattern", o.cfg.Pattern, "url", o.cfg.Shown)
	}
	a.endRemoval(r, err)
}

// endRemoval lets the writes continue that wait for a removal, and answers its client. The caller holds the tokens of all actors.
func (a *operator) endRemoval(r *removal, err error) {
	o := a.engine.origins[r.originID]
	o.leaving, o.completing = false, false
	a.engine.takeMissed()
	for _, s := range a.engine.shards {
		s.loader.queues.resume(r.originID)
	}
	r.done(err)
}

// remove makes the cache forget that the keys of a line have an origin.
func (l *loader) remove(line int) {
	l.table.Remove(line)
	release(l.table.Emptied())
	l.entire = slices.ContainsFunc(l.shard.engine.origins, func(o *originActor) bool {
		return o != l.shard.engine.origins[line] && !o.removed.Load() && isEntire(o.cfg)
	})
}
