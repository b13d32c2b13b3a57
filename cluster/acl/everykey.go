package acl

import "slices"

// ReadsAllKeys reports whether a selector of the user has a pattern for reading every key of every database, whatever its commands are.
func (u *User) ReadsAllKeys() bool {
	return slices.ContainsFunc(u.selectors, func(s selector) bool {
		return !s.someDatabases && (s.allKeys || slices.ContainsFunc(s.keys, func(k keyPattern) bool { return k.text == "*" && k.allows&reads != 0 }))
	})
}

// ReadsPrefix is ReadsAllKeys for the keys that begin with a prefix.
func (u *User) ReadsPrefix(prefix string) bool {
	covers := func(k keyPattern) bool { return k.allows&reads != 0 && k.covers(prefix) }
	return slices.ContainsFunc(u.selectors, func(s selector) bool {
		return !s.someDatabases && (s.allKeys || slices.ContainsFunc(s.keys, covers))
	})
}
