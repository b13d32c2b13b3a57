package cluster

import (
	"duva/cluster/internal/nodeports"
	"duva/cluster/node"
)

// A node finds these methods of its ports by type assertions, so the compiler checks them here.
var (
	_ node.Acknowledger              = memberPort{}
	_ node.LogSyncer                 = memberPort{}
	_ nodeports.PeerLines[node.Line] = memberPort{}
	_ nodeports.Rewriter             = memberPort{}
	_ nodeports.SyncTimer            = memberPort{}
	_ nodeports.UsersOwner           = memberPort{}

	_ node.LogSyncer          = journalPort{}
	_ nodeports.EndingJournal = journalPort{}
)
