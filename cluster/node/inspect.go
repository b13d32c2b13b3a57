package node

import (
	"maps"
	"slices"
	"strings"

	"duva/cache"
	"duva/cluster/crossnode/settings"
	"duva/cluster/session/trait"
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

// SharedSettings returns the names of the settings that CONFIG SET changes on all nodes of this node's cluster.
func (n *Node) SharedSettings() []string {
	return slices.Collect(maps.Keys(n.sharedAmong(settings.Of(n.Config()))))
}

// sharedAmong returns those values of shared settings that this kind of cluster shares.
func (n *Node) sharedAmong(values settings.Values) settings.Values {
	switch {
	case n.sharesAllSettings():
		return values
	case n.ports.Settings != nil && n.layout.HasHome():
		return values.Sharded()
	}
	return nil
}

// PeersFrom returns the peer addresses of the connected members, or none if the cluster is below the given level.
func (n *Node) PeersFrom(level int) []string {
	if routes := n.shared.Routes(); routes != nil && routes.Level >= level {
		return routes.Peers
	}
	return nil
}
