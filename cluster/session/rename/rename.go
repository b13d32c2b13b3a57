// Package rename implements the rename-command setting.
//
// A session maps each command's name back to the original as soon as it is parsed. The log, other nodes and ACL rules
// therefore see only the original names, and the setting can change across restarts.
//
// A script runs on all replicas, and is routed by the command names in its source, so it cannot use the new names. Nor
// can it use the original names: the ACL rules that it runs under, which are stored in the log, deny them.
package rename

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"duva/cache"
	"duva/config"
)

// Names maps the names that clients use to commands. It is immutable, and a nil *Names renames nothing.
type Names struct {
	table   *cache.Table
	renamed []renamed
	rules   string
	noAlias bool // a rename-command line renames or disables RestoreAlias
}

type renamed struct {
	cmd  *cache.Command
	own  []byte // the name in the table
	name []byte // the name that clients use; empty if the command is disabled
}

// New applies the rename-command lines in order.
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
			return nil, fmt.Errorf("rename-command %.64s: there is no such command: correct or remove the line",
				line.From)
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

// onlyInRedis lists dangerous commands that Redis configuration files disable, but that this server doesn't have. New
// ignores the lines that rename them.
var onlyInRedis = []string{"migrate", "trimslots"}

// RestoreAlias is another name for RESTORE.
const RestoreAlias = "restore-asking"

// AllowsAlias reports whether clients may use RestoreAlias. Renaming either it or RESTORE disables it.
func (n *Names) AllowsAlias() bool {
	return n == nil || !n.noAlias && !n.Hides(n.table.Lookup([]byte("restore")))
}

// Resolve maps a name sent by a client to the name in the table. It returns nil if the client sent the original name of
// a renamed or disabled command.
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

// Hides reports whether a command, or a subcommand's container, has been renamed or disabled. cmd may be nil.
func (n *Names) Hides(cmd *cache.Command) bool {
	if n == nil || cmd == nil {
		return false
	}
	container, _, _ := strings.Cut(cmd.Name, "|")
	return slices.ContainsFunc(n.renamed, func(r renamed) bool { return r.cmd.Name == container })
}

// Rules returns the ACL rules that deny the renamed commands, each preceded by a space. n must not be nil.
func (n *Names) Rules() string { return n.rules }
