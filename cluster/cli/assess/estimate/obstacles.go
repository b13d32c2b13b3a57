package estimate

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"duva/cache"
)

var (
	// These commands are in the command table, but return an error: always, or under an LHD eviction policy.
	refusedCommands = []string{"failover"}
	refusedByLHD    = []string{"object|idletime", "object|freq"}

	// These commands usually come from tools rather than applications, so they get a note instead of being listed as
	// unsupported.
	topologyCommands = []string{"replicaof", "slaveof", "migrate", "restore-asking", "cluster|setslot"}
	// Strings built with these commands stay uncompressed.
	buildingCommands = []string{"append", "setrange", "setbit", "bitfield"}

	// Valkey's names for modules whose commands Duva supports.
	valkeyModules = []string{"json", "searchlight", "lua"}
)

// The limits in "Sizes" of .docs/reference/limits.md.
const (
	longestValue       = 512 << 20
	longestLoggedWrite = 64 << 20
)

// obstacles returns one sentence per incompatibility. table holds all of Duva's commands.
func (r *Result) obstacles(table *cache.Table) (lines []string) {
	source := r.survey.source
	list := func(format string, names []string) {
		if len(names) > 0 {
			lines = append(lines, fmt.Sprintf(format, enumerate(names)))
		}
	}
	list("Duva does not support these commands: %s.", source.commandsThat(func(name string) bool {
		return table.LookupFull([]byte(name)) == nil && !slices.Contains(topologyCommands, name)
	}))
	list("Duva has its own replication, and rejects %s.", source.commandsAmong(refusedCommands))
	list("With an LHD eviction policy, Duva rejects %s.", source.commandsAmong(refusedByLHD))
	list("Duva does not support these loaded modules: %s.", source.unsupportedModules())

	var unsupported []string
	for _, reason := range slices.Sorted(maps.Keys(r.survey.unsupported)) {
		unsupported = append(unsupported, keyCount(float64(r.survey.unsupported[reason]))+" with "+printable(reason))
	}
	list("Duva cannot store these keys, and the estimate excludes them: %s.", unsupported)

	if n := r.keysAbove(longestValue); n > 0 {
		lines = append(lines, fmt.Sprintf("Values larger than %s cannot be written (%s).",
			memory(longestValue), keyCount(n)))
	}
	if n := r.keysAbove(longestLoggedWrite); n > 0 {
		const format = "In a cluster or with appendonly, one command cannot write a value larger than %s (%s)."
		lines = append(lines, fmt.Sprintf(format, memory(longestLoggedWrite), keyCount(n)))
	}
	if source.policy != "" && !hasPolicy(source.policy) {
		lines = append(lines, fmt.Sprintf("Duva does not support the eviction policy %s.", printable(source.policy)))
	}
	return lines
}

// commandsThat returns the commands that the source has run and that satisfy match, spelled as a user would type them.
func (s *Source) commandsThat(match func(name string) bool) (names []string) {
	for _, name := range s.commands {
		if match(name) {
			names = append(names, printable(strings.ToUpper(strings.ReplaceAll(name, "|", " "))))
		}
	}
	return names
}

func (s *Source) commandsAmong(names []string) []string {
	return s.commandsThat(func(name string) bool { return slices.Contains(names, name) })
}

func (s *Source) unsupportedModules() (names []string) {
	for _, name := range s.modules {
		builtIn := func(m cache.RedisModule) bool { return strings.EqualFold(m.Name, name) }
		if !slices.Contains(valkeyModules, strings.ToLower(name)) &&
			!slices.ContainsFunc(cache.RedisModules(math.MaxInt), builtIn) {
			names = append(names, printable(name))
		}
	}
	return names
}

// keysAbove returns the estimated number of keys with a string or element that exceeds the given length, which must be
// at least LongestString.
func (r *Result) keysAbove(bytes int64) (keys float64) {
	for _, p := range r.picks {
		if p.Value.longest > bytes {
			keys += p.weight
		}
	}
	return keys
}

// enumerate joins the distinct names. It truncates a very long list and adds a count, so that the report fits on a
// screen.
func enumerate(names []string) string {
	const limit = 30
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > limit {
		names = append(names[:limit], fmt.Sprintf("and %d more", len(names)-limit))
	}
	return strings.Join(names, ", ")
}
