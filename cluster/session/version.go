package session

import "duva/cluster/internal/level"

// A cluster has the commands of Shared.Version from level.Redis8 on. Below it, clients see the version that the earlier releases
// report: libraries choose their commands by it, and those that the cluster refuses would fail.
const earlierVersion = "7.4.0"

// Announced returns the version of Redis that clients see at present. Any goroutine may call it.
func (sh *Shared) Announced() string {
	if routes := sh.Routes(); routes != nil && routes.Level < level.Redis8 {
		return earlierVersion
	}
	return sh.Version
}
