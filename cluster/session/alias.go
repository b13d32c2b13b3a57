package session

import (
	"duva/cache"
	"duva/cluster/internal/command/rename"
)

var restoreName = []byte("restore")

// unalias turns RESTORE-ASKING, which MIGRATE of a Redis Cluster sends, into RESTORE. The alias has no row: so the ACL
// rules for RESTORE cover it, and neither the log nor a node of an older release ever sees it.
func (s *Session) unalias(args [][]byte) {
	if cache.Is(args[0], rename.RestoreAlias) && s.shared.Names.AllowsAlias() {
		args[0] = restoreName
	}
}
