package node

import (
	"strings"

	"duva/cache"
	"duva/cluster/internal/command/trait"
)

// Changes returns the name and the first key of a command that may change keys, other clients or the server. For others it returns
// "": they read, or only concern their own connection. That includes commands that do not exist, because they get an error.
func (n *Node) Changes(args [][]byte) string {
	cmd := n.findSent(args)
	switch {
	case cmd == nil, cmd.Flags&cache.ReadOnly != 0, concernsConnection(cmd), cmd.Has(trait.Inspects),
		strings.HasSuffix(cmd.Name, "|help"):
		return ""
	case !cmd.AllowsArity(len(args)):
		return cmd.Name
	}
	if keys, _ := cmd.CountKeys(args); keys > 0 {
		return cmd.Name + " " + string(args[cmd.KeyAt(args, 0)])
	}
	return cmd.Name
}

// concernsConnection reports whether a command concerns only its own connection. The session runs SCRIPT too, but all clients share the scripts.
func concernsConnection(cmd *cache.Command) bool {
	return cmd.Scope == cache.ScopeSession && !strings.HasPrefix(cmd.Name, "script|")
}

// Converses reports whether a command has other replies than a single one, or messages after it. A client that sends a command and
// reads the reply cannot use it.
func (n *Node) Converses(args [][]byte) bool {
	cmd := n.findSent(args)
	return cmd != nil && cmd.Has(trait.Converses)
}
