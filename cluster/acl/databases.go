package acl

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/internal/sliceutil"
)

// everyDatabase is passed instead of a database number when access to all databases is required.
const everyDatabase = -1

// setDatabases applies the db= rule, which replaces the selector's databases with a list such as "0,3".
func (s *selector) setDatabases(list string) (reason string) {
	var databases []int
	for text := range strings.SplitSeq(list, ",") {
		db, err := strconv.ParseInt(text, 10, 64)
		switch {
		case err != nil:
			return badSyntax
		case db < 0 || db > math.MaxInt32:
			return "The provided database ID is out of range"
		}
		databases = append(databases, int(db))
	}
	slices.Sort(databases)
	s.someDatabases, s.databases = true, slices.Compact(databases)
	return ""
}

// databaseRules formats the selector's database rule. It returns "" if all databases are allowed, so that Redis and
// earlier releases can still parse the user.
func (s *selector) databaseRules() string {
	switch {
	case !s.someDatabases:
		return ""
	case len(s.databases) == 0:
		return "resetdbs"
	}
	return "db=" + sliceutil.Join(s.databases, ",", strconv.Itoa)
}

// Databases returns the database rule for each of the user's Selectors, or "" for a selector that allows all databases.
func (u *User) Databases() []string {
	list := make([]string, len(u.selectors))
	for i := range u.selectors {
		list[i] = u.selectors[i].databaseRules()
	}
	return list
}

func (s *selector) allowsDatabase(db int) bool {
	return !s.someDatabases || slices.Contains(s.databases, db)
}

// withTraits returns cmd if it has traits, and otherwise the table's command of the same name, if there is one. Every
// command in a table has traits.
func (c *Catalog) withTraits(cmd *cache.Command) *cache.Command {
	if cmd.Traits != 0 {
		return cmd
	}
	return cmp.Or(c.Table.LookupFull([]byte(cmd.Name)), cmd)
}

// checkDatabases reports whether the selector allows every database that the command uses while db is selected. If not,
// at is the index of the offending argument, as in Refusal.
func (s *selector) checkDatabases(db int, cmd *cache.Command, args [][]byte) (at int, ok bool) {
	var named []int // indexes of the arguments that are database numbers
	selected := cmd.AllCategories()&(cache.CategoryKeyspace|cache.CategoryRead|cache.CategoryWrite) != 0 ||
		cmd.Scope == cache.ScopeWalk || cmd.HasKeys() && cmd.Flags&cache.PubSub == 0
	switch {
	case cmd.Has(cache.AllDatabases):
		return 0, false
	case cmd.Has(cache.Swaps):
		named, selected = []int{1, 2}, false
	case cmd.DatabaseAt != 0:
		named = []int{cmd.DatabaseAt}
	case cmd.Has(cache.TwoDatabases):
		for i := 4; i < len(args); i++ {
			if cache.Is(args[i-1], "db") {
				named = append(named, i)
			}
		}
	}
	for _, at := range named {
		// An argument that is not a number makes the command fail anyway.
		if n, isNumber := cache.ParseInt(args[at]); isNumber &&
			(n > math.MaxInt32 || n < 0 || !s.allowsDatabase(int(n))) {
			return at, false
		}
	}
	return 0, !selected || s.allowsDatabase(db)
}
