package driver

import (
	"regexp"
	"slices"
	"strings"

	"duva/cluster/origin"
	"duva/config"
)

// recursiveLinks is how many extra joins (links; see chain) Sync follows for a recursive query before it invalidates
// all of the origin's keys.
const recursiveLinks = 32

// chain estimates the longest path of joins (links) from a changed row to a key. It bounds the number of barriers
// (waits for earlier changes to be reported) in one ORIGIN SYNC, which may need an extra barrier for each link; see
// syncLookups.
type chain struct {
	links     int
	recursive bool // the path may have more links
}

// sqlName matches a keyword or an identifier, including the trailing dot of a qualifier.
var sqlName = regexp.MustCompile(`[\pL\pN_$]+["\x60]?\.?`)

// sqlWords returns the keywords and identifiers in sql, lowercased and unquoted. A qualifier keeps its dot, and any
// closing quote before it.
func sqlWords(sql string) []string {
	words := sqlName.FindAllString(strings.ToLower(sql), -1)
	for i := range words {
		words[i] = strings.TrimRight(words[i], "\"`")
	}
	return words
}

// chainOf estimates an origin's chain from the words in its queries and view definitions. Words in comments and strings
// count too, which only makes Sync more conservative.
func chainOf(get string, depends []config.Dependency, views string) *chain {
	words := sqlWords(get + " " + views)
	recursive := slices.Contains(words, "recursive")
	var tables []string
	for _, d := range depends {
		name := sqlWords(d.Table)
		tables = append(tables, name[max(len(name)-1, 0):]...)
		recursive = recursive || slices.Contains(sqlWords(d.Query), "recursive")
	}
	mentions, joins := 0, 0
	for _, word := range words {
		switch {
		case slices.Contains(tables, word):
			mentions++
		case word == "from" || word == "join":
			joins++
		}
	}
	links := max(len(depends), mentions, joins)
	if recursive {
		links += recursiveLinks
	}
	return &chain{links, recursive}
}

// SetViews records the definitions of the views that the origin's query reads, so that Sync allows for their joins.
func (o *Origin) SetViews(definitions string) { o.SetChain(o.Depends(), definitions) }

// SetChain is like SetViews, but takes dependencies that have not been passed to SetDepends yet.
func (o *Origin) SetChain(depends []config.Dependency, views string) {
	o.chain.Store(chainOf(o.Settings.Get, depends, views))
}

// syncLookups waits for a barrier, and repeats it if a lookup ran in the meantime. repeats counts the repetitions so
// far.
//
// A lookup also sees commits later than the change that caused it. If one of those removed the link from the changed
// row to a key, the lookup misses that key, which is only invalidated when that later commit is processed. That may
// take another lookup, one link closer to the key, so one repetition per link is enough.
func (o *Origin) syncLookups(repeats int, done func(error)) {
	before := o.lookups.Load()
	o.await(true, func(err error) {
		switch c := o.chain.Load(); {
		case err != nil || o.lookups.Load() == before:
			done(err)
		case repeats < c.links:
			o.syncLookups(repeats+1, done)
		case c.recursive:
			o.InvalidateAll(origin.ReasonRecursion)
			o.await(true, done)
		default:
			done(nil)
		}
	})
}
