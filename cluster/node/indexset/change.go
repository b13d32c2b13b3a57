package indexset

import (
	"fmt"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/internal/sliceutil"
)

// An index's aliases are part of its stored command, so that they go wherever the index is stored or copied:
//
//	FT.CREATE name ALIASES count alias ... options SCHEMA ...

// Client libraries match on these Redis error messages.
const (
	ErrAliasExists  Refusal = "Alias already exists"
	ErrUnknownAlias Refusal = "Alias does not exist"
)

// maxAliases limits the aliases of one index. Any more are rejected.
const maxAliases = 64

// CutAliases returns the sorted aliases in an FT.CREATE, and the command without them.
func CutAliases(args [][]byte) (aliases []string, rest [][]byte, err error) {
	if len(args) < 4 || !cache.Is(args[2], "aliases") {
		return nil, args, nil
	}
	n, ok := cache.ParseInt(args[3])
	if !ok || n < 1 || n > int64(min(maxAliases, len(args)-4)) {
		return nil, nil, Refusal(fmt.Sprintf("ERR ALIASES needs a count and that many names, at most %d", maxAliases))
	}
	aliases = append(aliases, sliceutil.Strings(args[4:4+n])...)
	slices.Sort(aliases)
	return slices.Compact(aliases), slices.Concat(args[:2], args[4+n:]), nil
}

// Aliased adds aliases to an FT.CREATE command, which must not have any yet.
func Aliased(create [][]byte, aliases []string) [][]byte {
	if len(aliases) == 0 {
		return create
	}
	args := append(create[:2:2], []byte("ALIASES"), []byte(strconv.Itoa(len(aliases))))
	return slices.Concat(args, sliceutil.Bytes(aliases...), create[2:])
}

// Holder returns the definition that has the given alias, or nil.
func (s *Set) Holder(alias string) *Definition {
	for _, d := range s.All() {
		if slices.Contains(d.Aliases, alias) {
			return d
		}
	}
	return nil
}

// Resolve looks up a definition by name, and then by alias. It returns nil if there is none.
func (s *Set) Resolve(name string) *Definition {
	d := s.Get(name)
	if d == nil {
		return s.Holder(name)
	}
	return d
}

// revised returns a copy of the set in which d has the given aliases and additional fields.
func (s *Set) revised(d *Definition, aliases []string, fields [][]byte) (*Set, error) {
	args, _ := Command([]byte(d.Text)) // cannot fail, because Define produced it
	_, args, _ = CutAliases(args)
	next, err := Define(append(Aliased(args, aliases), fields...))
	if err != nil {
		return nil, err
	}
	return s.Merged(&Set{[]*Definition{next}})
}

func (s *Set) withoutAlias(alias string) (*Set, error) {
	d := s.Holder(alias)
	if d == nil {
		return s, nil
	}
	return s.revised(d, slices.DeleteFunc(slices.Clone(d.Aliases), func(a string) bool { return a == alias }), nil)
}

// IsEdit reports whether args is a command that Edited handles, with a valid number of arguments.
func IsEdit(args [][]byte) bool {
	aliases := cache.Is(args[0], "ft.aliasadd") || cache.Is(args[0], "ft.aliasupdate")
	return aliases && len(args) == 3 || cache.Is(args[0], "ft.aliasdel") && len(args) == 2 ||
		cache.Is(args[0], "ft.alter") && len(args) > 3
}

// Edited returns the set after FT.ALTER, FT.ALIASADD, FT.ALIASUPDATE or FT.ALIASDEL. The error is a Refusal.
func (s *Set) Edited(args [][]byte) (*Set, error) {
	name := string(args[1])
	switch deletes := cache.Is(args[0], "ft.aliasdel"); {
	case cache.Is(args[0], "ft.alter"):
		return s.altered(s.Resolve(name), args[2:])
	case deletes && s.Holder(name) == nil:
		return nil, ErrUnknownAlias
	case deletes:
		return s.withoutAlias(name)
	}
	switch d, holder := s.Get(string(args[2])), s.Holder(name); {
	case d == nil:
		return nil, ErrUnknown
	case s.Get(name) != nil:
		return nil, Refusal("ERR an index has the name of the alias: drop that index first, or choose another alias")
	case holder != nil && cache.Is(args[0], "ft.aliasadd"):
		return nil, ErrAliasExists
	case holder == d:
		return s, nil
	default:
		return s.revised(d, append(slices.Clip(d.Aliases), name), nil)
	}
}

// altered implements FT.ALTER. args are the arguments after the index name.
func (s *Set) altered(d *Definition, args [][]byte) (*Set, error) {
	switch {
	case d == nil:
		return nil, ErrUnknown
	case cache.Is(args[0], "skipinitialscan"):
		return nil, Refusal("ERR SKIPINITIALSCAN is not supported: an index always covers all keys with its prefixes")
	case !cache.Is(args[0], "schema") || !cache.Is(args[1], "add"):
		return nil, Refusal("ERR FT.ALTER needs SCHEMA ADD and fields after the name of the index")
	}
	// The arguments must be valid fields on their own. Otherwise they could be parsed as options of the last field.
	_, err := Define(append([][]byte{nil, []byte(d.Name()), []byte("SCHEMA")}, args[2:]...))
	if err != nil {
		return nil, err
	}
	return s.revised(d, d.Aliases, args[2:])
}

// Guarded returns a Change that fails if guard rejects any definition that c adds, replaces or drops.
func (c Change) Guarded(guard func(*Definition) error) Change {
	return func(present *Set) (*Set, error) {
		next, err := c(present)
		for _, d := range slices.Concat(present.All(), next.All()) {
			if err == nil && present.Get(d.Name()) != next.Get(d.Name()) {
				err = guard(d)
			}
		}
		return next, err
	}
}
