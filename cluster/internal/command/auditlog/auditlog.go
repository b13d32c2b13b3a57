// Package auditlog decides what the audit log has: which commands, which of their arguments, and how many lines.
//
// A session makes a Record when it accepts or refuses such a command, and another one if the command fails. The node
// adds the client's address and writes the line. So only the client's node logs a command, and the replay of a log
// entry logs nothing.
package auditlog

import (
	"duva/cache"
	"duva/cluster/internal/command/trait"
)

// Outcome says what has become of an action.
type Outcome string

// The outcomes.
const (
	Accepted Outcome = "accepted" // it runs next, or has run in a script
	Refused  Outcome = "refused"  // it does not run, for example because the user lacks the right
	Failed   Outcome = "failed"   // it was accepted, and has ended with an error
)

// Record is one line of the audit log.
type Record struct {
	Kind
	DB      int
	Command string // the result of Show, or an HTTP request
	Error   string // only the first word or the status, because the rest may repeat a secret
	Script  string // the digest of the script, or the name of the function, that has sent the command
}

// Kind is what records must share to count against the same limit. So refused attempts cannot hide an accepted command,
// nor one user another.
type Kind struct {
	Action  string // the name of a command, as in COMMAND LIST, or the path of an HTTP route
	Outcome Outcome
	User    string // "": the client has not authenticated
}

// Audited reports for each command of a table, by its ID, whether the audit log has it.
func Audited(table *cache.Table) []bool {
	all := make([]bool, len(table.All()))
	for id, cmd := range table.All() {
		all[id] = cmd.Has(trait.Audited) || cmd.Has(cache.AllKeys) && cmd.Flags&cache.Write != 0
	}
	return all
}

// Exempt reports whether the log omits an audited command, because it only reads with these arguments.
func Exempt(cmd *cache.Command, args [][]byte) bool {
	return cmd.Name == "ft.config" && len(args) > 1 && cache.Is(args[1], "get") ||
		cmd.Name == "acl|log" && (len(args) < 3 || !cache.Is(args[2], "reset"))
}
