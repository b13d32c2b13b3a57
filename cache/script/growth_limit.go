package script

import (
	"errors"
	"regexp"

	"duva/cache"
	"duva/cache/lua"
	"duva/resp"
)

// growth limits the memory of the running script.
type growth struct {
	cache.Gain
	bound cache.Mebibytes // 0: it has none
	fault error           // ends the script; nil: it is within its bound

	// The last answers of Store.Bound and Store.Spare, the time of their calls, and the work of the scripts since.
	asked   cache.Mebibytes
	spare   cache.Mebibytes
	askedAt cache.Millis
	since   int64
}

// errCeiling is the error for the first write of a producer: see cache.Gain.Refuses.
const errCeiling = "OOM command not allowed: the keys fill the memory of the server, so scripts cannot add data. " +
	"Delete keys, set maxmemory, or give the server more memory."

// askWork is the work of scripts without a log after which Store.Bound is asked again, even within a millisecond.
const askWork = 100_000

func (g *growth) start(e *Engine) {
	g.Spend, g.Held = e.spender, e.state.Held
	g.Bound = func() cache.Mebibytes { return g.bound }
	g.Spent = func() int64 { return (limits.Steps*lua.Step - e.state.Left()) / int64(lua.Step/stepWork) }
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
	if room := g.Room(); room != 0 {
		most = min((room>>20+2)<<20, most)
	}
	if bounds := e.reply.Bounds; bounds.Most.Load() != most {
		bounds.Most.Store(most)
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
	g.fault = nil
	return result
}

// fillingWords matches the text of a script that may fill a queue, or repeat its writes. It decides how an entry is
// applied, so it cannot use the facts of the script, and a change needs a new level.
var fillingWords = regexp.MustCompile(`(?i)\b([lr]pushx?|[sxz]add|for|while|repeat|function)\b`)

// prose matches the comments and strings of Lua, whose words must not count. Its first group is a string of a single
// word, which may name a command.
var prose = regexp.MustCompile(`('\w+'|"\w+")|'(\\.|[^'\\])*'|"(\\.|[^"\\])*"|--(\[=*\[(?s:.*?)\]=*\]|.*)`)

// passesCeiling reports whether the running script may write although it begins like a producer. Locks, sessions and
// rate limiters begin so too, but add no more than a few commands, which the ceiling does not refuse either. In a
// transaction, a refusal means that the earlier scripts have used up the bound.
func (e *Engine) passesCeiling() bool {
	s := e.script
	if s.flags&allowOOM != 0 {
		return true
	}
	return !e.call.InTxn && s.library == nil && !fillingWords.Match(prose.ReplaceAll(s.Text, []byte(" $1")))
}

// RunsAway reports false.
//
// Deprecated: No script is refused because of its earlier calls. Without memory, all producers are refused.
func (s *Script) RunsAway(cache.Mebibytes) bool { return false }

// runWithinBound runs a call. If the script exceeds its bound, it panics: see lua.State.Spend.
func (e *Engine) runWithinBound(space *cache.Space, c *cache.Call) {
	if cap(e.flat) > resp.PieceBytes { // the Gain counts only the buffers of the last reply
		e.flat = nil
	}
	if !e.growth.Do(space, c, e.treatments[c.Cmd.ID].cost) {
		e.growth.fault = errors.New("script ended: " + e.growth.bound.Exceeded())
		e.state.Check()
	}
	e.state.Confine(e.growth.Room())
}
