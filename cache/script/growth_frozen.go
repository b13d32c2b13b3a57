package script

import (
	"regexp"

	"duva/cache"
)

// This file applies only to level 9 log entries. Stored logs depend on its decisions, so they must never change.

// errCeiling is the error for the first write of a script that looks like a queue producer; see cache.Gain.Refuses.
const errCeiling = "OOM command not allowed: the keys fill the memory of the server, so scripts cannot add data. " +
	"Delete keys, set maxmemory, or give the server more memory."

// fillingWords matches the text of a script that may fill a queue, or repeat its writes.
var fillingWords = regexp.MustCompile(`(?i)\b([lr]pushx?|[sxz]add|for|while|repeat|function)\b`)

// commentsAndStrings matches Lua comments and string literals, so that fillingWords can ignore them. Its first group
// captures single-word strings, which are kept because they may be command names.
var commentsAndStrings = regexp.MustCompile(`('\w+'|"\w+")|'(\\.|[^'\\])*'|"(\\.|[^"\\])*"|--(\[=*\[(?s:.*?)\]=*\]|.*)`)

// passesCeiling reports whether the running script may write even though it starts like a producer. Locks, sessions and
// rate limiters start that way too, but add only as much as a few plain commands, which the memory ceiling would not
// refuse either. In a transaction, a refusal means that earlier scripts have used up the bound.
func (e *Engine) passesCeiling() bool {
	s := e.script
	if s.flags&allowOOM != 0 {
		return true
	}
	return !e.call.InTxn && s.library == nil && !fillingWords.Match(commentsAndStrings.ReplaceAll(s.Text, []byte(" $1")))
}

// RunsAway always returns false.
//
// Deprecated: No script is refused because of its earlier calls.
func (s *Script) RunsAway(cache.Mebibytes) bool { return false }
