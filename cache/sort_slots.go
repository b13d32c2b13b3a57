package cache

import "bytes"

// PatternsOutside is Patterns for the options that may name keys outside the slot of the sorted key. Only a complete
// hash tag before the star fixes the slot, because an element may have braces, too.
func (c *Command) PatternsOutside(l *Layout, args [][]byte) string {
	outside := func(pattern []byte) bool {
		prefix, _, _, names := cutPattern(pattern)
		_, rest, _ := bytes.Cut(prefix, []byte("{"))
		tagged := bytes.IndexByte(rest, '}') > 0
		return names && (!tagged || l.Slot(prefix) != l.Slot(args[1]))
	}
	r, _ := parseSort(c, args) // a command with a wrong option reads no key
	if outside(r.by) {
		return "BY"
	}
	for _, pattern := range r.get {
		if outside(pattern) {
			return "GET"
		}
	}
	return ""
}
