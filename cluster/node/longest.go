package node

import (
	"duva/cache"
	"duva/resp"
)

// entrySlack is more than an entry has beside a single command, without the words for origins.
const entrySlack = 1 << 10

// InParts returns short commands with the effect of a command that the servers may refuse for its length. It returns nil if the command
// is short enough, or cannot be divided. Any goroutine may call it.
func (n *Node) InParts(args [][]byte) [][][]byte {
	most := n.Config().MaxBulkLen
	if n.HasLog() {
		most = min(most, cache.MaxReplicated-entrySlack)
	}
	if int64(resp.CommandLen(args)) <= most || !cache.Partable(args) {
		return nil
	}
	return cache.InParts(args)
}
