// Package auditlog decides what goes into the audit log: which commands, which of their arguments, and how many lines.
//
// A session creates a Record when it accepts or refuses an audited command, and another if the command fails. The node
// adds the client's address and writes the line. Only sessions create records of commands, so a replica that applies an
// entry of the replicated log records nothing.
package auditlog

import (
	"duva/cache"
	"duva/cluster/session/trait"
)

// Outcome says what happened to an action.
type Outcome string

// The possible outcomes.
const (
	Accepted Outcome = "accepted" // it is about to run, or has run in a script
	Refused  Outcome = "refused"  // it won't run, for example because the user has no permission
	Failed   Outcome = "failed"   // it was accepted, but ended with an error
)

// Record is one line of the audit log.
type Record struct {
	Kind
	DB      int
	Command string // the result of Show, or an HTTP request
	Error   string // an error's first word or an HTTP status; the full message may contain a secret
	Script  string // the digest of the script, or the name of the function, that issued the command
}

// Kind is the key by which records are rate-limited. Refused attempts therefore cannot crowd out an accepted command,
// and one user cannot crowd out another.
type Kind struct {
	Action  string // a command name as in COMMAND LIST, or the path of an HTTP route
	Outcome Outcome
	User    string // "" if the client has not authenticated
}

// Audited reports, for each command ID in a table, whether the command is audited.
func Audited(table *cache.Table) []bool {
	all := make([]bool, len(table.All()))
	for id, cmd := range table.All() {
		all[id] = cmd.Has(trait.Audited) || cmd.Has(cache.AllKeys) && cmd.Flags&cache.Write != 0
	}
	return all
}

// Exempt reports whether an audited command is left out of the log because these arguments make it read-only.
func Exempt(cmd *cache.Command, args [][]byte) bool {
	return cmd.Name == "ft.config" && len(args) > 1 && cache.Is(args[1], "get") ||
		cmd.Name == "acl|log" && (len(args) < 3 || !cache.Is(args[2], "reset"))
}
