package script

import (
	"duva/cache"
	"duva/resp"
)

const (
	scriptFlags    = cache.NoScript | cache.Stale | cache.SkipMonitor | cache.NoMandatoryKeys | cache.MovableKeys
	cost           = "Depends on the script that is executed."
	costOfFunction = "Depends on the function that is executed."
	parameters     = "numkeys [key [key ...]] [arg [arg ...]]"
	anyUse         = "We cannot tell how the keys will be used so we assume the worst, "
)

// Commands are the commands that run scripts. The session runs them with [Script.Row].
var Commands = []cache.Command{
	{Name: "eval", Level: 3, Flags: scriptFlags | cache.MayReplicate, CountAt: 2, KeyAccess: "RW access update",
		KeyNotes: anyUse + "RW and UPDATE", Scope: cache.ScopeScript, Run: run, Group: "scripting", Since: "2.6.0", Complexity: cost,
		Summary: "Runs a script in Lua", Syntax: "script " + parameters},
	{Name: "eval_ro", Flags: scriptFlags | cache.ReadOnly, CountAt: 2, KeyAccess: "RO access",
		KeyNotes: anyUse + "RO and ACCESS", Scope: cache.ScopeScript, Run: run, Group: "scripting", Since: "7.0.0", Complexity: cost,
		Summary: "Runs a script in Lua that must not write", Syntax: "script " + parameters},
	{Name: "evalsha", Level: 3, Flags: scriptFlags | cache.MayReplicate, CountAt: 2, KeyAccess: "RW access update",
		Scope: cache.ScopeScript, Run: run, Group: "scripting", Since: "2.6.0", Complexity: cost,
		Summary: "Runs a script that the server has, by its SHA-1 digest", Syntax: "sha1 " + parameters},
	{Name: "evalsha_ro", Flags: scriptFlags | cache.ReadOnly, CountAt: 2, KeyAccess: "RO access",
		Scope: cache.ScopeScript, Run: run, Group: "scripting", Since: "7.0.0", Complexity: cost,
		Summary: "Runs a script that the server has, by its SHA-1 digest, and that must not write", Syntax: "sha1 " + parameters},
	{Name: "fcall", Flags: scriptFlags | cache.MayReplicate, CountAt: 2, KeyAccess: "RW access update",
		KeyNotes: anyUse + "RW and UPDATE", Scope: cache.ScopeScript, Run: run, Group: "scripting", Since: "7.0.0", Complexity: costOfFunction, Level: 3,
		Summary: "Runs a function of a library", Syntax: "function " + parameters},
	{Name: "fcall_ro", Flags: scriptFlags | cache.ReadOnly, CountAt: 2, KeyAccess: "RO access",
		KeyNotes: anyUse + "RO and ACCESS", Scope: cache.ScopeScript, Run: run, Group: "scripting", Since: "7.0.0", Complexity: costOfFunction, Level: 3,
		Summary: "Runs a function of a library that must not write", Syntax: "function " + parameters},
}

// Form says which keys a script uses. It determines the row that a session runs instead of one of the Commands.
type Form int

const (
	Reads  Form = iota // it only reads the keys of its arguments
	Writes             // it uses only the keys of its arguments
	Shard              // it may use all keys in the shard of its first key, in a cluster
	All                // it may use all keys of a server that stands alone
	Pure               // it uses no keys, in a cluster
	forms
)

// Row returns the row with which a command of a table runs the script. It counts as the command itself in the statistics.
func (s *Script) Row(of *cache.Command, form Form) *cache.Command {
	which := 0
	for Commands[which].Name != of.Name {
		which++
	}
	place := &s.rows[which][form]
	if row := place.Load(); row != nil {
		return row
	}
	row := *of
	row.Flags &^= cache.MayReplicate
	row.Scope, row.Handler = cache.ScopeKeys, s
	if of.Flags&cache.ReadOnly == 0 && s.flags&noWrites == 0 && form != Reads && form != Pure {
		row.Flags |= cache.Write
		if s.Grows {
			row.Flags |= cache.DenyOOM
		}
	}
	row.Undeclared = form == Shard
	if form == All || form == Pure {
		row.Scope = cache.ScopeAll
	}
	place.Store(&row)
	return &row
}

// own has the commands that scripts may call although the cache does not run them.
var own = map[string]func(e *Engine, args [][]byte, out *resp.Reply){
	"ping":    ping,
	"echo":    func(_ *Engine, args [][]byte, out *resp.Reply) { out.Bulk(args[1]) },
	"time":    timeNow,
	"select":  selectDB,
	"publish": publish,
}

func ping(_ *Engine, args [][]byte, out *resp.Reply) {
	switch len(args) {
	case 1:
		out.Simple("PONG")
	case 2:
		out.Bulk(args[1])
	default:
		out.Error("ERR wrong number of arguments for 'ping' command")
	}
}

// timeNow returns the time of the script, which stands still while it runs.
func timeNow(e *Engine, _ [][]byte, out *resp.Reply) {
	out.Array(2)
	out.BulkInt(int64(e.call.Now) / 1000)
	out.BulkInt(int64(e.call.Now) % 1000 * 1000)
}

func selectDB(e *Engine, args [][]byte, out *resp.Reply) {
	db, ok := cache.ParseInt(args[1])
	switch {
	case !ok:
		out.Error(cache.ErrNotInteger)
	case db < 0 || db >= int64(e.space.Layout().Databases) || db > 0 && e.bounded:
		out.Error("ERR DB index is out of range")
	default:
		e.db = int(db)
		out.OK()
	}
}

// publish sends a message when the script has ended. The reply cannot count the subscribers, because replicas would not agree.
func publish(e *Engine, args [][]byte, out *resp.Reply) {
	e.space.Message(e.call, string(args[1]), string(args[2]))
	out.Int(0)
}
