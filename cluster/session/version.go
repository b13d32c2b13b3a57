package session

import "duva/cluster/level"

// Below arraysLevel, a cluster lacks the arrays of Redis 8.8, and reports an earlier version.
const (
	arraysLevel         = 13
	versionBeforeArrays = "8.6.0"
)

// ShownLevel returns the feature level whose features the server advertises. A node that doesn't know its cluster yet
// assumes the newest one, because clients remember the answer.
func (sh *Shared) ShownLevel() int {
	if routes := sh.Routes(); routes != nil && routes.Level != 0 {
		return routes.Level
	}
	return level.Newest
}

// RedisVersion returns the version of Redis that clients see. Libraries use it to enable features.
func (sh *Shared) RedisVersion() string {
	if sh.ShownLevel() < arraysLevel {
		return min(sh.Version, versionBeforeArrays)
	}
	return sh.Version
}
