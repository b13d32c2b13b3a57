package acl

import "slices"

// ReadsAllKeys reports whether one of the user's selectors grants read access to every key in every database,
// regardless of which commands it allows.
func (u *User) ReadsAllKeys() bool {
	return slices.ContainsFunc(u.selectors, func(s selector) bool {
		return !s.someDatabases && (s.allKeys || slices.ContainsFunc(s.keys, func(k keyPattern) bool {
			return k.text == "*" && k.allows&reads != 0
		}))
	})
}

// ReadsPrefix is like ReadsAllKeys, but only for the keys that start with prefix.
func (u *User) ReadsPrefix(prefix string) bool {
	covers := func(k keyPattern) bool { return k.allows&reads != 0 && k.covers(prefix) }
	return slices.ContainsFunc(u.selectors, func(s selector) bool {
		return !s.someDatabases && (s.allKeys || slices.ContainsFunc(s.keys, covers))
	})
}
