package cluster

import (
	"duva/cluster/acl"
	"duva/cluster/internal/nodeports"
	"duva/cluster/node"
	"duva/config"
)

// Package node discovers these optional interfaces through type assertions, so we check them at compile time here.
var (
	_ node.Acknowledger              = memberPort{}
	_ node.LogSyncer                 = memberPort{}
	_ nodeports.PeerLines[node.Line] = memberPort{}
	_ nodeports.Rewriter             = memberPort{}
	_ nodeports.SyncTimer            = memberPort{}

	_ nodeports.UsersOwner[*config.Config, *acl.Users] = memberPort{}

	_ node.LogSyncer          = journalPort{}
	_ nodeports.EndingJournal = journalPort{}
)
