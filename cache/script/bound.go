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

func (g *growth) reset() {
	g.Reset()
	g.bound, g.fault = 0, nil
}

// growthBound returns the bound of the running script. In a log it is that of the entry, or none if that states none.
func (e *Engine) growthBound() cache.Mebibytes {
	g := &e.growth
	switch {
	case e.logged || e.call.Level != 0 || e.store.Bound == nil:
		g.bound = e.call.Bound
	case g.bound == 0:
		g.bound = e.store.Bound()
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
