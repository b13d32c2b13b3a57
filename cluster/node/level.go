package node

import (
	"errors"

	"duva/cache"
	"duva/cluster/internal/commit/entry"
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

// LevelOf returns the level that a log entry states, even if this release does not know it, or 0 if it states none.
func LevelOf(data []byte) int { return entry.HeaderOf(data).Level }

// auxLevel is the name of the field with the level of a snapshot. It precedes all data.
const auxLevel = "duva-level"

// termsOf returns the terms of an entry at a level, by the settings.
func termsOf(cfg *config.Config, at int) entry.Header {
	return entry.Header{
		Level:   at,
		Streams: cache.StreamSettingsOf(cfg.StreamNodeEntries, cfg.StreamIDMPDuration, cfg.StreamIDMPMaxSize),
		Bloom:   cache.BloomDefaultsOf(cfg.BloomErrorRate, cfg.BloomCapacity),
	}
}

// checkLevelOf returns an error for a change of the settings that would have no effect at the cluster's level.
func (n *Node) checkLevelOf(next *config.Config) error {
	if n.level() < level.BloomDefaults && termsOf(next, Level).Bloom != termsOf(n.Config(), Level).Bloom {
		return errors.New("CONFIG SET failed - bf-error-rate and bf-initial-size need cluster level 6: " +
			"upgrade all nodes, and send CLUSTER LEVEL 6")
	}
	return nil
}
