package script

import (
	"slices"

	"duva/cache"
	"duva/cache/script/lua"
)

var sortCommands = []string{"sort", "sort_ro"}

// addSort records a call site that may run SORT, if the command name comes from the script's source or arguments.
func (f *facts) addSort(site lua.Site) {
	name := slices.DeleteFunc(slices.Clone(site.Argument(0)), func(form []lua.Piece) bool {
		return !slices.ContainsFunc(form, func(p lua.Piece) bool { return p.From != lua.FromAnywhere })
	})
	if (input{unknown: true}).mayBe(name, sortCommands...) {
		f.sorts = append(f.sorts, query{name: name, rest: site.ArgumentsFrom(2)})
	}
}

// SortPatterns returns the arguments that a call may pass to a SORT with BY or GET, or "*" if they are unknown. If they
// can refer to origin keys, those keys are loaded first, with the help of a dry run (see cache.Rehearsal).
//
// Only the sites that addSort recorded count. Any other SORT can only use origin keys that are cached or in KEYS.
func (in *Invocation) SortPatterns(args [][]byte) []string { return in.Script.SortPatterns(args) }

// SortPatterns is [Invocation.SortPatterns].
func (s *Script) SortPatterns(args [][]byte) (words []string) {
	for _, q := range s.facts.sorts {
		in := inputOf(args)
		if !in.mayBe(q.name, sortCommands...) || !in.mayBe(q.rest, "by", "get") {
			continue
		}
		var known bool
		if words, known = in.values(words, q.rest); !known {
			return []string{"*"}
		}
	}
	return words
}

// taggedSortLevel is the first feature level at which a sharded cluster allows SORT patterns that stay in the sorted
// key's slot.
const taggedSortLevel = 10

// deniedPatterns returns the option of a SORT that the script cannot use in a sharded cluster, or "".
func (e *Engine) deniedPatterns(cmd *cache.Command, args [][]byte) string {
	if e.call.Below(taggedSortLevel) {
		return cmd.Patterns(args)
	}
	return e.conditions.Origins.DeniedPatterns(e.space.Layout(), e.db, cmd, args)
}

// DeniedPatterns returns the SORT option that a sharded cluster with these origins refuses, or "". A sharded cluster
// never loads keys from an origin for SORT patterns.
func (o Origins) DeniedPatterns(l *cache.Layout, db int, cmd *cache.Command, args [][]byte) string {
	call := cache.Call{Cmd: cmd, Args: args, DB: db}
	for line := range records(string(o)) {
		if call.PatternsOverlap(string(line[0])) {
			return cmd.Patterns(args)
		}
	}
	return cmd.PatternsOutside(l, args)
}
