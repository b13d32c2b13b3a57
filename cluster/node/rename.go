package node

import (
	"duva/cache"
	"duva/cluster/internal/command/rename"
	"duva/config"
)

// mustRename returns the names of the commands for settings that LoadUsers has accepted.
func mustRename(cfg *config.Config) *rename.Names {
	names, err := rename.New(catalog.Table, cfg.Renames)
	if err != nil {
		panic("node: " + err.Error())
	}
	return names
}

// findSent returns the row of a command as a client has sent it, or nil.
func (n *Node) findSent(args [][]byte) *cache.Command {
	if name := n.shared.Names.Resolve(args[0]); name != nil { // otherwise another node may still know the command
		args = append([][]byte{name}, args[1:]...)
	}
	return n.shared.Table.Find(args)
}
