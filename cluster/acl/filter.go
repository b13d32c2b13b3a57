package acl

import (
	"slices"
	"strings"

	"duva/cache"
)

// KeyFilter returns a predicate that reports whether the user may access a key in database 0, for commands such as
// FT.SEARCH that find their own keys. Write commands need write permission for the key, and all others need read
// permission. KeyFilter returns nil if a selector that allows the command has the allkeys rule.
func (u *User) KeyFilter(cmd *cache.Command, args [][]byte) func(key []byte) bool {
	return u.KeyFilterIn(0, cmd, args)
}

// KeyFilterIn is like KeyFilter, for any database.
func (u *User) KeyFilterIn(db int, cmd *cache.Command, args [][]byte) func(key []byte) bool {
	needs := reads
	if cmd.Flags&cache.Write != 0 {
		needs = writes
	}
	var selectors []*selector
	for i := range u.selectors {
		switch s := &u.selectors[i]; {
		case s.check(u.catalog, db, cmd, args).Reason != Allowed:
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

// WritesPrefix reports whether the user may write every key in database 0 that starts with prefix, using a command that
// has no key arguments.
func (u *User) WritesPrefix(cmd *cache.Command, args [][]byte, prefix string) bool {
	covers := func(k keyPattern) bool { return k.allows&writes != 0 && k.covers(prefix) }
	return slices.ContainsFunc(u.selectors, func(s selector) bool {
		return s.check(u.catalog, 0, cmd, args).Reason == Allowed && (s.allKeys || slices.ContainsFunc(s.keys, covers))
	})
}

// covers reports whether the pattern matches every key that begins with a prefix.
// The second match rules out a pattern whose trailing * is escaped.
func (k keyPattern) covers(prefix string) bool {
	return strings.HasSuffix(k.text, "*") && k.glob.Match([]byte(prefix)) && k.glob.Match([]byte(prefix+"\x00"))
}
