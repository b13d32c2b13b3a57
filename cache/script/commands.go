package script

import "duva/cache"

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
		Traits: cache.ByDigest,
		Scope:  cache.ScopeScript, Run: run, Group: "scripting", Since: "2.6.0", Complexity: cost,
		Summary: "Runs a script that the server has, by its SHA-1 digest", Syntax: "sha1 " + parameters},
	{Name: "evalsha_ro", Flags: scriptFlags | cache.ReadOnly, CountAt: 2, KeyAccess: "RO access",
		Traits: cache.ByDigest,
		Scope:  cache.ScopeScript, Run: run, Group: "scripting", Since: "7.0.0", Complexity: cost,
		Summary: "Runs a script that the server has, by its SHA-1 digest, and that must not write", Syntax: "sha1 " + parameters},
	{Name: "fcall", Flags: scriptFlags | cache.MayReplicate, CountAt: 2, KeyAccess: "RW access update",
		Traits:   cache.CallsFunction,
		KeyNotes: anyUse + "RW and UPDATE", Scope: cache.ScopeScript, Run: run, Group: "scripting", Since: "7.0.0", Complexity: costOfFunction, Level: 3,
		Summary: "Runs a function of a library", Syntax: "function " + parameters},
	{Name: "fcall_ro", Flags: scriptFlags | cache.ReadOnly, CountAt: 2, KeyAccess: "RO access",
		Traits:   cache.CallsFunction,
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
	place := &s.rows[indexOf(of)][form]
	if row := place.Load(); row != nil {
		return row
	}
	row := *of
	row.Flags &^= cache.MayReplicate
	row.Scope, row.Handler = cache.ScopeKeys, s
	if of.Flags&cache.ReadOnly == 0 && s.flags&noWrites == 0 && !s.reads && form != Reads && form != Pure {
		row.Flags |= cache.Write
		if s.NeedsMemory() { // other scripts begin on a full server: see Engine.admitWrite
			row.Flags |= cache.DenyOOM
		}
	}
	row.Undeclared = form == Shard
	for _, cmd := range s.Commands {
		row.Traits |= cmd.ScriptLinkTraits()
	}
	if form == All || form == Pure {
		row.Scope = cache.ScopeAll
	}
	place.Store(&row)
	return &row
}

// indexOf returns the place of a command in Commands.
func indexOf(cmd *cache.Command) int {
	i := 0
	for Commands[i].Name != cmd.Name {
		i++
	}
	return i
}
