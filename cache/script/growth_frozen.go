package script

import (
	"regexp"

	"duva/cache"
)

// Only log entries of level 9 reach this file. Stored logs depend on its decisions, so these never change.

// errCeiling is the error for the first write of a producer: see cache.Gain.Refuses.
const errCeiling = "OOM command not allowed: the keys fill the memory of the server, so scripts cannot add data. " +
	"Delete keys, set maxmemory, or give the server more memory."

// fillingWords matches the text of a script that may fill a queue, or repeat its writes.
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
// Deprecated: No script is refused because of its earlier calls.
func (s *Script) RunsAway(cache.Mebibytes) bool { return false }
