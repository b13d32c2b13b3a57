package commandgen

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
)

// moves has ways in which a script moves n elements from the key "from" to the key "to", by the group of the source.
// put adds one element to the destination.
var moves = map[string][]string{
	"list": {
		`for i = 1, n do put(call('LPOP', 'from')) end`,
		`each(call('RPOP', 'from', n))`,
		`for i = 1, n do call('LMOVE', 'from', 'other', 'LEFT', 'RIGHT') end`,
		`local all = call('LRANGE', 'from', 0, n - 1) call('LTRIM', 'from', n, -1) each(all)`,
		`each(call('LRANGE', 'from', 0, n - 1)) call('LTRIM', 'from', n, -1)`,
		`local all = call('LRANGE', 'from', 0, -1) call('UNLINK', 'from') each(all)`,
	},
	"sorted-set": {
		`for i = 1, n do put(call('ZPOPMIN', 'from')[1]) end`,
		`local all = call('ZRANGE', 'from', 0, n - 1) call('ZREMRANGEBYRANK', 'from', 0, n - 1) each(all)`,
		`for _, e in ipairs(call('ZRANGE', 'from', 0, n - 1)) do put(e) call('ZREM', 'from', e) end`,
		`call('ZUNIONSTORE', 'from', 1, 'from') call('RENAME', 'from', 'other')`,
	},
	"set": {
		`each(call('SPOP', 'from', n))`,
		`for _, e in ipairs(call('SRANDMEMBER', 'from', n)) do call('SMOVE', 'from', 'other', e) end`,
	},
	"hash": {
		`for _, f in ipairs(call('HKEYS', 'from')) do put(call('HGETDEL', 'from', 'FIELDS', 1, f)[1]) end`,
		`local all = call('HVALS', 'from') call('DEL', 'from') each(all)`,
	},
	"stream": {
		`for _, e in ipairs(call('XRANGE', 'from', '-', '+')) do put(e[2][2]) call('XDEL', 'from', e[1]) end`,
	},
	"string": {
		`put(call('GETDEL', 'from'))`,
		`local text = call('GET', 'from') call('SET', 'from', '') put(text)`,
	},
}

// mover returns a script that moves data, between random commands that remove some.
func (g *Generator) mover() Command {
	put := g.pick(`'RPUSH', 'to', e`, `'ZADD', 'to', 1, e`, `'SADD', 'to', e`, `'HSET', 'to', e, 1`,
		`'XADD', 'to', '*', 'job', e`)
	text := `local call, n = redis.call, ` + itoa(g.pick(g.size, 1+g.skewed(g.size))) + `
		local function put(e) if e then call(` + put + `) end end
		local function each(all) for _, e in ipairs(all or {}) do put(e) end end
		local function remove() redis.pcall(unpack(ARGV)) end `
	steps := []string{g.pick(moves[g.group]...), "remove()"}
	g.rand.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	return append(Command{"eval", text + strings.Join(steps, " ") + " return 1", "0"}, g.removal()...)
}

// removal returns a command of the present group that removes data from the key "spare".
func (g *Generator) removal() Command {
	for {
		r := g.pick(rows()...)
		if r.Group != g.group && !r.Has(cache.Deletes) || r.Flags&cache.DenyOOM != 0 || r.FirstKey != 1 ||
			!strings.Contains(r.KeyAccess, "delete") {
			continue
		}
		if c := g.command(r); len(c) > 1 && len(c) < 1000 {
			c[1] = "spare"
			return c
		}
	}
}

// The values are larger than the bound. One reply still fits into the reserve: it is in memory twice, and a script
// for which that would kill the process has to be ended.
func TestAScriptThatMovesOrRemovesDataIsNeverEndedAfterAWrite(t *testing.T) {
	rounds, finished := simtest.Rounds(150), 0
	for seed := range uint64(rounds) {
		g, r := New(seed), newReplica(1)
		g.now, g.textEvery, g.length = startTime, 1, g.pick(20_000, 3<<20, 5<<20)
		g.group = g.pick("list", "list", "list", "sorted-set", "sorted-set", "set", "hash", "stream", "string")
		g.suffix = g.bytes(g.pick(200, 1000, 6000, 20_000))
		g.size = min(max(g.length/len(g.suffix), 2), 10_000) // later elements would add megabytes to the length
		for _, c := range append(g.fill("from"), g.fill("spare")...) {
			r.do(0, c...)
		}
		eval, changes := g.mover(), r.space.Changes()
		b := r.entry([]Command{eval})
		b.First.Bound, b.First.Spare = g.pick[cache.Mebibytes](1, 1, 2, 3, 8), g.pick[cache.Mebibytes](0, 0, 20)
		b.Known = true
		if reply := r.run(b)[0]; reply == ":1" {
			finished++
		} else {
			require.Regexp(t, "script ended", reply, "seed %d: %s", seed, eval[1])
			require.Equal(t, changes, r.space.Changes(), "seed %d: %s: %s", seed, eval[1], reply)
		}
	}
	assert.Greater(t, finished, rounds*8/10)
}
