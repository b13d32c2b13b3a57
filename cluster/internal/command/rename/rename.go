// Package rename implements the setting rename-command.
//
// A session replaces the name of each command as soon as it is parsed. So the log, other nodes and ACL rules know only
// the usual names, and the setting may change at a restart.
//
// A script runs on all replicas, and is routed by the names in its text. So it knows no new names, and its ACL rules,
// which the log has, deny the old ones.
package rename

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"duva/cache"
	"duva/config"
)

// Names are the names under which clients know the commands. They are immutable, and nil renames nothing.
type Names struct {
	table   *cache.Table
	renamed []renamed
	rules   string
	noAlias bool // a line names RestoreAlias
}

type renamed struct {
	cmd  *cache.Command
	own  []byte // the name in the table
	name []byte // for clients; empty: there is none
}

// New applies the lines of the setting in their order.
func New(table *cache.Table, lines []config.Rename) (*Names, error) {
	if len(lines) == 0 {
		return nil, nil
	}
	n := &Names{table: table}
	for _, line := range lines {
		cmd := table.Lookup(n.Resolve([]byte(line.From)))
		switch {
		case cmd == nil && strings.EqualFold(line.From, RestoreAlias):
			n.noAlias = true
			continue
		case cmd == nil && slices.Contains(onlyInRedis, strings.ToLower(line.From)):
			continue
		case cmd == nil:
			return nil, fmt.Errorf("rename-command %.64s: there is no such command: correct or remove the line", line.From)
		case table.Lookup(n.Resolve([]byte(line.To))) != nil && !strings.EqualFold(line.From, line.To):
			return nil, fmt.Errorf("rename-command %.64s: another command has the new name already", line.From)
		}
		n.renamed = slices.DeleteFunc(n.renamed, func(r renamed) bool { return r.cmd == cmd })
		if !strings.EqualFold(line.To, cmd.Name) {
			n.renamed = append(n.renamed, renamed{cmd, []byte(cmd.Name), []byte(line.To)})
		}
	}
	for _, r := range n.renamed {
		n.rules += " -" + r.cmd.Name
	}
	return n, nil
}

// onlyInRedis are dangerous commands that files of Redis disable, and that this server does not have.
var onlyInRedis = []string{"migrate", "trimslots"}

// RestoreAlias is a second name of RESTORE.
const RestoreAlias = "restore-asking"

// AllowsAlias reports whether clients may use RestoreAlias. A line for either name disables it.
func (n *Names) AllowsAlias() bool {
	return n == nil || !n.noAlias && !n.Hides(n.table.Lookup([]byte("restore")))
}

// Resolve returns the name in the table for one that a client has sent, or nil if that command has another name now.
func (n *Names) Resolve(name []byte) []byte {
	if n == nil || len(name) == 0 {
		return name
	}
	for _, r := range n.renamed {
		if bytes.EqualFold(name, r.name) {
			return r.own
		}
	}
	if n.Hides(n.table.Lookup(name)) {
		return nil
	}
	return name
}

// Hides reports whether a command, or the container of a subcommand, has lost its own name. cmd may be nil.
func (n *Names) Hides(cmd *cache.Command) bool {
	if n == nil || cmd == nil {
		return false
	}
	container, _, _ := strings.Cut(cmd.Name, "|")
	return slices.ContainsFunc(n.renamed, func(r renamed) bool { return r.cmd.Name == container })
}

// Rules returns the ACL rules that deny the renamed commands, each after a blank.
func (n *Names) Rules() string { return n.rules }
