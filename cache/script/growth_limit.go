package script

import (
	"errors"

	"duva/cache"
	"duva/cache/lua"
)

// growth limits what the running script adds to the keys.
type growth struct {
	cache.Gain
	bound cache.Mebibytes // 0: it has none, or has not needed it yet
	fault error           // ends the script; nil: it is within its bound
}

func (g *growth) start(e *Engine) {
	g.Spend, g.Bound = e.spender, e.growthBound
	g.Spent = func() int64 { return (limits.Steps*lua.Step - e.state.Left()) / int64(lua.Step/stepWork) }
}

// endGrowth follows the run of a script.
func (e *Engine) endGrowth(s *Script) {
	g := &e.growth
	if t := e.call.Tally; g.fault != nil && (t == nil || !t.Exceeded()) {
		s.exceeded.Store(uint32(g.bound))
	}
	g.End(e.space)
	g.bound, g.fault = 0, nil
}

// shortBound is the highest bound at which memory counts as short.
const shortBound cache.Mebibytes = 64

// RunsAway reports whether a script must not begin, because it has exceeded a bound, and memory has become short since.
// The writes of an ended script remain, so an application that retries it would fill any reserve.
func (s *Script) RunsAway(bound cache.Mebibytes) bool {
	exceeded := cache.Mebibytes(s.exceeded.Load())
	return exceeded != 0 && bound != 0 && bound <= shortBound && (bound < exceeded || bound == 1)
}

// refuses is RunsAway for a call that no log repeats. For the others their proposer has decided.
func (e *Engine) refuses(space *cache.Space, c *cache.Call, s *Script) bool {
	if s.exceeded.Load() == 0 || e.store.Logged.Load() || c.Level != 0 || e.store.Bound == nil {
		return false
	}
	c.Bound = e.store.Bound(space)
	return s.RunsAway(c.Bound)
}

// growthBound returns the bound of the running script. In a log it is that of the entry, or none if that states none.
func (e *Engine) growthBound() cache.Mebibytes {
	g := &e.growth
	switch {
	case e.logged || e.call.Level != 0 || e.store.Bound == nil:
		g.bound = e.call.Bound
	case g.bound == 0:
		g.bound = e.store.Bound(e.space)
	}
	return g.bound
}

// write runs a call that may change keys. If the script exceeds its bound, write panics: see lua.State.Spend.
func (e *Engine) write(space *cache.Space, c *cache.Call) {
	if !e.growth.Do(space, c, e.treatments[c.Cmd.ID].cost) {
		e.growth.fault = errors.New("script ended: " + e.growth.bound.Exceeded())
		e.state.Check()
	}
}
