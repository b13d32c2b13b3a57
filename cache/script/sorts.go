package script

import (
	"slices"

	"duva/cache"
	"duva/cache/lua"
)

var sortCommands = []string{"sort", "sort_ro"}

// addSort notes a site that may run SORT by a name from the text or the arguments of the script.
func (f *facts) addSort(site lua.Site) {
	name := slices.DeleteFunc(slices.Clone(site.Argument(0)), func(form []lua.Piece) bool {
		return !slices.ContainsFunc(form, func(p lua.Piece) bool { return p.From != lua.FromAnywhere })
	})
	if (input{unknown: true}).mayBe(name, sortCommands...) {
		f.sorts = append(f.sorts, query{name: name, rest: site.ArgumentsFrom(2)})
	}
}

// SortPatterns returns the words that a call of the script may pass to SORT with BY or GET at such a site. If they name
// keys of origins, it needs a cache.Rehearsal. Any other SORT can use only those keys of origins that are cached or in
// KEYS, like other commands.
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

// taggedSortLevel is the first level on which a sharded cluster allows patterns of SORT in the slot of its key.
const taggedSortLevel = 10

// deniedPatterns returns the option of a SORT that the script cannot use in a sharded cluster, or "".
func (e *Engine) deniedPatterns(cmd *cache.Command, args [][]byte) string {
	if e.call.Below(taggedSortLevel) {
		return cmd.Patterns(args)
	}
	return e.conditions.Origins.DeniedPatterns(e.space.Layout(), e.db, cmd, args)
}

// DeniedPatterns returns the option of a SORT that a sharded cluster with these origins refuses, or "". Such a cluster
// loads no keys for patterns.
func (o Origins) DeniedPatterns(l *cache.Layout, db int, cmd *cache.Command, args [][]byte) string {
	call := cache.Call{Cmd: cmd, Args: args, DB: db}
	for line := range records(string(o)) {
		if call.PatternsOverlap(string(line[0])) {
			return cmd.Patterns(args)
		}
	}
	return cmd.PatternsOutside(l, args)
}
