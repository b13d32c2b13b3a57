package cache

import "slices"

import "bytes"

// PatternsOutside returns "BY" or "GET" if that option may refer to keys outside the sorted key's slot, and ""
// otherwise. Only a complete hash tag before the wildcard fixes the slot, because an element may contain braces too.
func (c *Command) PatternsOutside(l *Layout, args [][]byte) string {
	outside := func(pattern []byte) bool {
		prefix, _, _, names := cutPattern(pattern)
		_, rest, _ := bytes.Cut(prefix, []byte("{"))
		tagged := bytes.IndexByte(rest, '}') > 0
		return names && (!tagged || l.Slot(prefix) != l.Slot(args[1]))
	}
	r, _ := parseSort(c, args) // the error doesn't matter, because an invalid command reads no keys
	if outside(r.by) {
		return "BY"
	}
	if slices.ContainsFunc(r.get, outside) {
		return "GET"
	}
	return ""
}
