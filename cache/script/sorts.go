package script

import (
	"slices"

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

// Sorts reports whether a call of the script may run SORT with a wanted pattern at such a site. It then needs a
// cache.Rehearsal. Any other SORT can use only those keys of origins that are cached or in KEYS, like other commands.
func (s *Script) Sorts(args [][]byte, wanted func(pattern []byte) bool) bool {
	return slices.ContainsFunc(s.facts.sorts, func(q query) bool {
		in := inputOf(args)
		if !in.mayBe(q.name, sortCommands...) || !in.mayBe(q.rest, "by", "get") {
			return false
		}
		words, known := in.values(nil, q.rest)
		if !known {
			words = []string{"*"}
		}
		return slices.ContainsFunc(words, func(word string) bool { return wanted([]byte(word)) })
	})
}

// Sorts is [Script.Sorts].
func (in *Invocation) Sorts(args [][]byte, wanted func(pattern []byte) bool) bool {
	return in.Script.Sorts(args, wanted)
}
