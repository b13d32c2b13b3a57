package acl

import (
	"slices"
	"strings"

	"duva/cache"
)

// KeyFilter returns a function that reports whether the user may use a key of database 0 in a command that finds its keys by itself, such
// as FT.SEARCH. A command that writes needs the right to write the key, any other one the right to read it. The result is nil if the user
// may use every key.
func (u *User) KeyFilter(cmd *cache.Command, args [][]byte) func(key []byte) bool {
	needs := reads
	if cmd.Flags&cache.Write != 0 {
		needs = writes
	}
	var selectors []*selector
	for i := range u.selectors {
		switch s := &u.selectors[i]; {
		case s.check(u.catalog, 0, cmd, args).Reason != Allowed:
		case s.allKeys:
			return nil
		default:
			selectors = append(selectors, s)
		}
	}
	return func(key []byte) bool {
		return slices.ContainsFunc(selectors, func(s *selector) bool { return s.allowsKey(needs, key) })
	}
}

// WritesPrefix reports whether the user may write every key of database 0 that begins with a prefix, in a command without keys.
func (u *User) WritesPrefix(cmd *cache.Command, args [][]byte, prefix string) bool {
	covers := func(k keyPattern) bool { return k.allows&writes != 0 && k.covers(prefix) }
	return slices.ContainsFunc(u.selectors, func(s selector) bool {
		return s.check(u.catalog, 0, cmd, args).Reason == Allowed && (s.allKeys || slices.ContainsFunc(s.keys, covers))
	})
}

// covers reports whether the pattern matches every key that begins with a prefix.
func (k keyPattern) covers(prefix string) bool { // the longer key rules out a pattern whose last * is escaped
	return strings.HasSuffix(k.text, "*") && k.glob.Match([]byte(prefix)) && k.glob.Match([]byte(prefix+"\x00"))
}
