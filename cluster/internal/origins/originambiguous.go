package origins

import (
	"fmt"
	"strings"

	"duva/cluster/internal/origins/freshness"
	"duva/cluster/origin"
)

// triesNextSplit repeats a load that has found no row with the next split of its key, and reports whether there is one.
// A row that only such a split finds is refused, because writes of the key would miss it.
func (a *Shard) triesNextSplit(m *loadedKey) bool {
	o := a.node.origins[m.load.Line]
	if m.err != nil || o.line.Table == "" || strings.Count(o.line.Pattern, "*") < 2 {
		return false
	}
	if m.found.Exists {
		if m.split > 0 {
			m.found, m.err = origin.Found{}, origin.Refused{Reason: fmt.Sprintf(
				"the row %.100q has no key, because a column contains the text that follows its star in %s; "+
					"separate the stars by a text that no column contains, such as |",
				m.load.Key.Stars, o.line.Pattern)}
		}
		return false
	}
	splits, next := freshness.Splits(o.line.Pattern, m.load.Key.Name), *m
	next.split++
	if next.split >= len(splits) {
		return false
	}
	next.load.Key.Stars = splits[next.split]
	o.load(&next)
	return true
}
