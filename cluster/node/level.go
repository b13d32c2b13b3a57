package node

import (
	"duva/cache"
	"duva/cluster/internal/level"
	"duva/config"
)

// Level is the highest level that this release knows. The level of an entry determines the effect of its commands.
const Level = level.Newest

// markedLevel is the first level whose entries state it.
const markedLevel = level.Terms

// level returns the level in force: that of the cluster, or the highest one if the node stands alone. Any goroutine may call it.
func (n *Node) level() int {
	if routes := n.shared.Routes(); routes != nil {
		return min(routes.Level, Level)
	}
	return Level
}

// streamSettingsOf returns the settings of streams in a configuration.
func streamSettingsOf(cfg *config.Config) cache.StreamSettings {
	return cache.StreamSettingsOf(cfg.StreamNodeEntries, cfg.StreamIDMPDuration, cfg.StreamIDMPMaxSize)
}
