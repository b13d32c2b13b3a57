package driver

import (
	"regexp"
	"slices"
	"strings"

	"duva/cluster/internal/origincache/freshness"
	"duva/config"
)

// recursiveLinks is the number of further links that a Sync follows for a recursive query. Beyond it, all keys of the
// line count as changed.
const recursiveLinks = 32

// chain bounds the barriers of one ORIGIN SYNC. If the query of a line joins tables, the lookup for a changed row may
// miss a key because a later commit has changed the next link, so Sync passes a further barrier for each link: see
// syncLookups. A chain describes the longest path from a row to a key, along the rows that the query joins.
type chain struct {
	links     int
	recursive bool // the path may have more links
}

// sqlName matches a keyword or a name, with the point that makes it a qualifier.
var sqlName = regexp.MustCompile(`[\pL\pN_$]+["\x60]?\.?`)

// sqlWords returns the keywords and names in SQL in lower case, without quotes. Qualifiers end with a point.
func sqlWords(sql string) []string {
	words := sqlName.FindAllString(strings.ToLower(sql), -1)
	for i := range words {
		words[i] = strings.TrimRight(words[i], "\"`")
	}
	return words
}

// chainOf estimates the chain of a line from the words of its queries, and of the definitions of their views. A word
// in a comment or a string counts too, which only makes a Sync more careful.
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

// SetViews passes the definitions of the views that the query of the line reads, whose joins concern Sync.
func (o *Origin) SetViews(definitions string) { o.SetChain(o.Depends(), definitions) }

// SetChain is SetViews for dependencies that are about to be put in force.
func (o *Origin) SetChain(depends []config.Dependency, views string) {
	o.chain.Store(chainOf(o.Settings.Get, depends, views))
}

// syncLookups awaits a barrier, and a further one if a lookup has run meanwhile. repeats counts the earlier ones.
//
// A lookup sees later commits, too. If one of them has removed the link from the changed row to a key, the lookup
// misses that key, and only the change of the link deletes it. That change may need a lookup of its own, one link
// nearer to the key. So a repeat for each link is enough.
func (o *Origin) syncLookups(repeats int, done func(error)) {
	before := o.lookups.Load()
	o.await(true, func(err error) {
		switch c := o.chain.Load(); {
		case err != nil || o.lookups.Load() == before:
			done(err)
		case repeats < c.links:
			o.syncLookups(repeats+1, done)
		case c.recursive:
			o.InvalidateAll(freshness.Recursion)
			o.await(true, done)
		default:
			done(nil)
		}
	})
}
