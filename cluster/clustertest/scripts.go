package clustertest

import (
	"slices"
	"strings"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// form is the way in which a client sends its present command: as it is, or as a script that runs it.
type form struct {
	eval   []string // nil: as it is
	digest bool     // the client sends only the digest of the script
	multi  bool     // ... in a transaction of its own

	behind [][]string // the client sends a transaction, with these commands behind its own
}

// scriptsWrite reports whether clients send scripts that write. Scripts cannot write on servers with origins.
func (w *World) scriptsWrite() bool {
	return w.Plan.Scripts && w.rows == nil && w.behind == nil && w.through == nil
}

// incrementText does the work of an incrementer's transaction. One of its keys is not in KEYS.
const incrementText = "redis.call('INCR', KEYS[1]) return redis.call('INCR', '{' .. KEYS[1] .. '}count')"

// packText changes a list in a way that depends on random numbers, the order of a table and the time. Some runs end with an error, and
// their changes remain.
const packText = `
for i = 1, math.random(9) do redis.call('RPUSH', KEYS[1], math.random(400)) end
local times = {}
for _, v in ipairs(redis.call('LRANGE', KEYS[1], 0, -1)) do times[v] = (times[v] or 0) + 1 end
local other = '{' .. KEYS[1] .. '}other'
for v, n in pairs(times) do
	if n % 2 == 0 then redis.call('LPUSH', other, v) end
end
redis.call('LTRIM', other, 0, 200)
redis.call('RPUSH', KEYS[1], redis.call('TIME')[2])
if ARGV[1] == '7' then error('half done') end
return redis.call('LLEN', other)`

// drawForm draws the form of a command.
func (c *client) drawForm(args []string) (f form) {
	w := c.w
	if b, ok := c.script.(*banker); ok {
		return form{behind: b.behind}
	}
	if d, ok := c.script.(*documenter); ok && d.behind != nil {
		return form{behind: d.behind}
	}
	if !w.Plan.Scripts || !w.OneIn(3) {
		return f
	}
	if _, reads := c.script.(*consumer); reads { // a script does not wait for entries
		return f
	}
	if _, exact := c.script.(*private); exact && !nodetest.Exact(args) {
		return f
	}
	f = form{eval: nodetest.AsScript(args, w.OneIn(2)), digest: w.OneIn(2), multi: w.OneIn(4)}
	if !w.scriptsWrite() || args[0] == "OBJECT" { // its reply may differ between replicas
		if f.eval = nodetest.AsScript(args, true); f.eval == nil || f.eval[0] != "EVAL_RO" {
			return form{}
		}
	}
	return f
}

// sendForm sends the client's command in its form.
func (l *line) sendForm() {
	f, args := l.c.form, l.c.args
	if f.eval != nil {
		args = f.eval
		if f.digest {
			args = nodetest.ByDigest(args)
		}
	}
	commands := [][]string{args}
	if f.behind != nil || f.eval != nil && f.multi {
		commands = slices.Concat([][]string{{"MULTI"}, args}, f.behind, [][]string{{"EXEC"}})
		l.parts, l.refusal = len(commands), ""
	}
	l.line.SendCommands(commands...)
}

// unwrap receives the replies to MULTI, a script and EXEC. It returns that of the script at the end.
func (l *line) unwrap(r nodetest.Reply) (_ nodetest.Reply, complete bool) {
	if l.parts == 0 {
		return r, true
	}
	l.parts--
	switch failed := r.Raw[0] == '-'; {
	case l.parts > 0:
		if failed && l.refusal == "" {
			l.refusal = string(r.Raw)
		}
		return r, false
	case failed:
		if l.refusal == "" {
			l.refusal = strings.Replace(string(r.Raw), "EXECABORT Transaction discarded because of: ", "", 1)
		}
		r.Raw = []byte(l.refusal)
		r.Value, _, _ = resp.Decode(r.Raw)
	default:
		r.Value = r.List[0]
		r.Raw = []byte(strings.TrimPrefix(string(r.Raw), "*1\r\n"))
	}
	return r, true
}
