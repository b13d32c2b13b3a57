package config

import (
	"slices"
	"strings"
)

// ignoredProtections maps unsupported Redis settings that protect data to the consequence of ignoring them. These
// settings must not prevent startup, because servers from earlier releases run with them.
var ignoredProtections = map[string]string{
	"cluster-replica-no-failover": "any voting replica can become the leader: remove this setting",
	"import-mode":                 "keys still expire and are evicted: remove this setting, and use IMPORT",
}

// skipUnkeptReplicas resets a min-replicas-to-write that CONFIG SET would reject. It warns unless min-replicas-max-lag
// is 0, which disables the setting in Redis too.
func (l *loader) skipUnkeptReplicas() {
	for _, f := range l.config.unkeptReplicas() {
		l.config.MinReplicas = 0
		if lookupForeign("min-replicas-max-lag").text(l.config) != "0" {
			l.warn("ignoring %s (%s): %s", f.Setting, l.given[lookup(f.Setting)], f.Problem)
		}
	}
}

// shutdownWords drops the shutdown-on-sigint and shutdown-on-sigterm options that have no effect in Duva, where a node
// always hands over its shards, and keeps running if it cannot save.
func shutdownWords(words []string) []string {
	words = slices.DeleteFunc(strings.Fields(strings.ToLower(strings.Join(words, " "))), func(word string) bool {
		return slices.Contains([]string{"default", "now", "force", "safe", "failover"}, word)
	})
	if len(words) == 0 {
		return []string{"default"}
	}
	return words
}
