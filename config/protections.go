package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// unsupportedProtections maps the Redis settings that protect data, and that Duva cannot honor, to the reason. Turning
// one of them on prevents startup.
var unsupportedProtections = map[string]string{
	noFailover:    "any voting replica can become the leader; remove this setting",
	"import-mode": "Duva would still expire and evict keys; remove this setting, and use IMPORT to copy keys",
}

const noFailover = "cluster-replica-no-failover"

// noteProtection records the latest value for one of unsupportedProtections.
func (l *loader) noteProtection(name string, a assignment, on bool) {
	if l.protections == nil {
		l.protections = map[string]assignment{}
	}
	if l.protections[name] = a; !on {
		delete(l.protections, name)
	}
}

// checkProtections rejects the protections that are turned on, but that Duva cannot honor. It accepts those that would
// have no effect in Redis either.
func (l *loader) checkProtections() {
	c := l.config
	for _, name := range slices.Sorted(maps.Keys(l.protections)) {
		if a := l.protections[name]; name == noFailover && !c.Member() {
			l.idle = append(l.idle, name)
		} else {
			value := cmp.Or(strings.Join(a.words, " "), "yes")
			l.faults = append(l.faults, Fault{name, value, a.source, unsupportedProtections[name]})
		}
	}
	if c.MinReplicas == 0 || c.RefusesWrites() {
		return
	}
	if lookupForeign("min-replicas-max-lag").text(c) == "0" { // in Redis, this disables min-replicas-to-write
		c.MinReplicas = 0
	} else if c.unkeptReplicas() == nil && len(c.Join) <= 2*c.MinReplicas {
		c.NoteChange("with min-replicas-to-write %d, writes fail with NOREPLICAS while a shard has fewer than %d "+
			"voting replicas; if the cluster has fewer than %d nodes, add nodes or remove the setting",
			c.MinReplicas, 2*c.MinReplicas, 2*c.MinReplicas+1)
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
