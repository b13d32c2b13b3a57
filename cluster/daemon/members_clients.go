package daemon

import (
	"regexp"
	"strings"

	"duva/cluster"
	"duva/cluster/netio"
	"duva/config"
)

var (
	// redissonChannel matches the shard channels of Redisson's locally cached maps and map caches.
	redissonChannel = regexp.MustCompile(`(?m)\}:topic$|redisson_`)

	// sentinelCalls matches the INFO commandstats line of a Sentinel command.
	sentinelCalls = regexp.MustCompile(`(?m)^cmdstat_sentinel`)
)

// noteClientChanges notes the replies that change for the client libraries of a member. The configuration does not show
// which libraries are in use, so it asks the running server.
func noteClientChanges(cfg *config.Config, stored cluster.Stored) {
	if stored.Self.Peer == "" && !cfg.InMemory() { // no member has run with this configuration
		return
	}
	ask := func(command ...string) string { return netio.AskRunning(cfg, command...) }
	if redissonChannel.MatchString(ask("PUBSUB", "SHARDCHANNELS")) &&
		strings.Contains(ask("INFO", "server"), "redis_mode:cluster") {
		cfg.NoteChange("from feature level 13, Redisson uses plain channels instead of shard channels, and instances " +
			"that differ in this don't hear each other: once the level has risen, restart all of them together")
	}
	if !cfg.Replicated && !stored.Replicated || cfg.FollowerRole == "slave" {
		return
	}
	usesSentinel := cfg.SentinelPort != 0 || sentinelCalls.MatchString(ask("INFO", "commandstats"))
	if usesSentinel && !strings.Contains(ask("CONFIG", "GET", "follower-role"), "slave") {
		cfg.NoteChange("Sentinel lists no replicas while followers report the role master, so clients read from the " +
			"leader: to read from followers, set follower-role slave on all nodes")
	}
}
