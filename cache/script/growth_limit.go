package script

import (
	"errors"
	"math"

	"duva/cache"
	"duva/cache/lua"
)

// growth limits the memory of the running script.
type growth struct {
	cache.Gain
	bound cache.Mebibytes // 0: it has none
	fault error           // ends the script; nil: it is within its bound

	mostRoom int64 // the highest Gain.Room that was seen in this script
	reported int64 // the last argument of Store.Grown

	// The last answers of Store.Bound and Store.Spare, the time of their calls, and the work of the scripts since.
	asked   cache.Mebibytes
	spare   cache.Mebibytes
	askedAt cache.Millis
	since   int64
}

// askWork is the work of scripts without a log after which Store.Bound is asked again, even within a millisecond.
const askWork = 100_000

func (g *growth) start(e *Engine) {
	g.Spend, g.Held = e.spender, e.state.Held
	g.Bound = func() cache.Mebibytes { return g.bound }
	g.Spent = func() int64 { return e.spent() / int64(lua.Step/stepWork) }
}

// beginGrowth gives the script that begins its bound. In a log it is that of the entry, or none if that states none.
func (e *Engine) beginGrowth() {
	g := &e.growth
	switch {
	case e.logged || e.call.Level != 0 || e.store.Bound == nil:
		g.bound, g.Spare = e.call.Bound, e.call.Spare
	case g.askedAt == e.call.Now && g.since < askWork:
		g.bound, g.Spare = g.asked, g.spare
	default:
		if g.bound, g.Spare = e.store.Bound(e.space), 0; e.store.Spare != nil {
			g.Spare = e.store.Spare(e.space)
		}
		g.asked, g.spare, g.askedAt, g.since = g.bound, g.Spare, e.call.Now, 0
	}
	usable, _ := g.bound.Usable(g.Spare)
	g.Begin(e.call)
	g.bound = usable // for the error
	// A longer reply ends the script. The limit lies beyond the room, so a replica that copies less of it does so too.
	most := limits.Bytes
	g.mostRoom, g.reported = g.Room(), 0
	if g.mostRoom != 0 {
		most = min((g.mostRoom>>20+2)<<20, most)
	}
	if bounds := e.reply.Bounds; bounds.Most.Load() != most {
		bounds.Most.Store(most)
	}
}

// reportedGrowth is the growth of a script between two calls of Store.Grown.
const reportedGrowth = 4 << 20

// reportGrowth calls Store.Grown if that is due. It changes nothing that the script can see.
func (e *Engine) reportGrowth() {
	g := &e.growth
	if g.mostRoom == 0 || e.store.Grown == nil {
		return
	}
	room := g.Room()
	g.mostRoom = max(g.mostRoom, room) // the first write adds to the room
	// With this tolerance, Held does not count the values again, which would cost the script steps.
	taken := g.mostRoom - room + e.state.Held(math.MaxInt64)
	if taken >= g.reported+reportedGrowth {
		g.reported = taken
		e.store.Grown(taken)
	}
}

// endGrowth follows the run of a script. It returns the most bytes that its result may have.
func (e *Engine) endGrowth() (result int64) {
	g := &e.growth
	if result = g.Room(); result == 0 || result > 2*limits.Bytes {
		result = 2 * limits.Bytes
	}
	if !e.logged {
		g.since += g.Spent()
	}
	g.End(e.space)
	g.fault, g.mostRoom = nil, 0
	return result
}

// runWithinBound runs a call. If the script exceeds its bound, it panics: see lua.State.Spend.
func (e *Engine) runWithinBound(space *cache.Space, c *cache.Call) {
	if !e.growth.Do(space, c, e.treatments[c.Cmd.ID].cost) {
		e.growth.fault = errors.New("script ended: " + e.growth.bound.Exceeded())
		e.state.Check()
	}
	e.state.Confine(e.growth.Room())
}
