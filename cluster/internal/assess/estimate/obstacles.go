package estimate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"duva/cache"
)

var (
	// The table has these commands, but they return an error.
	refusedCommands = []string{"failover"}
	refusedByLHD    = []string{"object|idletime", "object|freq"}

	// Duva lacks or refuses these commands too, but they hardly ever come from an application.
	topologyCommands = []string{"replicaof", "slaveof", "migrate", "restore-asking", "cluster|setslot"}
	// The strings that these commands build stay raw.
	buildingCommands = []string{"append", "setrange", "setbit", "bitfield"}

	// Duva has the commands of these modules, except for vectorset. Each Redis 8 has that one, so only its keys and its
	// commands say that it is in use.
	harmlessModules = []string{"rejson", "json", "search", "searchlight", "bf", "lua", "vectorset"}
)

// The limits in "Sizes" of .docs/reference/limits.md.
const (
	longestValue       = 512 << 20
	longestLoggedWrite = 64 << 20
)

// obstacles returns a sentence for each thing that would not work. table has all commands of a server.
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
	list("Duva does not support these loaded modules: %s.", source.lackedModules())

	var lacked []string
	for _, reason := range slices.Sorted(maps.Keys(r.survey.lacked)) {
		lacked = append(lacked, keyCount(float64(r.survey.lacked[reason]))+" with "+printable(reason))
	}
	list("Duva cannot store these keys, and the estimate excludes them: %s.", lacked)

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

// commandsThat returns some of the commands that the source has run, as a user writes them.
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

func (s *Source) lackedModules() (names []string) {
	for _, name := range s.modules {
		if !slices.Contains(harmlessModules, strings.ToLower(name)) {
			names = append(names, printable(name))
		}
	}
	return names
}

// keysAbove returns the number of keys with a string or an element of more than some bytes.
func (r *Result) keysAbove(bytes int64) (keys float64) {
	for _, p := range r.picks {
		if p.Value.longest > bytes {
			keys += p.weight
		}
	}
	return keys
}

// enumerate joins the different names. Of very many it counts the last ones, so that the report fits a screen.
func enumerate(names []string) string {
	const most = 30
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > most {
		names = append(names[:most], fmt.Sprintf("and %d more", len(names)-most))
	}
	return strings.Join(names, ", ")
}
